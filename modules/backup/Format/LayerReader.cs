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

    public ReadOnlySpan<byte> Key => _current!.Key;

    public ReadOnlySpan<byte> Value => _current!.Value;

    public ulong ValueHash => _current!.Hash;

    public bool MoveNext()
    {
        do
        {
            _current?.Advance();
            _current = null;
            foreach (Cursor layer in _layers)
            {
                int order = layer.IsDone ? 1 : _current is null ? -1 : layer.Key.SequenceCompareTo(Key);
                if (order == 0)
                {
                    _current!.Advance();
                }

                _current = order <= 0 ? layer : _current;
            }
        }
        while (_current is { IsDeleted: true });

        return _current is not null;
    }

    private sealed class Cursor(BlockReader index, BlockReader? values)
    {
        private ArraySegment<byte> _key;
        private ArraySegment<byte> _value;

        public bool IsDone { get; private set; }

        public bool IsDeleted { get; private set; }

        public ReadOnlySpan<byte> Key => _key;

        public ReadOnlySpan<byte> Value => _value;

        public ulong Hash { get; private set; }

        public void Advance()
        {
            ReadOnlySpan<byte> rest = index.Peek();
            IsDone = rest.IsEmpty;
            if (IsDone)
            {
                return;
            }

            var reader = new RecordReader(rest);
            int keyLength = reader.ReadBytes(reader.ReadLength()).Length;
            int keyAt = reader.Position - keyLength;
            int valueLength = (rest[reader.Position..] is [< 0x80, ..] ? reader.ReadByte() : (int)reader.ReadVarint()) - 1;
            IsDeleted = valueLength < 0;
            Hash = IsDeleted ? 0 : reader.ReadUInt64();
            _value = IsDeleted || values is null ? default : values.Take(valueLength);
            _key = index.Take(reader.Position).Slice(keyAt, keyLength);
        }
    }
}
