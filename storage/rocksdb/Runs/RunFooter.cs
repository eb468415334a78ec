using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Consecutive blocks of a run, followed by their <see cref="SectionIndex"/>.</summary>
/// <param name="First">The prefix of its first key.</param>
/// <param name="Start">Its offset in the file.</param>
/// <param name="BlockBytes">The length of its blocks.</param>
/// <param name="IndexBytes">The length of its index.</param>
internal readonly record struct Section(UInt128 First, long Start, int BlockBytes, int IndexBytes)
{
    public long IndexAt => Start + BlockBytes;

    public long End => IndexAt + IndexBytes;
}

/// <summary>
/// What stays in memory of a run. Numbers are varints.
/// <code>
/// rows | tombstones | has filters u8 | last prefix | sections | { first prefix | block bytes | index bytes }
/// | deleted intervals | { length | from | length | to }
/// </code>
/// </summary>
/// <param name="Rows">Its rows, including tombstones.</param>
/// <param name="Tombstones">Those that delete a key.</param>
/// <param name="HasFilters">Whether its sections have filters.</param>
/// <param name="Last">The prefix of its last key.</param>
/// <param name="Sections">In key order.</param>
/// <param name="Deleted">A <see cref="KeyInterval.Union"/> of the keys that it deletes in older runs.</param>
internal sealed record RunFooter(long Rows, long Tombstones, bool HasFilters, UInt128 Last, Section[] Sections, KeyInterval[] Deleted)
{
    /// <summary>Where it lies in its file.</summary>
    public long Offset => Sections.Length == 0 ? 0 : Sections[^1].End;

    public static RunFooter Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        (long rows, long tombstones, bool hasFilters, UInt128 last) = ((long)reader.ReadVarint(), (long)reader.ReadVarint(), reader.ReadByte() != 0, reader.ReadVarint());
        var sections = new Section[(int)reader.ReadVarint()];
        for (int i = 0; i < sections.Length; i++)
        {
            sections[i] = new Section(reader.ReadVarint(), i == 0 ? 0 : sections[i - 1].End, (int)reader.ReadVarint(), (int)reader.ReadVarint());
        }

        var deleted = new KeyInterval[(int)reader.ReadVarint()];
        for (int i = 0; i < deleted.Length; i++)
        {
            deleted[i] = new KeyInterval(reader.ReadBytes(reader.ReadLength()).ToArray(), reader.ReadBytes(reader.ReadLength()).ToArray());
        }

        return new RunFooter(rows, tombstones, hasFilters, last, sections, deleted);
    }

    public void Write(RecordWriter to)
    {
        to.WriteVarint((ulong)Rows);
        to.WriteVarint((ulong)Tombstones);
        to.WriteByte(HasFilters ? (byte)1 : (byte)0);
        to.WriteVarint(Last);
        to.WriteLength(Sections.Length);
        foreach (Section section in Sections)
        {
            to.WriteVarint(section.First);
            to.WriteLength(section.BlockBytes);
            to.WriteLength(section.IndexBytes);
        }

        to.WriteLength(Deleted.Length);
        foreach (byte[] key in Deleted.SelectMany(static interval => new[] { interval.From, interval.To }))
        {
            to.WriteLength(key.Length);
            to.WriteBytes(key);
        }
    }
}
