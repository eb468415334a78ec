using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What a head row says of the key's element rows, so that neither a count nor a delete has to read them.
/// <code>
/// flags varint (1: some element is a counter, or once was) | n u8 | n x { tag u8, count varint } | digest u64 | payload bytes varint
/// | under flag 2: a time before which no element expires, i64 | under flag 4: digest seed i64
/// | under flag 128: the oldest stamp u64 | under flag 256: length varint, CollectionEnds | under flag 8: see Restamp
/// | under flag 16, in format 3: four unused bytes
/// Flag 32 says that there are no rows of runs, and flag 64 that elements may be hidden.
/// </code>
/// </summary>
internal sealed record CollectionRow(
    IReadOnlyList<(byte Tag, long Count)> Counts, ulong DigestSum, bool HasCounters, long NextDeadline = Cell.NoDeadline)
{
    private const int CountersFlag = 1;
    private const int DeadlinesFlag = 2;
    private const int SeedFlag = 4;
    private const int RestampFlag = 8;
    private const int NoRunsFlag = 32;
    private const int HidesFlag = 64;
    private const int OldestFlag = 128;
    private const int EndsFlag = 256;

    /// <inheritdoc cref="Collection.MayHide"/>
    public bool MayHide { get; init; }

    /// <summary>See <see cref="Collection.Oldest"/>; zero if it is unknown.</summary>
    public Stamp Oldest { get; init; }

    /// <inheritdoc cref="Collection.DigestSeed"/>
    public long DigestSeed { get; init; }

    /// <inheritdoc cref="Collection.Restamp"/>
    public Restamp? Restamp { get; init; }

    /// <summary>An estimate of the bytes in the suffixes and values of the element rows.</summary>
    public long PayloadBytes { get; init; }

    /// <summary>Whether loading it as paged need not look for <see cref="CollectionRuns"/>.</summary>
    public bool HasNoRuns { get; init; }

    /// <summary>See <see cref="CollectionEnds"/>.</summary>
    public byte[] Ends { get; init; } = [];

    /// <summary>Visible elements of all kinds.</summary>
    public long Elements => Counts.Sum(pair => pair.Count);

    public static CollectionRow Of(Collection elements)
    {
        List<(byte Tag, long Count)> counts = [];
        for (int from = 0; elements.Counts.FirstFrom(from) is byte tag; from = tag + 1)
        {
            counts.Add((tag, elements.CountOf(tag)));
        }

        return new CollectionRow(counts, elements.DigestSum, elements.HasCounters, elements.NextDeadline)
        {
            PayloadBytes = elements.PayloadBytes,
            DigestSeed = elements.DigestSeed,
            Restamp = elements.Restamp,
            HasNoRuns = !elements.HasRuns,
            MayHide = elements.MayHide,
            Oldest = elements.Oldest,
        };
    }

    /// <exception cref="RecordFormatException">The bytes are no such row.</exception>
    public static CollectionRow Read(ReadOnlySpan<byte> row)
    {
        var reader = new RecordReader(row);
        int flags = (int)reader.ReadVarint();
        var counts = new (byte, long)[reader.ReadByte()];
        for (int i = 0; i < counts.Length; i++)
        {
            counts[i] = (reader.ReadByte(), (long)reader.ReadVarint());
        }

        return new CollectionRow(counts, reader.ReadUInt64(), (flags & CountersFlag) != 0)
        {
            PayloadBytes = (long)reader.ReadVarint(),
            NextDeadline = (flags & DeadlinesFlag) != 0 ? reader.ReadInt64() : Cell.NoDeadline,
            DigestSeed = (flags & SeedFlag) != 0 ? reader.ReadInt64() : 0,
            Oldest = (flags & OldestFlag) != 0 ? new Stamp(reader.ReadUInt64()) : Stamp.Zero,
            Ends = (flags & EndsFlag) != 0 ? reader.ReadBytes(reader.ReadLength()).ToArray() : [],
            MayHide = (flags & HidesFlag) != 0,
            Restamp = (flags & RestampFlag) != 0 ? Restamp.Read(row[reader.Position..]) : null,
            HasNoRuns = (flags & NoRunsFlag) != 0,
        };
    }

    public void Write(RecordWriter row)
    {
        row.WriteLength((HasCounters ? CountersFlag : 0) | (NextDeadline != Cell.NoDeadline ? DeadlinesFlag : 0) |
            (DigestSeed != 0 ? SeedFlag : 0) | (Restamp is null ? 0 : RestampFlag) |
            (HasNoRuns ? NoRunsFlag : 0) | (MayHide ? HidesFlag : 0) | (Oldest == Stamp.Zero ? 0 : OldestFlag) | (Ends.Length > 0 ? EndsFlag : 0));
        row.WriteByte((byte)Counts.Count);
        foreach ((byte tag, long count) in Counts)
        {
            row.WriteByte(tag);
            row.WriteVarint((ulong)count);
        }

        row.WriteUInt64(DigestSum);
        row.WriteVarint((ulong)PayloadBytes);
        if (NextDeadline != Cell.NoDeadline)
        {
            row.WriteInt64(NextDeadline);
        }

        if (DigestSeed != 0)
        {
            row.WriteInt64(DigestSeed);
        }

        if (Oldest != Stamp.Zero)
        {
            row.WriteUInt64(Oldest.Value);
        }

        if (Ends.Length > 0)
        {
            row.WriteLength(Ends.Length);
            row.WriteBytes(Ends);
        }

        Restamp?.Write(row);
    }
}
