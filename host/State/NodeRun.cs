using System.Security.Cryptography;

namespace Marekvs.Host.State;

/// <summary>Identifies one run of the node, from its start to its stop.</summary>
internal sealed class NodeRun(TimeProvider time)
{
    /// <summary>Forty hexadecimal digits, new at each start.</summary>
    public string Id { get; } = RandomNumberGenerator.GetHexString(40, lowercase: true);

    public DateTimeOffset StartedAt { get; } = time.GetUtcNow();

    public TimeSpan Uptime => time.GetUtcNow() - StartedAt;
}
