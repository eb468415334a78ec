using System.Buffers.Binary;
using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Hnsw;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Graphs;

/// <summary>
/// The graphs of a node, by the stored names of their keys. Numbers in row keys are big-endian.
/// <code>
/// 'h' space u16 | partition u16 | key    a GraphHeader
/// 'g' number u64 | ...                   that graph's rows
/// 'n'                                    the last number that was given out
/// </code>
/// </summary>
internal sealed class GraphCatalog(INodeIndex index, IMemoryReservations memory)
{
    private const int SlicePrefixBytes = 5;

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<byte[], StoredGraph> _open = new(BytesComparer.Instance);

    public INodeIndex Index => index;

    public NodeCache Cache { get; } = new(memory.TryReserve, memory.Release);

    /// <param name="storedName">The key.</param>
    /// <param name="beforeRead">Called before a read that may go to the disk; it may throw.</param>
    public StoredGraph? Find(byte[] storedName, Action? beforeRead = null)
    {
        if (_open.TryGetValue(storedName, out StoredGraph? graph))
        {
            return graph;
        }

        beforeRead?.Invoke();
        lock (_lock)
        {
            byte[] key = HeaderKey(storedName);
            return index.Find(key) is { } row ? _open.GetOrAdd(storedName, new StoredGraph(index, key, GraphHeader.Read(row), Cache)) : null;
        }
    }

    /// <summary>The names of a slice's keys that have a graph.</summary>
    public List<byte[]> KeysIn(int space, ushort partition) =>
        [.. index.Scan(SlicePrefix(space, partition), SlicePrefix(space, partition + 1)).Select(static row => row.Key[SlicePrefixBytes..])];

    public StoredGraph Create(byte[] storedName, VectorShape shape)
    {
        byte[] counter = [(byte)'n'];
        byte[] number = new byte[sizeof(ulong)];
        var header = new GraphHeader(shape, index.Find(counter) is { } last ? BinaryPrimitives.ReadUInt64BigEndian(last) + 1 : 1, Nodes: 0, GraphState.Incomplete);
        BinaryPrimitives.WriteUInt64BigEndian(number, header.Number);
        index.Write([new(counter, number), new(HeaderKey(storedName), header.ToRow())]);
        return Find(storedName)!;
    }

    /// <summary>Deletes a graph that is marked as dropped. The header goes last, so that a crash leaves no rows without one.</summary>
    public void Delete(byte[] storedName, StoredGraph graph)
    {
        graph.Hnsw.ForgetCached();
        index.Discard(GraphRows.PrefixOf(graph.Header.Number), GraphRows.PrefixOf(graph.Header.Number + 1));
        lock (_lock)
        {
            index.Write([new(HeaderKey(storedName), null)]);
            _open.TryRemove(storedName, out _);
        }
    }

    private static byte[] SlicePrefix(int space, int partition) => [(byte)'h', (byte)(space >> 8), (byte)space, (byte)(partition >> 8), (byte)partition];

    private static byte[] HeaderKey(byte[] storedName)
    {
        ReadOnlySpan<byte> name = StoredName.ForClients(storedName);
        return [.. SlicePrefix(StoredName.SpaceOf(storedName), KeyAddress.PartitionOf(name)), .. name];
    }
}
