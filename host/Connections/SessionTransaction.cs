using System.Runtime.CompilerServices;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Host.Commands;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Connections;

/// <summary>What a session has queued between MULTI and EXEC, and the keys it watches.</summary>
internal sealed class SessionTransaction(Session session)
{
    // A transaction up to this size is queued whatever the state of the heap, and touches no shared state.
    private const int UncheckedBytes = 16 * 1024;

    private readonly List<CommandEntry> _entries = [];
    private int? _database;

    /// <summary>An estimate of the memory that the commands and watches take.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>The queued commands and the watched keys.</summary>
    public Transaction Commands { get; } = new();

    /// <summary>Whether a command could not be queued, so that EXEC must refuse.</summary>
    public bool HasFailed { get; set; }

    /// <summary>The database in which the next command will run: what is queued may select one.</summary>
    public int Database
    {
        get => _database ?? session.Database;
        set => _database = value;
    }

    /// <summary>The memory of a transaction that still takes commands; otherwise 0.</summary>
    public long OpenBytes => (session.Flags & SessionFlags.Queues) != 0 ? MemoryBytes : 0;

    /// <summary>Whether EXEC is under way.</summary>
    public bool IsRunning => (session.Flags & SessionFlags.RunsTransaction) != 0;

    /// <summary>The queued commands.</summary>
    public IReadOnlyList<CommandEntry> Entries => _entries;

    /// <summary>Begins to queue.</summary>
    public void Begin() => session.Flags |= SessionFlags.Queues;

    /// <summary>Queues a command.</summary>
    /// <param name="entry">The command.</param>
    /// <param name="args">Its arguments; copied.</param>
    /// <returns>The error if it is refused; empty otherwise.</returns>
    public ReadOnlySpan<byte> Queue(CommandEntry entry, CommandArgs args)
    {
        if (HasFailed)
        {
            // EXEC will refuse, so there is no need to keep it.
            return default;
        }

        long bytes = Commands.Bytes + ClientMemory.SizeOf(args, overhead: 0);
        bool isTooLarge = bytes > Limits.EntryBytesMax;
        if (!isTooLarge && TryAdd(entry, args))
        {
            return default;
        }

        string size = $"{Commands.Count + 1} commands with {bytes} bytes";
        Release();
        return Encoding.ASCII.GetBytes(isTooLarge
            ? $"ERR the transaction is too large: {size}, and the limit is {Limits.EntryBytesMax} bytes; split it"
            : $"OOM no memory to queue the transaction: {size}; split it, retry later or raise memory.limit");
    }

    /// <summary>Begins to run what is queued: from now on commands are not queued.</summary>
    public void Run() => session.Flags = (session.Flags & ~SessionFlags.Queues) | SessionFlags.RunsTransaction;

    /// <summary>Adds watches.</summary>
    /// <param name="watches">Those of one command.</param>
    public void Watch(IEnumerable<KeyWatch> watches)
    {
        foreach (KeyWatch watch in watches)
        {
            Commands.Add(watch);
            Grow(watch.Name.Length + Limits.ClientEntryBytes);
        }
    }

    /// <summary>Forgets the queued commands and the watched keys.</summary>
    public void End()
    {
        Release();
        _database = null;
        HasFailed = false;
        session.Flags &= ~(SessionFlags.Queues | SessionFlags.RunsTransaction);
    }

    private bool TryAdd(CommandEntry entry, CommandArgs args)
    {
        ClientMemory memory = session.Clients.Memory;
        long cost = Limits.ClientEntryBytes + ClientMemory.SizeOf(args, Unsafe.SizeOf<ArgumentRange>());
        if (MemoryBytes + cost > UncheckedBytes)
        {
            session.Buffers.SetTransaction(MemoryBytes + cost);
            if (!memory.Budget.HasRoomForTransaction || !memory.TryReserve(cost))
            {
                return false;
            }
        }

        try
        {
            Commands.Add(entry.Spec, args);
            _entries.Add(entry);
        }
        catch (OutOfMemoryException)
        {
            return false;
        }

        Grow(cost);
        return true;
    }

    private void Grow(long bytes) => session.Clients.Memory.NoteGrowth(MemoryBytes, MemoryBytes += bytes);

    private void Release()
    {
        Commands.Unwatch();
        Commands.Clear();
        session.Buffers.SetTransaction(0);
        _entries.Clear();
        if (MemoryBytes >= HeapRoom.AskFrom)
        {
            _entries.Capacity = 0;
            session.Clients.Memory.Room.NoteGarbage();
        }

        MemoryBytes = 0;
    }
}
