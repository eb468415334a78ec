using System.Buffers.Binary;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>The pages of one key as a command sees them. It collects the changed ones, so that each is journaled once.</summary>
internal sealed class PageBuffer(RecordKind kind)
{
    private readonly byte[] _name = new byte[SketchRecords.PageNameBytes];
    private Dictionary<(ulong Array, long Index), byte[]>? _changed;
    private long _bytes;

    /// <summary>A number in a page, which may end before it or within it.</summary>
    public static uint UInt32In(ReadOnlySpan<byte> page, int at)
    {
        if (at + sizeof(uint) <= page.Length)
        {
            return BinaryPrimitives.ReadUInt32LittleEndian(page[at..]);
        }

        uint value = 0;
        for (int i = at; i < page.Length; i++)
        {
            value |= (uint)page[i] << (8 * (i - at));
        }

        return value;
    }

    /// <summary>A page, possibly without its trailing zeros.</summary>
    public ReadOnlySpan<byte> Read(Key key, ulong array, long index) =>
        _changed is not null && _changed.TryGetValue((array, index), out byte[]? page) ? page : ReadStored(key, array, index);

    /// <summary>A whole page, which will be written.</summary>
    public Span<byte> Edit(Key key, ulong array, long index, int pageBytes)
    {
        if (_changed is null || !_changed.TryGetValue((array, index), out byte[]? page))
        {
            page = new byte[pageBytes];
            ReadOnlySpan<byte> stored = ReadStored(key, array, index);
            stored[..Math.Min(stored.Length, pageBytes)].CopyTo(page);
            Replace(array, index, page);
            key.Call.ExpectWrites(_changed!.Count, _bytes);
        }

        return page;
    }

    public void Replace(ulong array, long index, byte[] page)
    {
        (_changed ??= new(capacity: 8))[(array, index)] = page;
        _bytes += page.Length;
    }

    public void Flush(Key key)
    {
        if (_changed is null)
        {
            return;
        }

        foreach (((ulong array, long index), byte[] page) in _changed)
        {
            key.Put(kind, SketchRecords.WritePageName(_name, array, index), SketchRecords.Trim(page));
        }

        _changed.Clear();
        _bytes = 0;
    }

    private ReadOnlySpan<byte> ReadStored(Key key, ulong array, long index)
    {
        ReadOnlySpan<byte> name = SketchRecords.WritePageName(_name, array, index);
        return key.TryGet(kind, name, out ElementValue stored) ? stored.Payload : default;
    }
}
