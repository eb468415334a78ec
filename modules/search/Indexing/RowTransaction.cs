using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Hnsw;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>Writes that reach the store together. <see cref="Find"/> sees them before that.</summary>
internal sealed class RowTransaction(INodeIndex store)
{
    private readonly Dictionary<byte[], byte[]?> _writes = new(BytesComparer.Instance);

    public INodeIndex Store => store;

    public bool IsEmpty => _writes.Count == 0;

    public byte[]? Find(byte[] key) => _writes.TryGetValue(key, out byte[]? value) ? value : store.Find(key);

    /// <param name="key">The row.</param>
    /// <param name="value">Null to delete it.</param>
    public void Set(byte[] key, byte[]? value) => _writes[key] = value;

    public void Commit()
    {
        if (!IsEmpty)
        {
            store.Write(_writes);
            _writes.Clear();
        }
    }
}

/// <summary>The rows of one field's graph.</summary>
internal sealed class GraphRows(byte[] prefix, RowTransaction rows) : IGraphRows
{
    /// <summary>A node is one of the vectors of a document.</summary>
    public static ulong NodeOf(ulong document, int ordinal) => (document * Limits.SearchVectorsMax) + (ulong)ordinal;

    public static ulong DocumentOf(ulong node) => node / Limits.SearchVectorsMax;

    public byte[]? Find(ReadOnlySpan<byte> key) => rows.Find([.. prefix, .. key]);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => rows.Set([.. prefix, .. key], value.ToArray());

    public void Delete(ReadOnlySpan<byte> key) => rows.Set([.. prefix, .. key], null);
}
