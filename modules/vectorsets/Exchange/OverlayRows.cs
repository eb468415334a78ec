using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Hnsw;

namespace Marekvs.Modules.VectorSets.Exchange;

/// <summary>Private changes on top of a graph's rows. Beyond a share of the working memory their values move to a scratch file.</summary>
internal sealed class OverlayRows(IGraphRows? stored, KeyspaceCall call) : IGraphRows, IDisposable
{
    private const int Deleted = -1;

    private readonly Dictionary<byte[], (long Position, int Length, int Capacity)> _places = new(BytesComparer.Instance);
    private Stream _values = new MemoryStream();
    private bool _hasSpilled;
    private long _end;

    public byte[]? Find(ReadOnlySpan<byte> key)
    {
        if (!_places.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out (long Position, int Length, int Capacity) place))
        {
            return stored?.Find(key);
        }

        if (place.Length == Deleted)
        {
            return null;
        }

        byte[] value = new byte[place.Length];
        _values.Position = place.Position;
        _values.ReadExactly(value);
        return value;
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        byte[] name = key.ToArray();
        (long position, _, int capacity) = _places.GetValueOrDefault(name);
        if (value.Length > capacity)
        {
            // A row that has grown once, as links do, gets room to grow again.
            (position, capacity) = (_end, capacity == 0 ? value.Length : 2 * value.Length);
            _end += capacity;
            SpillIfLarge();
        }

        _places[name] = (position, value.Length, capacity);
        _values.Position = position;
        _values.Write(value);
    }

    public void Delete(ReadOnlySpan<byte> key) => _places[key.ToArray()] = (0, Deleted, 0);

    public void Dispose() => _values.Dispose();

    private void SpillIfLarge()
    {
        if (!_hasSpilled && _end > Math.Min(call.WorkingBytes, int.MaxValue) / 4)
        {
            var held = (MemoryStream)_values;
            (_values, _hasSpilled) = (call.CreateScratchFile(), true);
            held.WriteTo(_values);
        }
    }
}
