using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The FLUSHDB and FLUSHALL commands of one call. Nothing is deleted before the commit. Until then the call sees, in a flushed space,
/// only the keys that it has written since; those are kept here and not in the shards.
/// </summary>
internal sealed class CallFlushes(EngineCall call, KeyspaceData data, CausalContext context, CallDeltas deltas)
{
    private readonly List<Flush> _flushes = [];

    public int Count => _flushes.Count;

    public bool HasAny => _flushes.Count > 0;

    /// <summary>The space of each flush; null for FLUSHALL.</summary>
    public IEnumerable<int?> Spaces => _flushes.Select(static flush => flush.Clear.Vector.Space);

    /// <summary>Forgets all but the first flushes.</summary>
    public void Truncate(int count) => _flushes.RemoveRange(count, _flushes.Count - count);

    /// <summary>The keys written since the last flush of a space, by stored name; null if the call has not flushed it.</summary>
    public Dictionary<byte[], KeyEntry>? WrittenSince(int space)
    {
        for (int i = _flushes.Count - 1; i >= 0; i--)
        {
            if ((_flushes[i].Clear.Vector.Space ?? space) == space)
            {
                return _flushes[i].Written;
            }
        }

        return null;
    }

    public bool HasEmptied(int space) => WrittenSince(space) is not null;

    /// <summary>The keys of a flushed space in the held partitions.</summary>
    public KeyEntry[] KeysOf(int space) =>
    [
        .. WrittenSince(space)!.Values.Where(entry => entry.HasContent && !call.Moment.IsPast(entry.Deadline) &&
            StoredName.SpaceOf(entry.Name) == space && context.Presence.IsHere(entry.Partition)),
    ];

    /// <summary>Makes the call wait if a peer's flush of a space is still being swept, since counts and listings include stale keys.</summary>
    public bool AwaitsSweep(int space)
    {
        bool isUnswept = data.Unswept.HasIn(space);
        call.Needs.Obstacle ??= isUnswept ? data.Unswept : null;
        return isUnswept;
    }

    /// <summary>Makes the call wait if a peer's flush has yet to be applied to a key.</summary>
    public bool AwaitsSweep(byte[] name)
    {
        if (data.Unswept.IsEmpty)
        {
            return false;
        }

        var key = new ColdKey(data.HashOf(name), KeyspaceData.PartitionOf(name), name);
        bool isStale = data.Unswept.IsStale(data.ShardOf(key.Partition), key.Hash, name);
        if (isStale)
        {
            call.Needs.Add(key);
        }

        return isStale;
    }

    /// <summary>Whether a flush of this call deletes an entry.</summary>
    public bool Deletes(KeyEntry entry) => WrittenSince(StoredName.SpaceOf(entry.Name)) is { } written && written.GetValueOrDefault(entry.Name) != entry;

    /// <param name="space">Null for all.</param>
    public void Add(int? space)
    {
        if (call.Footprint.IsFollowing && !context.Presence.HasAll)
        {
            call.Footprint.AddFlush();
            call.RequireFence();
        }

        if (call.Needs.IsEmpty)
        {
            _flushes.Add(new Flush(deltas.ClearEverything(space), new(SuffixComparer.Instance)));
        }
    }

    /// <summary>The call is in the journal: deletes the old keys and puts the new ones in their place.</summary>
    public void Commit(Action<PendingClear> apply)
    {
        CallEffects effects = call.Effects;
        foreach (KeyEntry entry in effects.Touched.Where(Deletes))
        {
            data.ShardOf(entry.Partition).Watches.Change(entry.Name);
        }

        effects.Touched.RemoveAll(Deletes);
        if (effects.Tombstones.Count > 0)
        {
            effects.Tombstones.RemoveAll(record => Deletes(record.Entry));
        }

        call.Expired.RemoveAll(Deletes);
        _flushes.ForEach(flush => apply(flush.Clear));
        foreach (KeyEntry entry in effects.Touched.Where(entry => HasEmptied(StoredName.SpaceOf(entry.Name))))
        {
            data.ShardOf(entry.Partition).Add(entry);
            effects.AddToDigest(entry);
        }
    }

    private sealed record Flush(PendingClear Clear, Dictionary<byte[], KeyEntry> Written);
}
