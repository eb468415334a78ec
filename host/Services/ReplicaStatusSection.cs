using System.Text.Json.Nodes;
using Marekvs.Abstractions.Hosting;
using Marekvs.Host.Builtins;

namespace Marekvs.Host.Services;

/// <summary>Shows in <c>/status</c> which Redis master the node follows.</summary>
internal sealed class ReplicaStatusSection(ReplicaRole role) : IStatusSection
{
    public string Member => "following";

    public JsonNode? ReadStatus() => ReplicaReport.Describe(role);
}
