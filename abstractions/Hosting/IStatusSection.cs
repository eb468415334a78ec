using System.Text.Json.Nodes;

namespace Marekvs.Abstractions.Hosting;

/// <summary>Adds a member to the JSON document at <c>/status</c>.</summary>
public interface IStatusSection
{
    /// <summary>The member's name, which must not be one of the node's own.</summary>
    string Member { get; }

    /// <summary>Its value. Any thread may call it, also before the data is open; it must not block.</summary>
    JsonNode? ReadStatus();
}
