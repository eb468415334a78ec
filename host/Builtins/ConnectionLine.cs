using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Messaging;
using Marekvs.Host.Connections;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Builtins;

/// <summary>
/// Describes a connection in Redis's words and order, one line each:
/// <code>id=3 addr=127.0.0.1:53346 laddr=127.0.0.1:6379 fd=8 name= age=0 idle=0 flags=N db=0 ...\n</code>
/// What came after Redis 7.4 stands at the end, so that earlier fields keep their places.
/// </summary>
internal static class ConnectionLine
{
    /// <summary>Adds a line.</summary>
    /// <param name="text">Receives it.</param>
    /// <param name="session">The connection.</param>
    public static void Append(StringBuilder text, Session session)
    {
        TimeProvider time = session.Clients.Time;
        long now = time.GetTimestamp();
        long age = (long)time.GetElapsedTime(session.CreatedAt, now).TotalSeconds;
        long idle = Math.Max(0, (long)time.GetElapsedTime(session.LastInteraction, now).TotalSeconds);
        long query = session.QueryBytes;
        Transaction commands = session.Transaction.Commands;
        int queued = (session.Flags & SessionFlags.Queues) != 0 ? session.Transaction.Entries.Count : -1;
        long replies = session.Writer.Length;
        long output = session.OutputBytes;
        ClientTraffic traffic = session.Traffic;
        Subscriptions subscriptions = session.Subscriptions;
        string events = session.Output.WaitingBytes > 0 ? "rw" : "r";
        text.Append(
            CultureInfo.InvariantCulture,
            $"id={session.Id} addr={session.RemoteAddress} laddr={session.LocalAddress} fd={session.Descriptor} " +
            $"name={session.Name} age={age} idle={idle} flags={FlagsOf(session)} db={session.Database} " +
            $"sub={subscriptions.Count(SubscriptionKind.Channel)} " +
            $"psub={subscriptions.Count(SubscriptionKind.Pattern)} " +
            $"ssub={subscriptions.Count(SubscriptionKind.Shard)} multi={queued} watch={commands.Watches.Count} " +
            $"qbuf={query} qbuf-free=0 argv-mem=0 multi-mem={commands.Bytes} rbs={replies} rbp={replies} " +
            $"obl={replies} oll={(output > 0 ? 1 : 0)} omem={output} tot-mem={session.MemoryBytes} " +
            $"events={events} cmd={session.LastCommand?.DisplayName ?? "NULL"} user={session.User.Name} " +
            $"redir={session.Tracking.Mode?.Redirect ?? -1} resp={session.Writer.ProtocolVersion} " +
            $"lib-name={session.LibraryName} lib-ver={session.LibraryVersion} " +
            $"tot-net-in={traffic.InputBytes} tot-net-out={traffic.OutputBytes} " +
            $"tot-cmds={traffic.Commands + session.Tally.Commands} read-events={traffic.Reads} " +
            $"avg-pipeline-len-sum={traffic.Commands} avg-pipeline-len-cnt={traffic.Pipelines} " +
            $"omem-shared=0 omem-unshared={output}");
        text.Append(session.Capabilities.Length == 0 ? "\n" : $" capa={session.Capabilities}\n");
    }

    /// <summary>The line without its end.</summary>
    /// <param name="session">The connection.</param>
    public static string Of(Session session)
    {
        StringBuilder text = new();
        Append(text, session);
        return text.ToString(0, text.Length - 1);
    }

    /// <summary>The letters of its states.</summary>
    /// <param name="session">The connection.</param>
    public static string FlagsOf(Session session)
    {
        string flags =
            (session.IsMonitor ? "O" : "")
            + (session.IsReplica ? "S" : "")
            + (session.IsSubscribed ? "P" : "")
            + ((session.Flags & SessionFlags.Queues) != 0 ? "x" : "")
            + (session.Wait != SessionWait.None ? "b" : "")
            + (session.Tracking.Mode is not null ? "t" : "")
            + (session.Tracking.IsRedirectBroken ? "R" : "")
            + (session.Tracking.Mode is { IsBroadcast: true } ? "B" : "")
            + ((session.Flags & SessionFlags.CloseAfterReply) != 0 ? "c" : "")
            + (session.IsKilled ? "A" : "")
            + (session.IsLocalSocket ? "U" : "")
            + (session.NoEvict ? "e" : "")
            + (session.NoTouch ? "T" : "");
        return flags.Length == 0 ? "N" : flags;
    }
}
