using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Budgets.Records;

/// <summary>The process that may write an account; the default for none.</summary>
internal readonly record struct Holder(Origin Origin, ulong Run)
{
    public static Holder Read(ref RecordReader reader) => new(new Origin(reader.ReadUInt32()), reader.ReadUInt64());

    public void Write(RecordWriter writer)
    {
        writer.WriteUInt32(Origin.Value);
        writer.WriteUInt64(Run);
    }
}

/// <summary>All that was ever given to another account, and taken from it.</summary>
internal readonly record struct TransferTotals(Int128 Given, Int128 Taken);

/// <summary>
/// The state of one account. Numbers are varints.
/// <code>
/// term | claims | version | node u16 | holder: origin u32, run u64 | head: stamp u64, origin u32 | synced position
/// | funded | share | spent | reserved | tokens | window | expired through | n x { node u16 | given | taken }
/// </code>
/// </summary>
internal sealed class Ledger(ushort node)
{
    private static readonly UInt128 TotalMax = UInt128.One << 112;

    public ushort Node => node;

    /// <summary>Rises with each change of holder.</summary>
    public uint Term { get; set; }

    /// <summary>The claims since the term began. While there are any, the holder is the last claimant and may not grant.</summary>
    public uint Claims { get; set; }

    /// <summary>Rises with each write of a holder.</summary>
    public long Version { get; set; }

    public Holder Holder { get; set; }

    /// <summary>The dot of the head record. Beside another, this is a copy.</summary>
    public Dot Head { get; set; }

    /// <summary>How far the holder's journal was synced when it wrote this.</summary>
    public long SyncedPosition { get; set; }

    /// <summary>What this account has added to the capacity.</summary>
    public long Funded { get; set; }

    /// <summary>What it owns, including the spent and the reserved amount.</summary>
    public long Share { get; set; }

    public long Spent { get; set; }

    public long Reserved { get; set; }

    public long Tokens { get; set; }

    public long Window { get; set; }

    /// <summary>The latest deadline of a token that was removed as expired.</summary>
    public long ExpiredThrough { get; set; }

    public SortedDictionary<ushort, TransferTotals> Transfers { get; } = [];

    public long Free => Share - Spent - Reserved;

    /// <summary>What is free once the open tokens have expired.</summary>
    public long Unspent => Share - Spent;

    /// <summary>Whether it was reclaimed, and has nothing left.</summary>
    public bool IsVacant => Holder == default;

    public static Ledger Read(ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        (uint term, uint claims, long version) = ReadRank(ref reader);
        var ledger = new Ledger(reader.ReadUInt16())
        {
            Term = term,
            Claims = claims,
            Version = version,
            Holder = Holder.Read(ref reader),
            Head = reader.ReadDot(),
            SyncedPosition = reader.ReadNumber(),
            Funded = reader.ReadNumber(),
            Share = reader.ReadNumber(),
            Spent = reader.ReadNumber(),
            Reserved = reader.ReadNumber(),
            Tokens = reader.ReadNumber(Limits.BudgetTokensMax),
            Window = reader.ReadNumber(),
            ExpiredThrough = reader.ReadNumber(),
        };
        for (long left = reader.ReadNumber(ushort.MaxValue); left > 0; left--)
        {
            ledger.Transfers[reader.ReadUInt16()] = new TransferTotals(ReadTotal(ref reader), ReadTotal(ref reader));
        }

        return reader.Remaining == 0 && ledger.Free >= 0 ? ledger : throw RecordFields.Invalid();
    }

    /// <summary>The later state wins whole. Only concurrent claims tie, and their bytes decide.</summary>
    public static void Merge(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, RecordWriter joined)
    {
        var one = new RecordReader(left);
        var other = new RecordReader(right);
        int order = ReadRank(ref one).CompareTo(ReadRank(ref other));
        joined.WriteBytes((order == 0 ? left.SequenceCompareTo(right) : order) >= 0 ? left : right);
    }

    public TransferTotals With(ushort other) => Transfers.GetValueOrDefault(other);

    /// <summary>What this account has given to another and that has yet to take; negative if this state is the older one.</summary>
    public Int128 InTransitTo(Ledger other) => With(other.Node).Given - other.With(Node).Taken;

    /// <summary>Refills the share if a window is later than the current one. Tokens stay with the window that they were reserved in.</summary>
    public void AdvanceTo(long window)
    {
        if (window > Window)
        {
            (Window, Spent, Reserved) = (window, 0, 0);
        }
    }

    public byte[] ToBytes()
    {
        var writer = new RecordWriter(128);
        writer.WriteNumber(Term);
        writer.WriteNumber(Claims);
        writer.WriteNumber(Version);
        writer.WriteUInt16(Node);
        Holder.Write(writer);
        writer.WriteDot(Head);
        foreach (long number in (ReadOnlySpan<long>)[SyncedPosition, Funded, Share, Spent, Reserved, Tokens, Window, ExpiredThrough, Transfers.Count])
        {
            writer.WriteNumber(number);
        }

        foreach ((ushort other, TransferTotals totals) in Transfers)
        {
            writer.WriteUInt16(other);
            writer.WriteVarint((UInt128)totals.Given);
            writer.WriteVarint((UInt128)totals.Taken);
        }

        return writer.ToArray();
    }

    private static (uint Term, uint Claims, long Version) ReadRank(ref RecordReader reader) =>
        ((uint)reader.ReadNumber(int.MaxValue), (uint)reader.ReadNumber(int.MaxValue), reader.ReadNumber());

    private static Int128 ReadTotal(ref RecordReader reader) =>
        reader.ReadVarint() is var total && total <= TotalMax ? (Int128)total : throw RecordFields.Invalid();
}
