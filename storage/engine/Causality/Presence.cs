using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Answers the one question that keeping only a part of the data brings up: is this here, and may it go? As long as the
/// cluster grants no leases this node keeps everything: all is here, and nothing may go. Nobody else asks what is held
/// or leased, but those who take partitions over and give them up.
/// </summary>
/// <param name="cluster">Grants leases.</param>
/// <param name="held">The partitions of which this node has a complete copy.</param>
/// <param name="applied">What is applied of every origin.</param>
/// <param name="copies">What this node wrote elsewhere.</param>
/// <param name="node">This node's number.</param>
internal sealed class Presence(
    ClusterKnowledge cluster, HeldPartitions held, AppliedTable applied, CopyStamps copies, ushort node)
{
    /// <summary>Whether all of a partition is here.</summary>
    public bool IsHere(ushort partition) => cluster.Leases is null || held.Contains(partition);

    /// <summary>The same, and true to the journal while that is replayed, when no cluster grants leases yet.</summary>
    public bool IsHeld(ushort partition) => held.Contains(partition);

    /// <summary>Whether a key can be answered from here.</summary>
    /// <param name="partition">Its partition.</param>
    /// <param name="name">The key.</param>
    /// <param name="token">Writes that it must include.</param>
    public bool IsHere(ushort partition, ReadOnlySpan<byte> name, CausalToken? token = null) =>
        cluster.Leases is not { } leases || held.Contains(partition) || leases.Includes(partition, name, token);

    /// <summary>Whether a key that cannot be answered from here is known to be too large to cache.</summary>
    public bool IsLarge(ReadOnlySpan<byte> name) => cluster.Leases?.LargeKeys?.Contains(name) == true;

    /// <summary>How many partitions are here.</summary>
    public int HeldCount => held.All.Count;

    /// <summary>Whether a key that cannot be answered from here cannot be brought either.</summary>
    public bool IsOutOfReach(ReadOnlySpan<byte> name) => cluster.Leases!.IsOutOfReach(name);

    /// <summary>Up to where earlier incarnations of this node may have written to a key what is not here; null when all is.</summary>
    public VersionVector? PastMissingOf(ushort partition, ReadOnlySpan<byte> name, Origin self) =>
        IsHere(partition) || cluster.Leases!.MayLackOwnPast(name) ? applied.PastMissingIn(partition, self) : null;

    /// <summary>Whether single keys may have to be fetched from other nodes.</summary>
    public bool IsPartial => cluster.Leases is not null;

    /// <summary>Whether every partition is here, as it may be in a small cluster of nodes that keep what they own.</summary>
    public bool HasAll => !IsPartial || held.All.IsAll;

    /// <summary>Whether all of some partitions are here.</summary>
    public bool AreHere(PartitionSet partitions) => !IsPartial || partitions.IsWithin(held.All);

    /// <summary>Brings copies of keys here.</summary>
    /// <param name="keys">The keys.</param>
    /// <param name="options">What the call requires of them.</param>
    /// <param name="done">Called when they are here, or no owner can be reached.</param>
    public void Bring(IReadOnlyList<KeyName> keys, FetchOptions options, Action done) => cluster.Leases!.FetchKeys(keys, options, done);

    /// <summary>Brings those of some keys together that cannot be answered from here.</summary>
    public Task WhenAllHere(IEnumerable<byte[]> names)
    {
        KeyName[] missing =
        [
            .. names.Select(name => new KeyName(KeyspaceData.PartitionOf(name), name))
                .Where(key => !IsHere(key.Partition, key.Name) && !IsLarge(key.Name)),
        ];
        return missing.Length > 0 ? BringAsync(missing) : Task.CompletedTask;
    }

    /// <summary>Sees to it that a key can be answered from here.</summary>
    /// <returns>Null when it can; else completes when it can, or no owner can be reached.</returns>
    public Task? WhenHere(ReadOnlySpan<byte> name)
    {
        ushort partition = KeyspaceData.PartitionOf(name);
        return IsHere(partition, name) || IsLarge(name) ? null : BringAsync([new KeyName(partition, name.ToArray())]);
    }

    private Task BringAsync(KeyName[] keys)
    {
        var copied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Bring(keys, new FetchOptions(KeyAccess.Read, SkipsLarge: true), copied.SetResult);
        return copied.Task;
    }

    /// <summary>Whether a partition is here, or on its way in or out, as a whole: else what is here of it are copies of
    /// single keys. A key of a whole that went alone would count as deleted, and a tombstone may be the only one left.
    /// </summary>
    public bool IsWhole(ushort partition) => IsHere(partition) || applied.HasOthers(partition, node);

    /// <summary>The same, and true to the journal while that is replayed.</summary>
    public bool IsHeldOrMoving(ushort partition) => IsHeld(partition) || applied.HasOthers(partition, node);

    /// <summary>Whether copies are all that this node knows of a partition, beyond an owner that has its writes up to a stamp.
    /// </summary>
    public bool HasOnlyCopies(ushort partition, Stamp written) =>
        !IsWhole(partition) && !held.IsDropped(partition) && written >= copies.DroppedThrough(partition);

    /// <summary>Whether a key may go without a trace: it is a copy, and the owners have all that was written to it
    /// here.</summary>
    public bool MayGo(KeyEntry entry) => !IsWhole(entry.Partition) && IsSeen(entry);

    /// <summary>Whether the owners of a copy have all that was written to it here.</summary>
    public bool IsSeen(KeyEntry entry) => IsSeen(entry.Partition, entry.WrittenThrough);

    /// <summary>Whether the owners of a partition have what was written there at this node up to a stamp.</summary>
    public bool IsSeen(ushort partition, Stamp written) => written <= cluster.Leases!.SeenThrough(partition);

    /// <summary>A call has written a key; the lock of its shard is held.</summary>
    public void NoteWritten(KeyEntry entry, Stamp stamp)
    {
        entry.WrittenThrough = Stamp.Max(entry.WrittenThrough, stamp);
        if (!IsHere(entry.Partition))
        {
            copies.NoteWritten(entry, stamp);
        }
    }

    /// <summary>A key went, or what only it could tell.</summary>
    public void NoteDropped(KeyEntry entry) => copies.NoteDropped(entry.Partition, entry.WrittenThrough);

    /// <summary>Lets go of the delete of a copy, if the owners have what it says of this node's writes; the lock of its shard
    /// is held.</summary>
    public bool TryLetGo(PendingClear clear)
    {
        Stamp written = Stamp.Min(clear.NewestBy(node), copies.WrittenIn(clear.Partition).Newest);
        if (!IsSeen(clear.Partition, written))
        {
            return false;
        }

        copies.NoteDropped(clear.Partition, written);
        return true;
    }

    /// <summary>How many keys there are, copies of others and retained ones left out.</summary>
    public long CountKeys(KeyspaceData data) => CountIndexed(data) - CountRetained(data, space: null);

    /// <summary>How many of them have a deadline.</summary>
    public long CountKeysWithDeadline(KeyspaceData data) =>
        Count(data, static shard => Volatile.Read(ref shard.KeysWithDeadline), data.Partitions.KeysWithDeadline);

    /// <summary>Adds up what is counted of the partitions that are here.</summary>
    /// <param name="data">The data.</param>
    /// <param name="ofShard">The count of a shard, copies of others included.</param>
    /// <param name="ofPartition">The counts of partitions.</param>
    private long Count(KeyspaceData data, Func<Shard, long> ofShard, long[] ofPartition) =>
        cluster.Leases is null || held.All.IsAll
            ? data.Shards.Sum(ofShard)
            : held.All.Members.Sum(partition => Volatile.Read(ref ofPartition[partition]));

    /// <summary>How many keys of a space there are, and how many of them have a deadline; copies of others left out.
    /// </summary>
    public (long Keys, long KeysWithDeadline) Count(KeyspaceData data, int space)
    {
        if (space != 0)
        {
            (long indexed, long withDeadline) = data.Databases.CountsOf(space) is { } counts ? Count(counts) : default;
            return (Math.Max(0, indexed - CountRetained(data, space)), withDeadline);
        }

        (long keys, long keysWithDeadline) = (CountIndexed(data) - CountRetained(data, space), CountKeysWithDeadline(data));
        foreach (SpaceCounts counts in data.Databases.Counts)
        {
            (long others, long othersWithDeadline) = Count(counts);
            (keys, keysWithDeadline) = (keys - others, keysWithDeadline - othersWithDeadline);
        }

        return (Math.Max(0, keys), Math.Max(0, keysWithDeadline));
    }

    private long CountIndexed(KeyspaceData data) =>
        Count(data, static shard => Volatile.Read(ref shard.Keys), data.Partitions.Keys);

    private long CountRetained(KeyspaceData data, int? space) => !data.Partitions.HasRetained ? 0
        : data.Partitions.CountRetained(space, (cluster.Leases is null ? PartitionSet.All : held.All).Members);

    private (long Keys, long KeysWithDeadline) Count(SpaceCounts counts) => cluster.Leases is null || held.All.IsAll
        ? counts.All
        : (held.All.Members.Sum(partition => Volatile.Read(ref counts.Keys[partition])),
            held.All.Members.Sum(partition => Volatile.Read(ref counts.KeysWithDeadline[partition])));
}
