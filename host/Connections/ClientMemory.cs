using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Connections;

/// <summary>Bounds the memory of all clients together: by backpressure on those that do not read, and by evicting the largest
/// (<c>maxmemory-clients</c>).</summary>
/// <remarks>Only the backlog, the replies and commands of clients whose sockets are full, has a running total. For eviction, clients
/// report growth only, and their sizes are added up when that growth could have used the headroom that was left the last time.</remarks>
/// <param name="clients">The registry.</param>
/// <param name="sessions">A live view of its sessions.</param>
/// <param name="logger">Where evictions are reported.</param>
internal sealed class ClientMemory(ClientRegistry clients, IEnumerable<Session> sessions, ILogger logger)
{
    /// <summary>Growth is reported in steps of this size, so small commands and messages touch no shared state.</summary>
    public const int StepBytes = 4096;

    // The limit may be exceeded by this fraction; otherwise every step near it would add up all clients.
    private const int ToleranceDivisor = 64;

    // The fraction of the heap that idle reply buffers may take.
    private const int IdleBufferDivisor = 16;

    private const int PartBytesMin = 2048;

    // These fit into the heap's reserve, so that a full node can still be administered.
    private const int ConnectionsAlwaysAccepted = 64;

    private readonly Lock _lock = new();
    private long _backlog;
    private long _grown;
    private long _enforceAt;
    private long _reserved;

    /// <summary>The heap.</summary>
    public HeapRoom Room { get; set; } = HeapRoom.OfProcess;

    /// <summary>Whether the heap has room for another connection, whose small allocations are never refused.</summary>
    public bool HasRoomForConnection => clients.Count < ConnectionsAlwaysAccepted || Room.HasSome;

    /// <summary>Whether a client's commands have to wait as soon as its socket is full.</summary>
    public bool IsBacklogFull => Volatile.Read(ref _backlog) > BacklogBytesMax;

    /// <summary>How much a connection receives at once, and gathers before it sends. Each client may stall with that much, so it
    /// shrinks as their number grows.</summary>
    public int PartBytes => (int)Math.Clamp(IdleBufferBytesMax / 2, PartBytesMin, ClientOutput.PartBytes);

    /// <summary>The largest reply buffer that a connection keeps for reuse.</summary>
    public long IdleBufferBytesMax => Room.Capacity / IdleBufferDivisor / Math.Max(1, clients.Count);

    private long DefaultLimit => Room.Capacity / 100 * Limits.UnreadOutputPercent;

    /// <summary>The other half of the limit is left for commands.</summary>
    private long BacklogBytesMax => Math.Min(Limits.ReplyBytesAheadOfAllMax, DefaultLimit / 2);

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

    /// <summary>Counts bytes that begin to wait for a client to read, or cease to.</summary>
    public void CountBacklog(long bytes) => Interlocked.Add(ref _backlog, bytes);

    /// <summary>Sets what a client's input adds to the backlog. Only its own loop does.</summary>
    public void CountStalledInput(Session session, long bytes)
    {
        Room.Pace(bytes - session.StalledInputBytes);
        CountBacklog(bytes - session.StalledInputBytes);
        session.StalledInputBytes = bytes;
    }

    /// <summary>Whether more commands may be received from a client that does not read. Its own part of the backlog is left out, so
    /// that a single long pipeline may use all the room that the heap has.</summary>
    public bool MayReadAhead(Session session) =>
        Volatile.Read(ref _backlog) - session.Output.WaitingBytes - session.StalledInputBytes <= DefaultLimit;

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
        if (grown >= Volatile.Read(ref _enforceAt))
        {
            Enforce();
        }

        if (grown % HeapRoom.AskFrom < bytes && !Room.HasSome)
        {
            RelieveHeap();
        }
    }

    /// <summary>Evicts clients until the others are within the limit.</summary>
    public void Enforce()
    {
        lock (_lock)
        {
            long grown = Volatile.Read(ref _grown);
            long configured = clients.Settings.ClientMemoryMax.On(clients.Settings.MaxMemory);
            long limit = configured > 0 ? Math.Max(configured, Limits.ClientMemoryBytesMin) : DefaultLimit;
            long total = EvictDownTo(limit, session => session.NoEvict ? 0 : configured > 0 ? session.MemoryBytes : UnreadBytes(session));
            long headroom = Math.Max(limit - total, limit / ToleranceDivisor);
            Volatile.Write(ref _enforceAt, grown + Math.Min(headroom, Room.Capacity));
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

    /// <summary>Pushes, and the replies of a client that has stopped reading. Its commands count too if others have filled the backlog.
    /// </summary>
    private long UnreadBytes(Session session) =>
        session.Output.WaitingBytes > 0 && clients.Time.GetElapsedTime(session.Output.TakenAt).TotalSeconds >= Limits.UnreadReplySeconds
            ? session.OutputBytes + (MayReadAhead(session) ? 0 : session.StalledInputBytes)
            : session.Pushes.Bytes + session.Output.WaitingPushBytes;

    /// <summary>The heap is nearly full, whatever the limit says: frees half of the unread output, NO-EVICT or not.</summary>
    private void RelieveHeap()
    {
        lock (_lock)
        {
            EvictDownTo(Math.Max(Measure(UnreadBytes).Sum(static client => client.Bytes) / 2, DefaultLimit / ToleranceDivisor), UnreadBytes);
        }
    }

    /// <returns>What the remaining clients hold.</returns>
    private long EvictDownTo(long limit, Func<Session, long> sizeOf)
    {
        (Session Session, long Bytes)[] sizes = [.. Measure(sizeOf)];
        long total = sizes.Sum(static client => client.Bytes);
        if (total > limit)
        {
            Array.Sort(sizes, static (left, right) => right.Bytes.CompareTo(left.Bytes));
            for (int i = 0; total > limit; total -= sizes[i++].Bytes)
            {
                Evict(sizes[i].Session);
            }
        }

        return total;
    }

    // The output of a replica is bounded by the replication backlog.
    private IEnumerable<(Session Session, long Bytes)> Measure(Func<Session, long> sizeOf) => sessions
        .Where(static session => !session.IsKilled && !session.IsReplica)
        .Select(session => (Session: session, Bytes: sizeOf(session)))
        .Where(static client => client.Bytes > 0);
}
