using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>The range tombstones whose elements have yet to be removed. They are listed by name, so they outlast whatever happens to
/// their keys in memory. A sweep is added and completed under the lock of its key.</summary>
internal sealed class RangeSweeps
{
    private readonly Lock _lock = new();
    private volatile RangeSweep[] _all = [];

    /// <summary>The number of elements from which a removal is written as a range tombstone.</summary>
    public int Threshold { get; init; } = int.MaxValue;

    public IRangeSweeper Sweeper { private get; set; } = null!;

    public IReadOnlyList<RangeSweep> All => _all;

    public bool IsEmpty => _all.Length == 0;

    public bool HasIn(ushort partition) => !IsEmpty && All.Any(sweep => sweep.Partition == partition);

    public RangeSweep[] Of(byte[] name) => Array.FindAll(_all, sweep => name.SequenceEqual(sweep.Name));

    /// <summary>A sweep of a key that is not among its hidden ranges; null if there is none.</summary>
    public RangeSweep? Find(ReadOnlySpan<byte> name, HiddenRanges? except = null)
    {
        foreach (RangeSweep sweep in _all)
        {
            if (name.SequenceEqual(sweep.Name) && except?.Sweeps.Contains(sweep) != true)
            {
                return sweep;
            }
        }

        return null;
    }

    /// <summary>The records of a key as they will be once it is swept.</summary>
    public List<StoredElement> Filter(ReadOnlySpan<byte> name, List<StoredElement> records)
    {
        foreach (RangeSweep sweep in _all)
        {
            if (name.SequenceEqual(sweep.Name))
            {
                records = [.. records.Select(sweep.Apply).Where(static record => !record.State.IsEmpty)];
            }
        }

        return records;
    }

    public void Add(RangeSweep sweep, KeyEntry entry)
    {
        sweep.Start(Sweeper, entry);
        lock (_lock)
        {
            _all = [.. _all, sweep];
        }

        Sweeper.Wake(isAwaited: false);
    }

    public void Complete(RangeSweep sweep)
    {
        lock (_lock)
        {
            _all = Array.FindAll(_all, other => other != sweep);
        }

        sweep.Tombstone.IsSwept = true;
        sweep.Pins.Release();
        sweep.ResumeCalls();
    }

    /// <inheritdoc cref="IRangeSweeper.FinishAll"/>
    public void FinishAll() => Sweeper.FinishAll();
}

/// <summary>Carries out <see cref="RangeSweeps"/>.</summary>
internal interface IRangeSweeper
{
    /// <summary>There is a new sweep, or a call waits for one.</summary>
    void Wake(bool isAwaited);

    /// <summary>Completes the current sweeps on this thread, which holds no lock.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    void FinishAll();
}

/// <summary>The progress of one range tombstone, guarded by the lock of its key.</summary>
internal sealed class RangeSweep(ushort partition, byte[] name, RangeTombstone tombstone, RecordKind kind) : ICallObstacle
{
    private readonly List<IKeyWaiter> _calls = [];
    private IRangeSweeper? _sweeper;

    public ushort Partition => partition;

    public byte[] Name => name;

    public RangeTombstone Tombstone => tombstone;

    /// <summary>The kind of the elements that it removes.</summary>
    public RecordKind Kind => kind;

    /// <summary>The suffixes that it has yet to visit.</summary>
    public (byte[] From, byte[] To) Rest { get; set; } = (tombstone.From, tombstone.To);

    /// <summary>The elements left in the range; known only while it is among the <see cref="HiddenRanges"/>.</summary>
    public long Remaining { get; set; } = tombstone.Count;

    /// <summary>Its progress as of the last checkpoint at which it was hidden. Only checkpoints and the start use it.</summary>
    public (ulong Digest, long Remaining)? Stored { get; set; }

    /// <summary>Whether a checkpoint must pass the tombstone first. Replaying an earlier increment over a swept element would revive it
    /// without its base value, possibly outside the range.</summary>
    public bool NeedsCheckpoint { get; set; } = tombstone.WithCounters;

    /// <summary>Whether the surviving elements have proved too large to be put back into an emptied collection.</summary>
    public bool LeavesTooMuch { get; set; }

    /// <summary>Its key, if it has left the leaves to be compacted at its end.</summary>
    public KeyEntry? Uncompacted { get; set; }

    /// <summary>Keeps the key in memory.</summary>
    public CallSupplies Pins { get; } = new();

    /// <summary>False until the call that wrote the tombstone has committed.</summary>
    public bool IsStarted => _sweeper is not null;

    public byte[]? Refusal { get; set; }

    public void Start(IRangeSweeper sweeper, KeyEntry entry)
    {
        _sweeper = sweeper;
        Pins.Pin(entry);
    }

    /// <summary>The rest of this sweep, for the key that its collection has moved to.</summary>
    public RangeSweep ContinueUnder(KeyEntry key) => new(key.Partition, key.Name, tombstone.Clone(), kind)
    {
        Rest = Rest,
        Remaining = Remaining,
        NeedsCheckpoint = NeedsCheckpoint,
        Uncompacted = Uncompacted is null ? null : key,
    };

    /// <summary>Continues with all elements in their own order, instead of the range of an index.</summary>
    public void VisitAll() => Rest = ([kind.Tag], [(byte)(kind.Tag + 1)]);

    public StoredElement Apply(StoredElement record) =>
        record.Suffix[0] == kind.Tag && tombstone.TryRemove(kind, record.Suffix, record.State, out RecordState left) ? record with { State = left } : record;

    public void Park(IKeyWaiter call)
    {
        call.Park();
        if (_sweeper is null)
        {
            // It was rolled back with the call.
            call.Resume();
            return;
        }

        _calls.Add(call);
        _sweeper.Wake(isAwaited: true);
    }

    public void ResumeCalls()
    {
        _calls.ForEach(static call => call.Resume());
        _calls.Clear();
    }
}
