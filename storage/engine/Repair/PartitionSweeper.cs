using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Removes the keys of partitions that this node does not keep, a few at a time, as if they had never been: nothing is
/// journaled, no tombstone is left, and nobody else hears of it. What was written here and may not have reached the owners
/// stays, and so does what was used a moment ago.
/// </summary>
/// <remarks>Keys that the cluster keeps as copies stay too, from before it asks an owner for them. So no call waits for a sweep,
/// which takes as long as its partition is large.</remarks>
internal sealed class PartitionSweeper(
    KeyspaceData data, CausalContext context, HeldPartitions held, ColdReader reader, Tombstones tombstones,
    ChangeCommit changes, SweepPace pace)
{
    /// <summary>So much of a large collection is read at once, which takes as long as so many small keys.</summary>
    private const int StepBytes = 16 * 1024;
    private const int KeysPerStep = 16;

    private readonly CallEffects _effects = new(data, tombstones);
    private readonly KeyRange _ranges = new(data, reader);

    private IEnumerator<PassedKey>? _keys;
    private IEnumerator<int>? _steps;
    private ushort _partition = ushort.MaxValue;
    private Stamp _written;
    private bool _hasFailed;

    /// <summary>Keys removed since the start.</summary>
    public long Removed { get; private set; }

    /// <summary>Whether the next round has something to go on with.</summary>
    public bool IsBusy => _keys is not null;

    /// <inheritdoc cref="SweepPace.Hurry"/>
    public void Hurry() => pace.Hurry();

    /// <summary>One round.</summary>
    /// <remarks>After a failure the next round goes on behind what could not be read. That partition has another turn when all
    /// others have had theirs.</remarks>
    /// <exception cref="StorageException">The store failed.</exception>
    /// <exception cref="RecordFormatException">A row is damaged.</exception>
    public void Sweep()
    {
        try
        {
            int left = pace.Next(Removed);
            bool isGentle = left < SweepPace.FullKeys;
            PassYield pass = default;
            while (left > 0 && Step() is { } cost)
            {
                left -= cost;
                pass.After(isGentle ? cost : 0);
            }
        }
        catch
        {
            _hasFailed = true;
            throw;
        }
    }

    /// <summary>Removes all of a partition; for the replay of the journal.</summary>
    public void SweepNow(ushort partition, Stamp written)
    {
        (_partition, _written) = (partition, written);
        foreach (PassedKey key in reader.Keys.Pass(partition))
        {
            using IEnumerator<int> steps = Sweep(key);
            while (steps.MoveNext())
            {
            }
        }

        ForgetIfEmpty();
    }

    /// <returns>For how many small keys it counts; null when nothing is left to do.</returns>
    private int? Step()
    {
        if (_keys is null)
        {
            return Next() ? 1 : null;
        }

        bool isBack = held.Contains(_partition);
        if (!isBack && _steps?.MoveNext() == true)
        {
            return _steps.Current;
        }

        _steps?.Dispose();
        _steps = null;
        if (!isBack && _keys.MoveNext())
        {
            _steps = Sweep(_keys.Current);
            return 1 + (_keys.Current.Name.Length / (StepBytes / KeysPerStep));
        }

        if (isBack || !_hasFailed)
        {
            ForgetIfEmpty();
            held.RemoveDropped(_partition);
        }

        _keys = null;
        return 1;
    }

    private bool Next()
    {
        if (held.DroppedAfter(_partition) is not (ushort partition, Stamp written))
        {
            pace.Rest();
            return false;
        }

        (_partition, _written, _hasFailed) = (partition, written, false);
        _keys = reader.Keys.Pass(partition).GetEnumerator();
        return true;
    }

    private void ForgetIfEmpty()
    {
        lock (data.ShardOf(_partition).Lock)
        {
            if (data.Partitions.Keys[_partition] == 0)
            {
                context.Applied.ForgetFormer(_partition);
            }
        }
    }

    /// <summary>Sees to a key. A large one is looked through in steps, between which its shard is free.</summary>
    /// <returns>For how many small keys each step counts.</returns>
    private IEnumerator<int> Sweep(PassedKey passed)
    {
        // Before it is loaded, which counts as use.
        var key = new ColdKey(data.HashOf(passed.Name), _partition, passed.Name);
        if (IsInUse(key) || TrySweepCold(key, passed))
        {
            yield break;
        }

        var supplies = new CallSupplies();
        try
        {
            KeyEntry entry = reader.Load(key, supplies);
            long version = Volatile.Read(ref entry.Version);
            for (byte[] from = []; SweepFrom(entry, version, from) is { } next; from = next)
            {
                yield return KeysPerStep;
            }
        }
        finally
        {
            supplies.Release();
        }
    }

    /// <returns>Where to go on; null when the key is gone, or stays. So does one that has changed since the first step.</returns>
    private byte[]? SweepFrom(KeyEntry entry, long version, byte[] from)
    {
        Shard shard = data.ShardOf(entry.Partition);
        using var rows = new PreloadedRange(data, reader, entry, from, StepBytes);
        lock (shard.Lock)
        {
            if (entry.IsDropped || entry.IsBlank || entry.Version != version || IsKept(entry, from, StepBytes, out byte[]? next))
            {
                return null;
            }

            if (next is null)
            {
                Remove(entry);
            }

            return next;
        }
    }

    /// <summary>Sees to a small key that only the store has by its rows: to load it would cost twice as much as all the rest, and
    /// for a collection a read somewhere else on the disk.</summary>
    /// <returns>False when it is not such a one, or may have changed since they were read.</returns>
    private bool TrySweepCold(in ColdKey key, in PassedKey passed)
    {
        Shard shard = data.ShardOf(key.Partition);
        lock (shard.Lock)
        {
            if (shard.StoreVersion != passed.StoreVersion || shard.Has(key.Hash, key.Name) || EntryOf(key, passed) is not { } entry)
            {
                return false;
            }

            if (!IsKept(entry, from: [], int.MaxValue, out _))
            {
                data.Resident.Admit(shard, entry, mayEvict: false);
                Remove(entry);
            }

            return true;
        }
    }

    /// <returns>Null unless its head row holds all of it.</returns>
    private KeyEntry? EntryOf(in ColdKey key, in PassedKey passed) =>
        passed.Form == PassedRows.None ? null : reader.Keys.Decode(key, passed.Head.Span);

    private void Remove(KeyEntry entry)
    {
        _effects.Drop(entry);
        changes.Conclude(_effects, ChangeCause.Departure);
        Removed++;
    }

    private bool IsInUse(in ColdKey key)
    {
        if (context.Cluster.Leases is not { KeptMilliseconds: > 0 and long kept })
        {
            return false;
        }

        Shard shard = data.ShardOf(key.Partition);
        lock (shard.Lock)
        {
            // Without unpacking it.
            uint? used = shard.Table.FindBlock(key.Hash, key.Name) is not 0 and uint block
                ? KeyBlock.LastUsedIn(shard.Blocks.At(block))
                : shard.Table.Find(key.Hash, key.Name)?.LastUsedSeconds;
            return (context.Times.Read().Now / 1000) - used <= kept / 1000;
        }
    }

    private bool IsKept(KeyEntry entry, byte[] from, int bytesMax, out byte[]? next) =>
        _ranges.Read(entry, from, bytesMax, out next).Exists(record => IsNew(entry, record.State)) ||
        context.Cluster.Leases?.KeepsCopy(entry.Partition, entry.Name) == true;

    /// <summary>Whether this node wrote something of a record later than the owners are known to have. A removal does not say
    /// who made it or when, so the last write to its key stands for that.</summary>
    private bool IsNew(KeyEntry entry, in RecordState state)
    {
        if (state.Cell is not { } cell)
        {
            return IsNew(state.LastDot);
        }

        bool hasRemovals = cell.HasMarkers || cell.Slots.Any(static slot => slot.ResetAt > Stamp.Zero);
        return (hasRemovals && entry.WrittenThrough > _written) || cell.Dots.Any(dot => IsNew(dot.Dot)) ||
            cell.EditDots.Any(IsNew) ||
            cell.Deadlines.Any(deadline => IsNew(new Dot(deadline.Stamp, deadline.Origin))) ||
            cell.Slots.Any(slot => IsNew(new Dot(slot.Updated, slot.Origin)));
    }

    private bool IsNew(Dot dot) => dot.Origin.Node == context.Origin.Node && dot.Stamp > _written;
}
