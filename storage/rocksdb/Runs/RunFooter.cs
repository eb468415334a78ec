using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Consecutive blocks of a run, followed by their <see cref="SectionIndex"/>.</summary>
/// <param name="Start">Its offset in the file.</param>
/// <param name="BlockBytes">The length of its blocks and long values.</param>
/// <param name="IndexBytes">The length of its index.</param>
internal readonly record struct Section(long Start, int BlockBytes, int IndexBytes)
{
    public long IndexAt => Start + BlockBytes;

    public long End => IndexAt + IndexBytes;
}

/// <summary>
/// What stays in memory of a run. Numbers are varints.
/// <code>
/// rows | tombstones | has filters u8 | KeyInterval | length | Separators | sections | { block bytes | index bytes }
/// | deleted intervals | { KeyInterval }
/// </code>
/// </summary>
/// <param name="Rows">Its rows, including tombstones.</param>
/// <param name="Tombstones">Those that delete a key.</param>
/// <param name="HasFilters">Whether its sections have filters.</param>
/// <param name="Keys">They include all its keys; empty if it has none.</param>
/// <param name="EncodedSeparators">Those of its sections.</param>
/// <param name="Sections">In key order.</param>
/// <param name="Deleted">A <see cref="KeyInterval.Union"/> of the keys that it deletes in older runs.</param>
internal sealed record RunFooter(long Rows, long Tombstones, bool HasFilters, KeyInterval Keys, byte[] EncodedSeparators, Section[] Sections, KeyInterval[] Deleted)
{
    /// <summary>Where it lies in its file.</summary>
    public long Offset => Sections.Length == 0 ? 0 : Sections[^1].End;

    public Separators Separators => new(EncodedSeparators);

    public static RunFooter Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        (long rows, long tombstones, bool hasFilters) = ((long)reader.ReadVarint(), (long)reader.ReadVarint(), reader.ReadByte() != 0);
        (KeyInterval keys, byte[] separators) = (KeyInterval.Read(ref reader), reader.ReadBytes(reader.ReadLength()).ToArray());
        var sections = new Section[(int)reader.ReadVarint()];
        for (int i = 0; i < sections.Length; i++)
        {
            sections[i] = new Section(i == 0 ? 0 : sections[i - 1].End, (int)reader.ReadVarint(), (int)reader.ReadVarint());
        }

        var deleted = new KeyInterval[(int)reader.ReadVarint()];
        for (int i = 0; i < deleted.Length; i++)
        {
            deleted[i] = KeyInterval.Read(ref reader);
        }

        return new RunFooter(rows, tombstones, hasFilters, keys, separators, sections, deleted);
    }

    public void Write(RecordWriter to)
    {
        to.WriteVarint((ulong)Rows);
        to.WriteVarint((ulong)Tombstones);
        to.WriteByte(HasFilters ? (byte)1 : (byte)0);
        Keys.Write(to);
        to.WriteLength(EncodedSeparators.Length);
        to.WriteBytes(EncodedSeparators);
        to.WriteLength(Sections.Length);
        foreach (Section section in Sections)
        {
            to.WriteLength(section.BlockBytes);
            to.WriteLength(section.IndexBytes);
        }

        to.WriteLength(Deleted.Length);
        Array.ForEach(Deleted, interval => interval.Write(to));
    }
}
