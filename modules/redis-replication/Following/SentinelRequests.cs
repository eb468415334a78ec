using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>
/// Distinguishes a Redis Sentinel's REPLICAOF from an operator's. A Sentinel remembers every replica of its master and demotes
/// any that reports itself as a master, which after a cut-over would discard all writes since.
/// </summary>
internal static class SentinelRequests
{
    /// <summary>The channel on which Sentinels announce themselves to the servers that they monitor.</summary>
    public static ReadOnlySpan<byte> HelloChannel => "__sentinel__:hello"u8;

    /// <summary>Recognises a Sentinel by its connection name, or by its transaction: an ACL or a busy script may have
    /// refused its one CLIENT SETNAME.</summary>
    public static bool IsSentinel(string name, ICommandBatch transaction) =>
        name.Split('-') is ["sentinel", { Length: 8 }, "cmd"] ||
        Enumerable.Range(0, transaction.Count).Skip(1).Select(i => transaction.CommandAt(i).Name).SequenceEqual(["CONFIG|REWRITE", "CLIENT|KILL", "CLIENT|KILL"]);

    /// <summary>Refuses the commands that follow REPLICAOF in the running transaction. They would disconnect all clients at
    /// each of the Sentinel's attempts.</summary>
    public static void RefuseRestOfTransaction(ICommandBatch commands, ReadOnlySpan<byte> error)
    {
        for (int i = commands.Count - 1; i > 0 && commands.CommandAt(i).Name is not ("REPLICAOF" or "SLAVEOF"); i--)
        {
            commands.Refuse(i, error);
        }
    }
}
