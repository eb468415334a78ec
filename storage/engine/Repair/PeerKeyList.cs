using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Sorts a peer's keys together with this node's, on disk, so that equal ones become neighbours. The two lists cannot be merged as
/// they come, because each node orders its keys by a hash of its own.</summary>
internal sealed class PeerKeyList(KeyspaceData data, ChunkReader chunks, ushort partition) : IPeerKeyList
{
    /// <summary>Each peer may send several lists at once.</summary>
    private const int ListsInWorkingMemory = 4;

    private readonly ExternalSort<Item> _sort = new(
        static (left, right) => left.Name.AsSpan().SequenceCompareTo(right.Name), wanted: long.MaxValue,
        data.Memory.WorkingBytes / ListsInWorkingMemory, () => ScratchFiles.Buffer(data.Scratch!.CreateUnbuffered()));

    public void Add(IReadOnlyList<KeyDigest> keys) => AddAll(keys);

    public IEnumerable<ReadOnlyMemory<byte>> ReadDiffering(byte[] buckets, int bytesMax) => chunks.Read(partition, FindDiffering(buckets), bytesMax);

    public void Dispose() => _sort.Dispose();

    private void AddAll(IEnumerable<KeyDigest> keys)
    {
        foreach (KeyDigest key in keys)
        {
            _sort.Add(new Item(key.Name, key.Hash));
        }
    }

    private IEnumerable<PassedKey> FindDiffering(byte[] buckets)
    {
        AddAll(chunks.Digests(partition, buckets));
        Item? unpaired = null;
        foreach (Item item in _sort.Complete())
        {
            bool isPair = unpaired?.Name.AsSpan().SequenceEqual(item.Name) == true;
            if (unpaired is { } first && !(isPair && first.Hash == item.Hash))
            {
                yield return new PassedKey(first.Name);
            }

            unpaired = isPair ? null : item;
        }

        if (unpaired is { } last)
        {
            yield return new PassedKey(last.Name);
        }
    }

    private readonly record struct Item(byte[] Name, ulong Hash) : ISortItem<Item>
    {
        /// <summary>The array's header, and a slot in a list that grows by doubling.</summary>
        private const int OverheadBytes = 64;

        public long Bytes => OverheadBytes + Name.Length;

        public static Item Read(ref RecordReader reader) => new(reader.ReadBytes(reader.ReadLength()).ToArray(), reader.ReadUInt64());

        public void Write(RecordWriter writer)
        {
            writer.WriteLength(Name.Length);
            writer.WriteBytes(Name);
            writer.WriteUInt64(Hash);
        }
    }
}
