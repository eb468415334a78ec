using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>All keys of one space, for a flush: copies and those that no reader sees included. All shards are entered.
/// </summary>
internal sealed class SpaceKeys(KeyspaceData data, int space)
{
    /// <summary>How many exist.</summary>
    public long Count => space == 0
        ? data.Keys - data.Databases.Counts.Sum(static counts => counts.All.Keys)
        : data.Databases.CountsOf(space)?.All.Keys ?? 0;

    /// <summary>Whether no other space has records here.</summary>
    public bool AreAll => Count == data.Keys && Array.TrueForAll(data.Tombstones.All(), record => Has(record.Entry.Name));

    /// <summary>The rows of the store among which they are; null when memory has them all.</summary>
    public KeyPageRequest? FindStored() =>
        Slices.Any(static index => index.Counts.Cold > 0)
            ? new KeyPageRequest(space, From: 0, int.MaxValue)
            : null;

    /// <summary>Those among these rows.</summary>
    public List<ColdKey> In(KeyPage page) =>
        [.. page.Keys.Where(key => Has(key.Name)).Select(static key => new ColdKey(key.Hash, key.Partition, key.Name))];

    /// <summary>Makes entries of those at rest.</summary>
    /// <exception cref="InsufficientMemoryException">They do not fit into the given heap.</exception>
    public void Wake(HeapRoom? room = null)
    {
        var meter = new HeapMeter(room);
        foreach (SliceIndex index in Slices)
        {
            data.ShardOf(index.Partition).WakeAll(index);
            meter.Add(index.Counts.Bytes);
        }
    }

    public List<KeyEntry> Awake() => [.. data.Shards.SelectMany(static shard => shard.Table.LiveEntries()).Where(entry => Has(entry.Name))];

    private IEnumerable<SliceIndex> Slices =>
        data.Shards.SelectMany(static shard => shard.Table.Slices).Where(index => index.Space == space && !index.IsDetached);

    private bool Has(ReadOnlySpan<byte> stored) => StoredName.SpaceOf(stored) == space;
}
