using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>The range tombstones whose elements have yet to be removed. They are listed by name, so they outlast whatever happens to
/// their keys in memory. A sweep is added and completed under the lock of its key.</summary>
internal sealed class RangeSweeps(JobWorker worker)
{
    private readonly Lock _lock = new();
    private volatile RangeSweep[] _all = [];

    /// <summary>The number of elements from which a removal is written as a range tombstone.</summary>
    public int Threshold { get; init; } = int.MaxValue;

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
        sweep.Start(worker, entry);
        lock (_lock)
        {
            _all = [.. _all, sweep];
        }

        worker.Wake();
    }

    public void Complete(RangeSweep sweep)
    {
        lock (_lock)
        {
            _all = Array.FindAll(_all, other => other != sweep);
        }

        sweep.End();
    }

    /// <summary>Waits until all sweeps are complete; no lock is held.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void FinishAll() => worker.Run();
}

/// <summary>The progress of one range tombstone, guarded by the lock of its key.</summary>
internal sealed class RangeSweep(ushort partition, byte[] name, RangeTombstone tombstone, RecordKind kind) : ICallObstacle
{
    private static readonly byte[] Stalled =
        [.. "TRYAGAIN removing a trimmed range of this key has failed and will be retried; see the log"u8];

    private readonly TaskCompletionSource _ended = new();
    private JobWorker? _worker;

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

    /// <summary>Keeps the key in memory.</summary>
    public CallSupplies Pins { get; } = new();

    /// <summary>False until the call that wrote the tombstone has committed.</summary>
    public bool IsStarted => _worker is not null;

    public byte[]? Refusal => _worker?.HasFailed == true ? Stalled : null;

    public void Start(JobWorker worker, KeyEntry entry)
    {
        _worker = worker;
        Pins.Pin(entry);
    }

    public void End()
    {
        tombstone.IsSwept = true;
        Pins.Release();
        _ended.TrySetResult();
    }

    /// <summary>The rest of this sweep, for the key that its collection has moved to.</summary>
    public RangeSweep ContinueUnder(KeyEntry key) => new(key.Partition, key.Name, tombstone.Clone(), kind)
    {
        Rest = Rest,
        Remaining = Remaining,
        NeedsCheckpoint = NeedsCheckpoint,
    };

    /// <summary>Continues with all elements in their own order, instead of the range of an index.</summary>
    public void VisitAll() => Rest = ([kind.Tag], [(byte)(kind.Tag + 1)]);

    public StoredElement Apply(StoredElement record) =>
        record.Suffix[0] == kind.Tag && tombstone.TryRemove(kind, record.Suffix, record.State, out RecordState left) ? record with { State = left } : record;

    /// <summary>A sweep that has not started was rolled back with the call. A run ends before the sweep if it fails.
    /// </summary>
    public void Park(IKeyWaiter call) =>
        call.ParkUntil(_worker is null ? Task.CompletedTask : Task.WhenAny(_ended.Task, _worker.RunAsync()));
}
