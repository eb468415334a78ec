using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.Cuckoo;

/// <summary>
/// One writer's tables of a cuckoo filter. It has none before its first insert.
/// <code>
/// power u8 | bucket size u8 | iterations u16 | expansion u16 | balance i64 | deletes u64 | revision u64 | the power of each table u8
/// </code>
/// </summary>
internal sealed class CuckooPart : OwnedPart
{
    public const long CountMax = 1L << 48;

    public CuckooSettings Settings { get; set; }

    /// <summary>The owner's inserts less its deletes, which may be in other parts.</summary>
    public long Balance { get; set; }

    public long Deletes { get; set; }

    /// <summary>The newest revision of a slot. It outlasts pages that a concurrent delete of the key removes.</summary>
    public ulong Revision { get; set; }

    /// <summary>The binary logarithm of each table's number of buckets.</summary>
    public List<byte> Powers { get; } = [];

    public IEnumerable<CuckooTable> Tables => Enumerable.Range(0, Powers.Count).Select(Table);

    protected override RecordKind Kind => CuckooFilter.Parts;

    public static CuckooPart Read(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        var part = new CuckooPart();
        RecordReader reader = part.BeginRead(name, payload);
        part.Settings = CuckooSettings.Checked(reader.ReadByte(), reader.ReadByte(), reader.ReadUInt16(), reader.ReadUInt16());
        (part.Balance, part.Deletes, part.Revision) = (reader.ReadInt64(), Field(reader.ReadUInt64(), 0, 2 * CountMax), reader.ReadUInt64());
        Require(part.Balance is >= -2 * CountMax and <= 2 * CountMax, "count of a cuckoo filter");
        foreach (byte power in reader.ReadRest())
        {
            Require(part.TryAddTable(power), "size of a cuckoo filter");
        }

        return part;
    }

    public CuckooTable Table(int index) => new(Id + (ulong)index, 1L << Powers[index], Settings.BucketSize);

    /// <returns>False if it would exceed a limit.</returns>
    public bool TryAddTable(int power)
    {
        long buckets = power > CuckooSettings.PowerMax ? Limits.FilterBytesMax + 1 : 1L << power;
        foreach (byte other in Powers)
        {
            buckets += 1L << other;
        }

        if (Powers.Count == Limits.SubFiltersMax || buckets * Settings.BucketSize > Limits.FilterBytesMax)
        {
            return false;
        }

        Powers.Add((byte)power);
        return true;
    }

    protected override bool HasParametersOf(OwnedPart other) => Settings == ((CuckooPart)other).Settings;

    protected override OwnedPart CreateEmpty() => new CuckooPart { Settings = Settings };

    protected override void Write(RecordWriter payload)
    {
        payload.WriteByte((byte)Settings.Power);
        payload.WriteByte((byte)Settings.BucketSize);
        payload.WriteUInt16((ushort)Settings.Iterations);
        payload.WriteUInt16((ushort)Settings.Expansion);
        payload.WriteInt64(Balance);
        payload.WriteInt64(Deletes);
        payload.WriteUInt64(Revision);
        Powers.ForEach(payload.WriteByte);
    }
}

/// <summary>A sub-filter.</summary>
internal readonly record struct CuckooTable(ulong Array, long Buckets, int BucketSize)
{
    public long Slots => Buckets * BucketSize;

    public long FirstSlotOf(ulong hash) => (long)(hash & (ulong)(Buckets - 1)) * BucketSize;
}

/// <param name="Power">The binary logarithm of the first table's number of buckets.</param>
/// <param name="BucketSize">The slots in a bucket.</param>
/// <param name="Iterations">Relocations before the filter grows.</param>
/// <param name="Expansion">The size of a table relative to the one before, a power of two; 0 if the filter does not grow.</param>
internal readonly record struct CuckooSettings(int Power, int BucketSize, int Iterations, int Expansion)
{
    public const int PowerMax = 40;
    public const int ExpansionMax = 32_768;

    public long Slots => (long)BucketSize << Power;

    /// <summary>How much the power grows from one table to the next.</summary>
    public int Growth => int.Log2(Expansion);

    public static CuckooSettings Checked(ulong power, ulong bucketSize, ulong iterations, ulong expansion)
    {
        var settings = new CuckooSettings(
            (int)Field(power, 0, PowerMax), (int)Field(bucketSize, 1, byte.MaxValue), (int)Field(iterations, 1, ushort.MaxValue), (int)Field(expansion, 0, ExpansionMax));
        Require(settings.Slots <= Limits.FilterBytesMax && (expansion == 0 || ulong.IsPow2(expansion)), "parameters of a cuckoo filter");
        return settings;
    }
}
