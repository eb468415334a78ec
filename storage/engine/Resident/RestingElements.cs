using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Packed elements of a key at rest, without what can be told from the rest: hashes of names, what a suffix shares with
/// the one before, and the entries of indexes.
/// <code>
/// block:    stamp u64 | origin u32 | elements
/// element:  head u8 | suffix length varint | content length varint | suffix | content
/// head:     bits 4 to 6 as in PackedElements | bits 0 to 3: bytes shared with the suffix before, which are left out
///           | 80: the suffix is that of a hashed name, whose hash is left out as well
/// </code>
/// </summary>
/// <remarks>One object serves one shard.</remarks>
internal sealed class RestingElements(KeyTypeCatalog types)
{
    private const byte HashedBit = 0x80;
    private const int SharedMax = 0x0F;
    private const int HashedNameAt = 1 + sizeof(uint);

    private readonly byte[] _suffix = new byte[PackedElements.BytesMax];
    private readonly byte[] _elements = new byte[PackedElements.BytesMax];
    private readonly RecordWriter _entries = new(256);

    // Where each entry of an index lies in _entries, in order.
    private readonly List<(int From, int To)> _order = [];

    /// <summary>Writes packed elements.</summary>
    /// <param name="packed">The elements, all marked as stored.</param>
    /// <param name="writer">Receives them.</param>
    /// <returns>False when they would not come back exactly as they are; nothing was written then.</returns>
    public bool TryWrite(ReadOnlySpan<byte> packed, RecordWriter writer)
    {
        int from = writer.Length;
        writer.WriteBytes(packed[..PackedElements.First]);
        ReadOnlySpan<byte> before = default;
        bool derives = false;
        for (int at = PackedElements.First; at < packed.Length; at = PackedElements.Next(packed, at))
        {
            ReadOnlySpan<byte> suffix = PackedElements.SuffixAt(packed, at);
            derives |= types.IsDerived(suffix[0]) || types.KindOf(suffix[0])?.Index is not null;
            if (!types.IsDerived(suffix[0]))
            {
                Write(writer, PackedElements.FormAt(packed, at), before, suffix, PackedElements.ContentAt(packed, at));
                before = suffix;
            }
        }

        // Only what a module derives can come back otherwise.
        if (!derives || Read(writer.Written[from..]).AsSpan().SequenceEqual(packed))
        {
            return true;
        }

        writer.Truncate(from);
        return false;
    }

    /// <summary>The packed elements again.</summary>
    public byte[] Read(ReadOnlySpan<byte> block)
    {
        block[..PackedElements.First].CopyTo(_elements);
        int length = PackedElements.First;
        _entries.Clear();
        _order.Clear();
        for (int at = PackedElements.First; at < block.Length;)
        {
            byte head = block[at++];
            int own = (int)PackedElements.ReadVarint(block, ref at);
            int content = (int)PackedElements.ReadVarint(block, ref at);
            int known = head & SharedMax;
            if ((head & HashedBit) != 0)
            {
                if (known == 0)
                {
                    _suffix[0] = block[at++];
                    own--;
                }

                ElementSuffix.WriteHash(_suffix.AsSpan(1), block.Slice(at, own));
                known = HashedNameAt;
            }

            block.Slice(at, own).CopyTo(_suffix.AsSpan(known));
            ReadOnlySpan<byte> suffix = _suffix.AsSpan(0, known + own);
            at += own;
            int place = length;
            PackedElements.Write(_elements, ref length, head, suffix, block.Slice(at, content));
            at += content;
            AddEntry(suffix, place);
        }

        return _order.Count == 0 ? _elements[..length] : Merge(_elements.AsSpan(0, length));
    }

    private static void Write(
        RecordWriter writer, byte form, ReadOnlySpan<byte> before, ReadOnlySpan<byte> suffix,
        ReadOnlySpan<byte> content)
    {
        bool isHashed = suffix.Length >= HashedNameAt &&
            ElementSuffix.HashIn(suffix) == ElementSuffix.HashOf(suffix[HashedNameAt..]);
        int shared = Math.Min(isHashed ? 1 : SharedMax, before.CommonPrefixLength(suffix));
        writer.WriteByte((byte)(form | shared | (isHashed ? HashedBit : 0)));
        writer.WriteLength(suffix.Length - shared - (isHashed ? sizeof(uint) : 0));
        writer.WriteLength(content.Length);
        writer.WriteBytes(isHashed ? suffix[shared..1] : suffix[shared..]);
        writer.WriteBytes(isHashed ? suffix[HashedNameAt..] : default);
        writer.WriteBytes(content);
    }

    /// <summary>Derives the entry of an element in the index of its kind, if there is one.</summary>
    private void AddEntry(ReadOnlySpan<byte> suffix, int place)
    {
        if (types.KindOf(suffix[0]) is not { Index: { } index } kind)
        {
            return;
        }

        int from = _entries.Length;
        _entries.WriteByte(index.Kind.Tag);
        index.WriteEntry(ElementSuffix.NameIn(kind, suffix), PackedElements.ValueAt(_elements, place), _entries);
        ReadOnlySpan<byte> entry = _entries.Written[from..];
        int at = _order.Count;
        while (at > 0 && entry.SequenceCompareTo(EntryAt(at - 1)) < 0)
        {
            at--;
        }

        _order.Insert(at, (from, _entries.Length));
    }

    private ReadOnlySpan<byte> EntryAt(int index) => _entries.Written[_order[index].From.._order[index].To];

    /// <summary>Puts the entries of indexes in their places among the elements.</summary>
    private byte[] Merge(ReadOnlySpan<byte> elements)
    {
        int length = elements.Length;
        foreach ((int from, int to) in _order)
        {
            length += PackedElements.SizeOfDerived(to - from);
        }

        byte[] merged = new byte[length];
        elements[..PackedElements.First].CopyTo(merged);
        int end = PackedElements.First;
        int entry = 0;
        for (int at = PackedElements.First, next; at < elements.Length; at = next)
        {
            next = PackedElements.Next(elements, at);
            ReadOnlySpan<byte> suffix = PackedElements.SuffixAt(elements, at);
            for (; entry < _order.Count && EntryAt(entry).SequenceCompareTo(suffix) < 0; entry++)
            {
                PackedElements.Write(merged, ref end, form: 0, EntryAt(entry), default);
            }

            elements[at..next].CopyTo(merged.AsSpan(end));
            end += next - at;
        }

        for (; entry < _order.Count; entry++)
        {
            PackedElements.Write(merged, ref end, form: 0, EntryAt(entry), default);
        }

        return merged;
    }
}
