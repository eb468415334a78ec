using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The elements of a small collection in their compact encoding, which is the same in an off-heap block and in the head row. It is
/// columnar, so one element can be read without the others. Hashes of names and the entries of indexes are recomputed.
/// <code>
/// bundle:   newest timestamp u64 | origin u32 | one section for each tag, ascending
/// section:  tag u8 | rows varint | parts u16 | the present BundleColumns, in the order of Column | names | payloads (BundleStrings)
/// parts:    bits 0 to 8 the columns | 9 and 10 the parts of names | 11 and 12 those of payloads | 13 hashed | 14 ordered | 15 derived
/// </code>
/// Rows are in the order of their suffixes. <see cref="BundleWriter"/> encodes, and <see cref="BundleReader"/> decodes.
/// </summary>
internal static class ElementBundle
{
    public const int HeaderBytes = sizeof(ulong) + sizeof(uint);
    public const int Columns = (int)Column.Source + 1;
    public const int NamesShift = Columns;
    public const int PayloadsShift = NamesShift + BundleStrings.PartBits;

    /// <summary>The suffixes of the section have the hash of the name in front of it.</summary>
    public const int Hashed = 1 << 13;

    /// <summary>The section has insertion timestamps, or generations of counters.</summary>
    public const int Ordered = 1 << 14;

    /// <summary>The section lists the elements of another in the order of an index; it has only <see cref="Column.Source"/>.</summary>
    public const int Derived = 1 << 15;

    /// <summary>Where a name may repeat its element's dot, big-endian, as list positions do. Those bytes are left out.</summary>
    public const int DotInNameAt = 1;

    public const int DotBytes = sizeof(ulong) + sizeof(uint);

    /// <summary>The numbers of an element. Timestamps and origins are split, because their halves vary independently.</summary>
    public enum Column
    {
        /// <summary>Milliseconds before the newest timestamp.</summary>
        Age,
        Logical,
        InsertedAge,
        InsertedLogical,

        /// <summary>The halves of the origin, XOR that of the bundle.</summary>
        OriginHigh,
        OriginLow,
        Form,

        /// <summary>The total of a counter, in zigzag coding.</summary>
        Total,

        /// <summary>The row, counted through all sections, that an index entry is derived from.</summary>
        Source,
    }

    public enum Form
    {
        Value,
        Counter,
        DotInName,
        InvertedDotInName,
    }

    /// <summary>No dot or insertion is newer than this.</summary>
    public static Stamp NewestIn(ReadOnlySpan<byte> bundle) => new(BinaryPrimitives.ReadUInt64LittleEndian(bundle));

    /// <summary>Validates a bundle and decodes it into elements that can be changed.</summary>
    /// <exception cref="RecordFormatException">The bundle is damaged.</exception>
    public static ElementTree Expand(KeyTypeCatalog types, ReadOnlySpan<byte> bundle)
    {
        ElementTree elements = View(types, bundle, checksRows: true) ?? throw Damaged();
        elements.Expand();
        return elements;
    }

    /// <summary>A view of a bundle from the store, valid until the thread opens another.</summary>
    /// <param name="types">Knows the kinds of its elements.</param>
    /// <param name="bundle">The bundle.</param>
    /// <param name="checksRows">False to validate only the headers of its sections.</param>
    /// <returns>Null if it is damaged.</returns>
    public static ElementTree? View(KeyTypeCatalog types, ReadOnlySpan<byte> bundle, bool checksRows)
    {
        try
        {
            BundleReader reader = BundleReader.OfThread.Open(types, bundle);
            return !checksRows || reader.IsValid() ? new ElementTree(reader) : null;
        }
        catch (Exception e) when (e is RecordFormatException or IndexOutOfRangeException or ArgumentException)
        {
            // The reader relies on bounds checks.
            return null;
        }
    }

    /// <summary>The elements of a bundle, as they would be in rows of their own.</summary>
    /// <exception cref="RecordFormatException">The bundle is damaged.</exception>
    public static List<StoredElement> Read(KeyTypeCatalog types, ReadOnlySpan<byte> bundle)
    {
        ElementTree tree = Expand(types, bundle);
        var elements = new List<StoredElement>(tree.Count);
        for (ElementTree.Position at = tree.First(); at.IsValid; at = at.Next())
        {
            elements.Add(new StoredElement(at.Suffix, at.State));
        }

        return elements;
    }

    public static RecordFormatException Damaged() => new("the elements of a small collection are damaged");

    /// <summary>The failure of using the elements of a key whose bundle is damaged.</summary>
    public static StorageException FailureOf(ReadOnlySpan<byte> storedName)
    {
        string name = Uri.EscapeDataString(Encoding.UTF8.GetString(StoredName.ForClients(storedName)));
        return new StorageException($"The key \"{name}\" is damaged; delete it, or restore the data directory from a backup.", Damaged());
    }
}
