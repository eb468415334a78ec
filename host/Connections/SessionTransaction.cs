using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Host.Commands;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Connections;

/// <summary>What a session has queued between MULTI and EXEC, and the keys it watches.</summary>
/// <remarks>Open transactions cannot wait for each other, since only their clients can end them. So while others hold much memory,
/// further commands are spilled, and EXEC loads them in its turn.</remarks>
internal sealed class SessionTransaction(Session session)
{
    // A transaction up to this size is queued whatever the state of the heap.
    private const int UncheckedBytes = 16 * 1024;

    private readonly List<CommandEntry> _entries = [];
    private SpilledCommands? _spilled;
    private long _residentBytes;
    private int? _database;

    /// <summary>An estimate of the memory that the commands and watches take once all are loaded.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>The size of the arguments of all queued commands.</summary>
    public long ArgumentBytes { get; private set; }

    /// <summary>Whether EXEC needs <see cref="TryLoad"/> first.</summary>
    public bool IsSpilled => _spilled is not null && !HasFailed;

    /// <summary>The commands that are in memory, and the watched keys.</summary>
    public Transaction Commands { get; } = new();

    /// <summary>Whether a command could not be queued, so that EXEC must refuse.</summary>
    public bool HasFailed { get; set; }

    /// <summary>The database in which the next command will run: what is queued may select one.</summary>
    public int Database
    {
        get => _database ?? session.Database;
        set => _database = value;
    }

    /// <summary>Whether EXEC is under way.</summary>
    public bool IsRunning => (session.Flags & SessionFlags.RunsTransaction) != 0;

    /// <summary>The queued commands.</summary>
    public IReadOnlyList<CommandEntry> Entries => _entries;

    private BufferBudget Budget => session.Clients.Memory.Budget;

    // Small transactions touch no shared state.
    private long CountedBytes => Math.Max(0, _residentBytes - UncheckedBytes);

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

        bool isTooLarge = ArgumentBytes > Limits.QueuedBytesMax;
        if (!isTooLarge && MemoryBytes <= Budget.Room.Capacity && TryAdd(entry, args))
        {
            return default;
        }

        Release();
        return isTooLarge ? "ERR the transaction is too large"u8 : RespErrors.OutOfMemory;
    }

    /// <summary>Loads the spilled commands.</summary>
    /// <returns>False if they do not fit. The transaction has to be discarded then.</returns>
    public bool TryLoad()
    {
        using SpilledCommands spilled = _spilled!;
        _spilled = null;
        try
        {
            spilled.Read(args => Keep(_entries[Commands.Count], args, CostOf(args)));
            return true;
        }
        catch (OutOfMemoryException)
        {
            return false;
        }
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

    private static long CostOf(CommandArgs args) => Limits.ClientEntryBytes + ClientMemory.SizeOf(args, Unsafe.SizeOf<ArgumentRange>());

    private bool TryAdd(CommandEntry entry, CommandArgs args)
    {
        long cost = CostOf(args);
        try
        {
            if (_spilled is not null || (_residentBytes + cost > UncheckedBytes && Budget.MustSpillTransaction(CountedBytes)))
            {
                (_spilled ??= Budget.SpillCommands()).Add(args);
            }
            else
            {
                Keep(entry, args, cost);
            }

            _entries.Add(entry);
        }
        catch (OutOfMemoryException)
        {
            return false;
        }

        ArgumentBytes += ClientMemory.SizeOf(args, overhead: 0);
        Grow(cost);
        return true;
    }

    private void Keep(CommandEntry entry, CommandArgs args, long cost)
    {
        if (MemoryBytes + cost > UncheckedBytes && !session.Clients.Memory.TryReserve(cost))
        {
            throw new InsufficientMemoryException("The heap has no room for a queued command.");
        }

        Commands.Add(entry.Spec, args);
        SetResident(_residentBytes + cost);
    }

    private void SetResident(long bytes)
    {
        long before = CountedBytes;
        _residentBytes = bytes;
        if (CountedBytes != before)
        {
            Budget.CountTransactions(CountedBytes - before);
        }
    }

    private void Grow(long bytes) => session.Clients.Memory.NoteGrowth(MemoryBytes, MemoryBytes += bytes);

    private void Release()
    {
        Commands.Unwatch();
        Commands.Clear();
        _spilled?.Dispose();
        SetResident(0);
        _entries.Clear();
        if (MemoryBytes >= HeapRoom.AskFrom)
        {
            _entries.Capacity = 0;
            session.Clients.Memory.Room.NoteGarbage();
        }

        (_spilled, MemoryBytes, ArgumentBytes) = (null, 0, 0);
    }
}
