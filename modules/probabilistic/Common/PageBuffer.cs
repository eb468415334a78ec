using System.Buffers.Binary;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>The pages of one key as a command sees them. It collects the changed ones, so that each is journaled once.</summary>
internal sealed class PageBuffer(RecordKind kind)
{
    /// <summary>A page's array and its slot in the dictionary.</summary>
    private const int PageOverhead = 64;

    private readonly byte[] _name = new byte[SketchRecords.PageNameBytes];
    private Dictionary<(ulong Array, long Index), byte[]>? _changed;
    private ScratchMap? _spilled;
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
        }

        return page;
    }

    public void Replace(ulong array, long index, byte[] page)
    {
        (_changed ??= new(capacity: 8))[(array, index)] = page;
        _bytes += page.Length;
    }

    /// <summary>Bounds the memory of the changed pages. To be called before each item of a command, while no page is being edited.</summary>
    /// <exception cref="SketchException">The handler runs again in slices, so this error is never sent.</exception>
    public void MakeRoom(Key key)
    {
        if (_changed is null || _bytes + ((long)PageOverhead * _changed.Count) < key.Call.WorkingBytes / 2)
        {
            return;
        }

        if (key.Call.IsSliced)
        {
            // Such a run does not read its own writes.
            _spilled ??= new ScratchMap(key.Call.WorkingBytes / 2, key.Call.CreateScratchFile);
            MoveChanged(key);
        }
        else if (!TryFlush(key))
        {
            throw new SketchException("ERR the command runs again in slices");
        }
    }

    /// <returns>False if the pages exceed the working memory: the handler must return, and runs again in slices.</returns>
    public bool TryFlush(Key key)
    {
        if (!new WriteMeter(key.Call).TryAdd(_bytes, _changed?.Count ?? 0))
        {
            return false;
        }

        Flush(key);
        return true;
    }

    public void Flush(Key key)
    {
        MoveChanged(key);
        foreach ((byte[] name, byte[] page) in _spilled?.Entries ?? [])
        {
            key.Put(kind, name, page);
        }
    }

    private void MoveChanged(Key key)
    {
        if (_changed is null)
        {
            return;
        }

        foreach (((ulong array, long index), byte[] page) in _changed)
        {
            ReadOnlySpan<byte> name = SketchRecords.WritePageName(_name, array, index);
            _ = _spilled?.Put(name, SketchRecords.Trim(page)) ?? key.Put(kind, name, SketchRecords.Trim(page));
        }

        _changed.Clear();
        _bytes = 0;
    }

    private ReadOnlySpan<byte> ReadStored(Key key, ulong array, long index)
    {
        ReadOnlySpan<byte> name = SketchRecords.WritePageName(_name, array, index);
        return _spilled?.Find(name) is { } page ? page : key.TryGet(kind, name, out ElementValue stored) ? stored.Payload : default;
    }
}
