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
        data.HasColdKeys && Awake().Count(static entry => entry.IsCounted) + data.Shards.Sum(shard => Resting(shard).Count) != Count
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
        foreach (Shard shard in data.Shards)
        {
            Resting(shard).ForEach(key => meter.Add(shard.Wake(key.Hash, key.Block).AccountedCost));
        }
    }

    public List<KeyEntry> Awake() =>
        [.. data.Shards.SelectMany(shard => Collect<KeyEntry>(shard.Table.Collect, entry => Has(entry.Name)))];

    private List<(ulong Hash, uint Block)> Resting(Shard shard) =>
        Collect<(ulong Hash, uint Block)>(shard.Resting.Collect, key => Has(RestingForm.NameIn(shard.Resting.At(key.Block))));

    private bool Has(ReadOnlySpan<byte> stored) => StoredName.SpaceOf(stored) == space;

    private List<T> Collect<T>(Func<ulong, int, List<T>, ulong?> collectPage, Func<T, bool> belongs)
    {
        List<T> found = [];
        List<T> page = [];
        for (ulong? from = 0; from is not null; page.Clear())
        {
            from = collectPage(from.Value, 1, page);
            found.AddRange(page.Where(belongs));
        }

        return found;
    }
}
