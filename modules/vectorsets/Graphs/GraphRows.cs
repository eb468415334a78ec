using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Hnsw;

namespace Marekvs.Modules.VectorSets.Graphs;

/// <summary>One graph's part of the node's derived rows. Writes are collected, so that those of one edit reach the store together.</summary>
/// <param name="index">The derived rows.</param>
/// <param name="number">The graph.</param>
/// <param name="beforeRead">Called before a read that may go to the disk; it may throw.</param>
internal sealed class GraphRows(INodeIndex index, ulong number, Action? beforeRead = null) : IGraphRows
{
    private readonly byte[] _prefix = PrefixOf(number);

    public Dictionary<byte[], byte[]?> Written { get; } = new(BytesComparer.Instance);

    public static byte[] PrefixOf(ulong number)
    {
        byte[] prefix = new byte[1 + sizeof(ulong)];
        prefix[0] = (byte)'g';
        BinaryPrimitives.WriteUInt64BigEndian(prefix.AsSpan(1), number);
        return prefix;
    }

    public byte[]? Find(ReadOnlySpan<byte> key)
    {
        beforeRead?.Invoke();
        byte[] whole = [.. _prefix, .. key];
        return Written.TryGetValue(whole, out byte[]? value) ? value : index.Find(whole);
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Written[[.. _prefix, .. key]] = value.ToArray();

    public void Delete(ReadOnlySpan<byte> key) => Written[[.. _prefix, .. key]] = null;
}
