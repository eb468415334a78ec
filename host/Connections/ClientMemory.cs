using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Connections;

/// <summary>Bounds the memory of all clients together: by the backpressure of a <see cref="BufferBudget"/>, and by eviction.</summary>
/// <remarks>Clients report growth, and their sizes are added up when that growth could have used the headroom that was left the last
/// time, and once a second.</remarks>
/// <param name="clients">The registry.</param>
/// <param name="sessions">A live view of its sessions.</param>
/// <param name="logger">Where evictions are reported.</param>
internal sealed class ClientMemory(ClientRegistry clients, IEnumerable<Session> sessions, ILogger logger)
{
    // Growth is reported in steps of this size, so small commands and messages touch no shared state.
    private const int StepBytes = 4096;

    // The limit may be exceeded by this fraction; otherwise every step near it would add up all clients.
    private const int ToleranceDivisor = 64;

    private const int PartBytesMin = 2048;

    // These fit into the heap's reserve, so that a full node can still be administered.
    private const int ConnectionsAlwaysAccepted = 64;

    // A client that has made no progress for this long is stalled.
    private static readonly TimeSpan StallMin = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private long _grown;
    private long _enforceAt;
    private long _reserved;

    /// <summary>The total of all buffers.</summary>
    public BufferBudget Budget { get; } = new();

    /// <summary>The heap.</summary>
    public HeapRoom Room => Budget.Room;

    /// <summary>Whether the heap has room for another connection, whose small allocations are never refused.</summary>
    public bool HasRoomForConnection => clients.Count < ConnectionsAlwaysAccepted || Room.HasSome;

    /// <summary>How much a connection receives at once, and gathers before it sends. Each client may stall with that much, so it
    /// shrinks as their number grows.</summary>
    public int PartBytes => (int)Math.Clamp(Budget.IdleBytesMax / 2 / Math.Max(1, clients.Count), PartBytesMin, Limits.ReplyPartBytes);

    /// <summary>The bytes of a command's arguments, with an overhead for each.</summary>
    public static long SizeOf(CommandArgs args, int overhead)
    {
        long bytes = (long)args.Count * overhead;
        for (int i = 0; i < args.Count; i++)
        {
            bytes += args[i].Length;
        }

        return bytes;
    }

    /// <summary>Whether the heap has room for state that outlives a command. Small amounts are added up before it is checked.
    /// </summary>
    public bool TryReserve(long bytes)
    {
        if (Interlocked.Add(ref _reserved, bytes) < HeapRoom.AskFrom)
        {
            return true;
        }

        if (!Room.Has(Math.Max(bytes, HeapRoom.AskFrom)))
        {
            return false;
        }

        Volatile.Write(ref _reserved, 0);
        return true;
    }

    /// <summary>Whether more commands may be received from a client whose commands cannot run. A stalled client gets more room, since it may
    /// read nothing until it has written its whole pipeline. Its own buffers are left out, so that a single long pipeline may use all
    /// the room that the heap has.</summary>
    public bool MayReadAhead(Session session) =>
        Budget.Bytes - session.Buffers.Bytes <= (StallOf(session) >= StallMin ? Budget.Limit - Budget.Share : Budget.Limit / 4);

    /// <summary>Reports that a buffer of a client has grown. No lock of any client's output may be held.</summary>
    public void NoteGrowth(long from, long to)
    {
        long bytes = ((to / StepBytes) - (from / StepBytes)) * StepBytes;
        if (bytes <= 0)
        {
            return;
        }

        Room.Pace(bytes);
        long grown = Interlocked.Add(ref _grown, bytes);
        if (grown >= Volatile.Read(ref _enforceAt) || (grown % HeapRoom.AskFrom < bytes && !Room.HasSome))
        {
            Enforce();
        }
    }

    /// <summary>Runs once a second, since clients become overdue without growing.</summary>
    public void Sweep()
    {
        bool reclaims = Budget.IsReclaimDue;
        Enforce();
        if (reclaims)
        {
            Budget.IsReclaimDue = false;
        }

        // While the node itself throttles writes, a further request would only wait in memory.
        bool isThrottled = sessions.Any(static session => session.Buffers is { AdmittedBytes: > 0, IsThrottled: true });
        Budget.Requests.Sweep(mayOvercommit: !isThrottled);
        Budget.Replies.AdmitNext();
    }

    /// <summary>Evicts clients until the others are within the limits.</summary>
    public void Enforce()
    {
        lock (_lock)
        {
            long grown = Volatile.Read(ref _grown);
            long configured = clients.Settings.ClientMemoryMax.On(clients.Settings.MaxMemory);
            long headroom = configured > 0 ? EvictLargest(Math.Max(configured, Limits.ClientMemoryBytesMin)) : Room.Capacity;
            headroom = Math.Min(headroom, EvictStalled(Math.Max(configured, Budget.Limit)));
            Volatile.Write(ref _enforceAt, grown + headroom);
        }
    }

    /// <summary>Closes a connection for lack of memory, from any thread.</summary>
    public void Evict(Session session)
    {
        long bytes = session.MemoryBytes;
        if (!session.TryEvict())
        {
            return;
        }

        clients.Statistics.CountEviction();
        Room.NoteGarbage();
        try
        {
            logger.LogWarning(
                "Evicting client id={Id} addr={Address} name={Name}: it holds {Bytes} bytes, and memory for clients is exhausted "
                + "(maxmemory-clients)", session.Id, session.RemoteAddress, session.Name, bytes);
        }
        catch (Exception e) when (OutOfMemoryGuard.Matches(e))
        {
            // The caller may be another client, whose command must not fail for a log line.
        }
    }

