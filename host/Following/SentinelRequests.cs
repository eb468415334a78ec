using Marekvs.Host.Connections;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Following;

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
    public static bool IsSentinel(Session session) =>
        session.Name.Split('-') is ["sentinel", { Length: 8 }, "cmd"] ||
        session.Transaction.Entries is [_, { Spec.Name: "CONFIG|REWRITE" }, { Spec.Name: "CLIENT|KILL" }, { Spec.Name: "CLIENT|KILL" }];

    /// <summary>Refuses the commands that follow REPLICAOF in the running transaction. They would disconnect all clients at
    /// each of the Sentinel's attempts.</summary>
    public static void RefuseRestOfTransaction(Session session, ReadOnlySpan<byte> error)
    {
        Transaction commands = session.Transaction.Commands;
        for (int i = commands.Count - 1; i > 0 && commands.CommandAt(i).Name is not ("REPLICAOF" or "SLAVEOF"); i--)
        {
            commands.Refuse(i, error);
        }
    }
}
