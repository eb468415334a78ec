using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Backup.Stores;

namespace Marekvs.Modules.Backup.Format;

internal static class RowHash
{
    public static ulong OfValue(ReadOnlySpan<byte> value, long seed) => XxHash3.HashToUInt64(value, seed);

    public static ulong OfRow(ReadOnlySpan<byte> key, ulong valueHash) => XxHash3.HashToUInt64(key, (long)valueHash);
}

/// <summary>Walks the rows of a stack of layers in key order. The highest layer with a key decides.</summary>
internal sealed class LayerReader
{
    private readonly Cursor[] _layers;
    private Cursor? _current;

    /// <param name="store">Has the files.</param>
    /// <param name="layers">The layers, the lowest first.</param>
    /// <param name="readsValues">Whether <see cref="Value"/> is needed.</param>
    /// <param name="fetched">See <see cref="BlockReader"/>.</param>
    public LayerReader(IObjectStore store, Layer[] layers, bool readsValues, Action<long>? fetched = null)
    {
        _layers = Array.ConvertAll(layers, layer => new Cursor(new(store, layer.Index, fetched), readsValues ? new(store, layer.Values, fetched) : null));
        Array.ForEach(_layers, static layer => layer.Advance());
    }

    public ReadOnlySpan<byte> Key => _current!.Key.Span;

    public ReadOnlySpan<byte> Value => _current!.Value.Span;

    public ulong ValueHash => _current!.Hash;

    public bool MoveNext()
    {
        do
        {
            ReadOnlyMemory<byte>? passed = _current?.Key;
            _current = null;
            foreach (Cursor layer in _layers)
            {
                if (passed is { } key && !layer.IsDone && layer.Key.Span.SequenceEqual(key.Span))
                {
                    layer.Advance();
                }

                if (!layer.IsDone && (_current is null || layer.Key.Span.SequenceCompareTo(Key) <= 0))
                {
                    _current = layer;
                }
            }
        }
        while (_current is { IsDeleted: true });

        return _current is not null;
    }

    private sealed class Cursor(BlockReader index, BlockReader? values)
    {
        public bool IsDone { get; private set; }

        public bool IsDeleted { get; private set; }

        public ReadOnlyMemory<byte> Key { get; private set; }

        public ReadOnlyMemory<byte> Value { get; private set; }

        public ulong Hash { get; private set; }

        public void Advance()
        {
            ReadOnlyMemory<byte> rest = index.Peek();
            IsDone = rest.IsEmpty;
            if (IsDone)
            {
                return;
            }

            var reader = new RecordReader(rest.Span);
            int keyLength = reader.ReadBytes(reader.ReadLength()).Length;
            Key = rest.Slice(reader.Position - keyLength, keyLength);
            int valueLength = (int)reader.ReadVarint() - 1;
            IsDeleted = valueLength < 0;
            Hash = IsDeleted ? 0 : reader.ReadUInt64();
            Value = IsDeleted || values is null ? default : values.Take(valueLength);
            index.Take(reader.Position);
        }
    }
}
