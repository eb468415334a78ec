using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Lays small keys of a shard to rest right after they were written, once many wait for the next checkpoint. Such a key is
/// staged: the rows that the store needs are written at once, and wait in its place (<see cref="StagedRows"/>). Of a
/// deleted one the name stays (<see cref="StagedRemovals"/>).
/// </summary>
/// <remarks>Its objects die young then, and its rows are made while it is in the processor's cache. A key that is written
/// again before the checkpoint is woken and stays so, since it may be written often.</remarks>
internal sealed class KeyStaging(KeyTypeCatalog types, int bundledMax)
{
    /// <summary>So many changed keys wait as they are: most loads have no more, and what comes and goes among them costs
    /// the store nothing.</summary>
    private const int DirtyKeysMax = 2_000;

    /// <summary>So many keys are written before one is staged: the next command often gives it a deadline.</summary>
    public const int Delay = 64;

    /// <summary>Of a change that deletes more, such as a flush, the rest stays awake: the next write would have to stage it all.
    /// </summary>
    private const int RemovalsMax = 1024;

    /// <summary>A key that ends sooner stays awake, for the deadline of one at rest is found in the store.</summary>
    public const long LifeMillisecondsMin = 10_000;

    private readonly Queue<KeyEntry> _written = new();
    private WriteBatch? _batch;
    private KeyRows? _rows;
    private long _firstDeadline = Cell.NoDeadline;

    /// <summary>The earliest deadline of a key staged since the last checkpoint began; may be asked without the lock.</summary>
    public long FirstDeadline => Volatile.Read(ref _firstDeadline);

    /// <summary>Whether every key is staged that can be, before the next write; for tests.</summary>
    public bool IsEager { get; set; }

    /// <summary>Whether <see cref="Stage"/> has something to do.</summary>
    public bool IsDue => _written.Count > (IsEager ? 0 : Delay);

    /// <summary>Takes note of a key that has changed.</summary>
    public void Offer(Shard shard, KeyEntry entry)
    {
        // Version 1 is the first change since it came into the table.
        if (IsEager || (shard.DirtyKeys >= DirtyKeysMax && ((CanStageRemoval(entry) && _written.Count < RemovalsMax) ||
            (entry is { Version: 1, IsDirty: false } && (entry.IsUnwritten || shard.Table.Count > MemoryBound.AwakeMax)))))
        {
            _written.Enqueue(entry);
            shard.Staged.Fetch(entry.Partition);
            shard.StoredFilter.Fetch(entry.Hash);
        }
    }

    /// <summary>Stages the keys whose turn it is. No change is under way in the shard.</summary>
    /// <param name="shard">The shard, whose lock is held.</param>
    /// <param name="now">Unix milliseconds.</param>
    public void Stage(Shard shard, long now)
    {
        _batch ??= new WriteBatch();
        _rows ??= new KeyRows(types, bundledMax, _batch);
        while (IsDue)
        {
            KeyEntry entry = _written.Dequeue();
            if (!IsFree(entry))
            {
                continue;
            }

            if (CanStageRemoval(entry))
            {
                _rows.WriteKey(entry);
                shard.TryStageRemoval(entry, _batch);
                _batch.Clear();
            }
            else if (CanStage(entry) && (entry.Elements is null || _rows.CanBundle(entry.Elements)) &&
                entry.Attention - now >= LifeMillisecondsMin)
            {
                _firstDeadline = Math.Min(_firstDeadline, entry.Attention);
                bool wasBundled = entry.Elements is { IsBundled: true };
                entry.Elements?.IsBundled = true;
                _rows.WriteKey(entry);
                shard.TryStage(entry, _batch);
                _batch.Clear();

                // If it has stayed awake, the store has not been told.
                entry.Elements?.IsBundled = wasBundled;
            }
        }
    }

    /// <summary>A checkpoint sees to the keys that wait here.</summary>
    public void Clear()
    {
        _written.Clear();
        _firstDeadline = Cell.NoDeadline;
    }

    private static bool IsFree(KeyEntry entry) =>
        entry is { IsDirty: true, IsDropped: false, IsFlushing: false, IsTouched: false, Name.Length: <= RestingForm.NameBytesMax } &&
        Volatile.Read(ref entry.Pins) == 0;

    /// <summary>What the store lists with a deadline would be woken when that passes.</summary>
    private static bool CanStageRemoval(KeyEntry entry) =>
        entry is { IsStored: true, IsBlank: true, Doubt: null, StoredAttention: Cell.NoDeadline } &&
        entry.Elements is null or { IsBundled: true, IsSimple: true };

    /// <summary>What has lost elements cannot be: woken and grown beyond memory, it would find them in the store.</summary>
    private static bool CanStage(KeyEntry entry) =>
        entry is { HasContent: true, Value.Length: < BlockSlabs.BlockBytesMax, Elements: null or { IsSimple: true, RemovedCount: 0 } };
}
