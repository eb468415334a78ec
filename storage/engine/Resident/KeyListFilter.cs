using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>The keys of a space that match a pattern at one moment, as a difference from the store's head rows of that moment.</summary>
internal sealed class KeyListFilter(KeyspaceData data, int space, byte[] pattern, Moment now)
{
    /// <summary>The memory of a name in both collections, besides its bytes.</summary>
    private const int NameBytes = 64;

    private readonly HashSet<byte[]> _overridden = new(SuffixComparer.Instance);
    private readonly bool[] _hasRows = new bool[Limits.Partitions];

    /// <summary>The stored names of the live keys whose rows may be outdated or missing.</summary>
    public List<byte[]> Unsaved { get; } = [];

    /// <summary>Includes a partition. Its shard is locked.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="holding">Told the memory of each name.</param>
    public void Add(ushort partition, Action<long> holding)
    {
        Shard shard = data.ShardOf(partition);
        _hasRows[partition] = !data.Purge.Hides(space, partition);
        foreach (KeyEntry entry in shard.Table.OfPartition(partition).Where(entry => Matches(entry.Name)))
        {
            Override(entry.Name, isLive: entry.HasContent && !now.IsPast(entry.Deadline) && !entry.IsAllDue(now));
        }

        foreach (byte[] name in shard.Table.UnsavedBlocksOf(partition).Where(name => Matches(name)))
        {
            Override(name, isLive: !now.IsPast(KeyBlock.DeadlineIn(shard.Blocks.At(shard.Table.FindBlock(data.HashOf(name), name)))));
        }

        void Override(byte[] name, bool isLive)
        {
            holding(NameBytes + name.Length);
            _overridden.Add(name);
            if (isLive)
            {
                Unsaved.Add(name);
            }
        }
    }

    /// <summary>Whether a head row is that of a listed key that is not in <see cref="Unsaved"/>. It needs no lock.</summary>
    public bool Lists(IStoreScan row) =>
        _hasRows[KeyHash.PartitionOf(StorageKeys.HashIn(row.Key))] && Matches(StorageKeys.NameIn(row.Key)) &&
        HeadRow.Read(row.Value) is { TypeOrder: byte type } head && !now.IsPast(head.Deadline) && data.Types.TypeOfOrder(type) is not null &&
        !_overridden.Contains(StorageKeys.NameIn(row.Key).ToArray());

    private bool Matches(ReadOnlySpan<byte> name) =>
        StoredName.SpaceOf(name) == space && (pattern is [(byte)'*'] || GlobPattern.Matches(pattern, StoredName.ForClients(name)));
}
