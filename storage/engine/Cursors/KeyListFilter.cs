using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>The keys of a space that match a pattern at one moment, as a difference from the store's head rows of that moment.</summary>
/// <remarks>All clients wait while the difference is taken, so names are only copied then. They are indexed when a scan reaches their partition.</remarks>
internal sealed class KeyListFilter(KeyspaceData data, int space, byte[] pattern, Moment now)
{
    /// <summary>The memory of a name in the index, which grows by doubling.</summary>
    private const int IndexBytes = 32;

    private static readonly Comparer<ReadOnlyMemory<byte>> NameOrder =
        Comparer<ReadOnlyMemory<byte>>.Create(static (a, b) => a.Span.SequenceCompareTo(b.Span));

    /// <summary>For each partition, the keys whose rows may be outdated or missing: is live u8 | length | stored name.</summary>
    private readonly byte[]?[] _unsaved = new byte[]?[Limits.Partitions];
    private readonly bool[] _hasRows = new bool[Limits.Partitions];
    private readonly RecordWriter _names = new();
    private readonly List<ReadOnlyMemory<byte>> _index = [];
    private int _indexedPartition = -1;
    private int _indexLengthMax;

    /// <summary>The length of <see cref="Unsaved"/>.</summary>
    public long UnsavedCount { get; private set; }

    /// <summary>The stored names of the live keys whose rows may be outdated or missing.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Unsaved => _unsaved.SelectMany(Read).Where(static key => key.IsLive).Select(static key => key.Name);

    /// <summary>Includes a partition. Its shard is locked.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="holding">Told the memory of each name.</param>
    public void Add(ushort partition, Action<long> holding)
    {
        Shard shard = data.ShardOf(partition);
        _hasRows[partition] = !data.Purge.Hides(space, partition);
        int count = 0;
        foreach (KeyEntry entry in shard.Table.OfPartition(partition))
        {
            Note(entry.Name, entry.IsLive(now));
        }

        foreach (KeySlot slot in shard.Table.UnsavedBlockSlotsOf(partition))
        {
            ReadOnlySpan<byte> block = shard.Blocks.At(slot.Block);
            Note(KeyBlock.NameIn(block), isLive: !now.IsPast(KeyBlock.DeadlineIn(block)));
        }

        _unsaved[partition] = count > 0 ? _names.ToArray() : null;
        _names.Clear();

        void Note(ReadOnlySpan<byte> name, bool isLive)
        {
            if (Matches(name))
            {
                holding(name.Length + sizeof(int) + (++count > _indexLengthMax ? IndexBytes : 0));
                _indexLengthMax = Math.Max(_indexLengthMax, count);
                UnsavedCount += isLive ? 1 : 0;
                _names.WriteByte(isLive ? (byte)1 : (byte)0);
                _names.WriteLength(name.Length);
                _names.WriteBytes(name);
            }
        }
    }

    /// <summary>Whether a head row is that of a listed key that is not in <see cref="Unsaved"/>. It needs no lock.</summary>
    public bool Lists(IStoreScan row)
    {
        ushort partition = KeyHash.PartitionOf(StorageKeys.HashIn(row.Key));
        return _hasRows[partition] && Matches(StorageKeys.NameIn(row.Key)) &&
            HeadRow.Read(row.Value) is { TypeOrder: byte type } head && !now.IsPast(head.Deadline) && data.Types.TypeOfOrder(type) is not null &&
            !IsUnsaved(partition, StorageKeys.NameIn(row.Key));
    }

    private static IEnumerable<(ReadOnlyMemory<byte> Name, bool IsLive)> Read(byte[]? names)
    {
        for (ReadOnlyMemory<byte> rest = names; !rest.IsEmpty;)
        {
            var reader = new RecordReader(rest.Span);
            bool isLive = reader.ReadByte() != 0;
            int length = reader.ReadLength();
            ReadOnlyMemory<byte> name = rest.Slice(reader.Position, length);
            rest = rest[(reader.Position + length)..];
            yield return (name, isLive);
        }
    }

    private bool IsUnsaved(ushort partition, ReadOnlySpan<byte> name)
    {
        if (partition != _indexedPartition)
        {
            _indexedPartition = partition;
            _index.Clear();
            _index.AddRange(Read(_unsaved[partition]).Select(static key => key.Name));
            _index.Sort(NameOrder);
        }

        return _index.Count > 0 && _index.BinarySearch(name.ToArray(), NameOrder) >= 0;
    }

    private bool Matches(ReadOnlySpan<byte> name) =>
        StoredName.SpaceOf(name) == space && (pattern is [(byte)'*'] || GlobPattern.Matches(pattern, StoredName.ForClients(name)));
}
