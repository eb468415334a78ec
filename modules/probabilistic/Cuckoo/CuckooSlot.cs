using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Sketches;
using Marekvs.Modules.Probabilistic.Common;

namespace Marekvs.Modules.Probabilistic.Cuckoo;

/// <summary>
/// A slot of a cuckoo table. Of two concurrent values the larger wins.
/// <code>
/// slot   revision 40 bits | check 16 bits | fingerprint 8 bits      Inserts write even revisions, and a delete the next odd one.
/// page   the lowest bytes of 64 slots, then their second bytes, and so on
/// </code>
/// So a page begins with Redis's layout, and one that was loaded from Redis has nothing else.
/// </summary>
internal readonly record struct CuckooSlot(ulong Value)
{
    public const int PerPage = 64;
    public const int PageBytes = PerPage * sizeof(ulong);

    private const int RevisionShift = 24;

    /// <summary>Redis's fingerprint; 0 in a free slot.</summary>
    public byte Fingerprint => (byte)Value;

    /// <summary>More bits of the item's hash; 0 if the fingerprint came from Redis.</summary>
    public ushort Check => (ushort)(Value >> 8);

    public ulong Revision => Value >> RevisionShift;

    public CuckooSlot Deleted => new((Revision | 1) << RevisionShift);

    /// <returns>An item's slot without a revision, and the hash that selects its first bucket.</returns>
    public static (CuckooSlot Entry, ulong Hash) Of(ReadOnlySpan<byte> item)
    {
        ulong hash = MurmurHash64.Of(item, seed: 0);
        return (new CuckooSlot((Math.Max(1, hash >> 48) << 8) | ((hash % 255) + 1)), hash);
    }

    public static CuckooSlot Read(ReadOnlySpan<byte> page, int index)
    {
        ulong value = 0;
        for (int shift = 0; index < page.Length; index += PerPage, shift += 8)
        {
            value |= (ulong)page[index] << shift;
        }

        return new CuckooSlot(value);
    }

    public static void JoinPages(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, RecordWriter joined)
    {
        Span<byte> page = stackalloc byte[PageBytes];
        for (int i = 0; i < PerPage; i++)
        {
            new CuckooSlot(Math.Max(Read(left, i).Value, Read(right, i).Value)).Write(page, i);
        }

        joined.WriteBytes(SketchRecords.Trim(page));
    }

    /// <summary>The hash that selects the other bucket of this fingerprint.</summary>
    public ulong Alternate(ulong hash) => hash ^ ((ulong)Fingerprint * MurmurHash32.Multiplier);

    /// <summary>The same entry under the first even revision after another.</summary>
    public CuckooSlot After(ulong revision) => new((((revision | 1) + 1) << RevisionShift) | (Value & ((1UL << RevisionShift) - 1)));

    public void Write(Span<byte> page, int index)
    {
        for (int i = 0; i < sizeof(ulong); i++)
        {
            page[index + (i * PerPage)] = (byte)(Value >> (8 * i));
        }
    }
}
