using Marekvs.Modules.Backup.Stores;

namespace Marekvs.Modules.Backup.Format;

/// <summary>Takes all rows of a source in key order, and stores how they differ from the layers below.</summary>
internal sealed class LayerWriter
{
    private readonly BlockWriter _index;
    private readonly BlockWriter _values;
    private readonly LayerReader _below;
    private readonly long _seed;
    private bool _hasBelow;

    public LayerWriter(IObjectStore store, string prefix, Layer[] below, long seed)
    {
        (_index, _values, _seed) = (new(store, $"{prefix}-index"), new(store, $"{prefix}-values"), seed);
        _below = new LayerReader(store, below, readsValues: false);
        _hasBelow = _below.MoveNext();
    }

    /// <inheritdoc cref="Source.Checksum"/>
    public ulong Checksum { get; private set; }

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ulong hash = RowHash.OfValue(value, _seed);
        Checksum += RowHash.OfRow(key, hash);
        int order;
        while ((order = _hasBelow ? _below.Key.SequenceCompareTo(key) : 1) < 0)
        {
            DeleteBelow();
        }

        if (order == 0)
        {
            bool isUnchanged = _below.ValueHash == hash;
            _hasBelow = _below.MoveNext();
            if (isUnchanged)
            {
                return;
            }
        }

        WriteKey(key, value.Length + 1);
        _index.Buffer.WriteUInt64(hash);
        _index.EndRecord();
        _values.Buffer.WriteBytes(value);
        _values.EndRecord();
    }

    public Layer Complete()
    {
        while (_hasBelow)
        {
            DeleteBelow();
        }

        return new Layer(_index.Complete(), _values.Complete());
    }

    private void DeleteBelow()
    {
        WriteKey(_below.Key, 0);
        _index.EndRecord();
        _hasBelow = _below.MoveNext();
    }

    private void WriteKey(ReadOnlySpan<byte> key, int lengthField)
    {
        _index.Buffer.WriteLength(key.Length);
        _index.Buffer.WriteBytes(key);
        _index.Buffer.WriteVarint((uint)lengthField);
    }
}
