using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>A line of <c>INFO keyspace</c>.</summary>
internal readonly record struct DatabaseCount(int Database, long Keys, long Expiring, long AverageTimeToLive)
{
    public void Write(InfoText text) => text.Add($"db{Database}", $"keys={Keys},expires={Expiring},avg_ttl={AverageTimeToLive}");
}