    private static long Headroom(long limit, long total) => Math.Max(limit - total, limit / ToleranceDivisor);

    /// <summary>Enforces <c>maxmemory-clients</c>.</summary>
    /// <returns>The headroom.</returns>
    private long EvictLargest(long limit) => Headroom(limit, EvictDownTo(limit, Evictable()
        .Where(static session => !session.NoEvict)
        .Select(static session => (Session: session, Bytes: session.MemoryBytes))
        .OrderByDescending(static client => client.Bytes)));

    /// <summary>Enforces the budget.</summary>
    /// <returns>The headroom.</returns>
    private long EvictStalled(long limit)
    {
        Holder[] holders = RankHolders();
        IEnumerable<Holder> limited = holders.Where(static holder => !holder.Session.NoEvict);
        long total = EvictDownTo(limit, limited.Select(static holder => (holder.Session, holder.Session.Output.WaitingBytes > 0 ? holder.Weight : holder.Unread)),
            sparesReaders: true);
        IEnumerable<Session> overdue = limited.Where(static holder => holder.IsOverdue).Select(static holder => holder.Session);
        if (Budget.IsReclaimDue)
        {
            EvictDownTo(Budget.Share, overdue.Select(static session => (session, session.Buffers.Bytes)), sparesReaders: true);
        }
        else if (Budget.Replies.Count > 0)
        {
            EvictDownTo(Budget.OutputBytesMax / 2, overdue.Select(static session => (session, session.Buffers.OutputBytes)), sparesReaders: true);
        }

        // Small allocations are never refused, so they must stop before they exhaust the heap's reserve.
        Budget.IsHeapShort = holders.Length > 0 && !Room.HasSome;
        if (Budget.IsHeapShort)
        {
            EvictDownTo(Math.Max(holders.Sum(static holder => holder.Weight) / 2, Budget.Share), holders.Select(static holder => (holder.Session, holder.Weight)));
        }

        Budget.ExemptBytes = sessions.Where(static session => session.NoEvict || session.IsReplica).Sum(static session => session.Buffers.OutputBytes);
        return Headroom(limit, total);
    }

    /// <summary>The clients that hold buffers, in the order of eviction: those with much unread, then those stalled for longest.</summary>
    private Holder[] RankHolders()
    {
        (Session Session, TimeSpan Stall)[] stalls =
            [.. Evictable().Where(static session => session.Buffers.Bytes + session.Pushes.Bytes > 0).Select(session => (session, StallOf(session)))];

        // The more clients compete for the memory, the sooner one that does not use it has to give it up.
        int competing = Budget.Replies.Count + stalls.Count(static client => client.Stall >= StallMin);
        TimeSpan patience = TimeSpan.FromSeconds(Limits.UnreadReplySeconds) / Math.Max(1, competing);
        return [.. stalls
            .Select(client => new Holder(client.Session, client.Stall, client.Stall >= patience && client.Stall >= StallMin, Budget.Share))
            .OrderBy(static holder => (holder.Session.NoEvict, -holder.UnreadShares, -holder.Stall, -holder.Weight))];
    }

    /// <summary>How long a client has made no progress with its waiting output or its stuck input; negative if it has neither.</summary>
    private TimeSpan StallOf(Session session) =>
        session.Output.WaitingBytes > 0 ? clients.Time.GetElapsedTime(session.Output.TakenAt)
        : session.Buffers.IsInputStuck ? clients.Time.GetElapsedTime(session.LastInteraction)
        : -StallMin;

    /// <summary>Evicts clients in the given order. A reader only looks stalled because the node has been too busy to send it more.</summary>
    /// <returns>What the remaining clients hold.</returns>
    private long EvictDownTo(long limit, IEnumerable<(Session Session, long Bytes)> candidates, bool sparesReaders = false)
    {
        (Session Session, long Bytes)[] sizes = [.. candidates.Where(static client => client.Bytes > 0 && !client.Session.IsKilled)];
        long total = sizes.Sum(static client => client.Bytes);
        for (int i = 0; total > limit; total -= sizes[i++].Bytes)
        {
            if (!sparesReaders || !sizes[i].Session.HasReadSinceLastSend)
            {
                Evict(sizes[i].Session);
            }
        }

        return total;
    }

    // The output of a replica is bounded by the replication backlog.
    private IEnumerable<Session> Evictable() => sessions.Where(static session => !session.IsKilled && !session.IsReplica);

    /// <summary>The buffers of a client at one moment.</summary>
    private readonly struct Holder
    {
        public Holder(Session session, TimeSpan stall, bool isOverdue, long share)
        {
            long pushes = session.Pushes.Bytes;
            long bytes = session.Buffers.Bytes + pushes;
            (Session, Stall, IsOverdue) = (session, stall, isOverdue);
            Unread = isOverdue ? bytes : pushes + session.Output.WaitingPushBytes;
            (Weight, UnreadShares) = (Math.Min(bytes, Unread + share), Unread / share);
        }

        public Session Session { get; }

        public TimeSpan Stall { get; }

        /// <summary>Whether it has been stalled for so long that all its buffers count.</summary>
        public bool IsOverdue { get; }

        /// <summary>Its pushes, which backpressure cannot slow; all its buffers if it is overdue.</summary>
        public long Unread { get; }

        public long UnreadShares { get; }

        /// <summary><see cref="Unread"/>, and its other buffers up to one share.</summary>
        public long Weight { get; }
    }
}
