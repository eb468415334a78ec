using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.Bloom;

/// <summary>
/// One bit array of a Bloom filter. Each node that adds to it repeats its parameters in a part of its own.
/// <code>
/// name      ID u64 | node u16
/// payload   level u16 | options u8 | expansion u16 | capacity u64 | error f64 | bits per item f64 | hashes u16 | bits u64 | power u8 | items u64 |
///           page size u16 | Tenancy        a standalone node omits the tenancy, and the size of small pages
/// </code>
/// </summary>
internal sealed class SubFilter
{
    public const int ExpansionMax = 32_768;

    /// <summary>Keeps sums of counts and capacities from overflowing.</summary>
    public const long CountMax = 1L << 48;

    /// <summary>A sub-filter of up to this size is one page, since an add would touch most of its small pages anyway.</summary>
    public const int SinglePageBytesMax = 2048;

    private const int SmallPageBytes = 128;

    // Redis's values of ln 2 and its square, which decide the sizes.
    private const double Ln2 = 0.693147180559945;
    private const double Ln2Squared = 0.480453013918201;

    public ulong Id { get; set; }

    /// <summary>The number of times that the filter had grown before.</summary>
    public int Level { get; init; }

    public BloomOptions Options { get; init; }

    public int Expansion { get; init; }

    public long Capacity { get; init; }

    public double Error { get; init; }

    public double BitsPerItem { get; init; }

    public int Hashes { get; init; }

    public long Bits { get; init; }

    /// <summary>If not 0, only 2 to this power of the bits are used, as in early versions of Redis.</summary>
    public int Power { get; init; }

    /// <summary>The items that all nodes have added.</summary>
    public long Items { get; set; }

    /// <summary>Those of this node.</summary>
    public long OwnItems { get; set; }

    /// <summary>This node's role, or in a part that was just read, its writer's. Null if none is recorded.</summary>
    public Tenancy? Tenancy { get; set; }

    public bool IsOwn => Tenancy is { IsOwner: true };

    /// <summary>The items of all guests that some node may not have seen. Known only to commands that write.</summary>
    public long Unconfirmed { get; set; }

    public bool HasRoom => Items < Capacity;

    /// <summary>Whether the command has to save it.</summary>
    public bool IsTouched { get; set; }

    public long Bytes => Bits / 8;

    public int PageBytes { get => field != 0 ? field : Bytes <= SinglePageBytesMax ? (int)Bytes : SmallPageBytes; private init; }

    public PageArrays Pages => new(BloomFilter.Pages, PageBytes);

    public bool Scales => (Options & BloomOptions.NoScaling) == 0;

    public bool HasWideHash => (Options & BloomOptions.WideHash) != 0;

    private ulong Modulus => Power > 0 ? 1UL << Power : (ulong)Bits;

    /// <returns>Null if it would exceed a limit.</returns>
    public static SubFilter? Size(int level, BloomOptions options, int expansion, double capacity, double error, long bytesMax)
    {
        double bitsPerItem = -Math.Log(error) / Ln2Squared;
        (double hashes, double words) = (Math.Ceiling(Ln2 * bitsPerItem), Math.Ceiling(Math.Max(1, Math.Floor(capacity * bitsPerItem)) / 64));
        return capacity is < 1 or > CountMax || hashes > Limits.BloomHashesMax || words * sizeof(ulong) > bytesMax || level >= Limits.SubFiltersMax ? null : new SubFilter
        {
            Level = level,
            Options = options,
            Expansion = expansion,
            Capacity = (long)capacity,
            Error = error,
            BitsPerItem = bitsPerItem,
            Hashes = (int)hashes,
            Bits = (long)words * 64,
        };
    }

    /// <summary>Reads one node's part, with that node's items.</summary>
    public static SubFilter Read(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        Require(name.Length == SketchRecords.IdBytes + sizeof(ushort), "name of a sub-filter");
        var reader = new RecordReader(payload);
        return new SubFilter
        {
            Id = SketchRecords.IdIn(name),
            Level = reader.ReadUInt16(),
            Options = (BloomOptions)reader.ReadByte(),
            Expansion = reader.ReadUInt16(),
            Capacity = reader.ReadInt64(),
            Error = Unsafe.BitCast<long, double>(reader.ReadInt64()),
            BitsPerItem = Unsafe.BitCast<long, double>(reader.ReadInt64()),
            Hashes = reader.ReadUInt16(),
            Bits = reader.ReadInt64(),
            Power = reader.ReadByte(),
            Items = reader.ReadInt64(),
            PageBytes = reader.Remaining > 0 ? reader.ReadUInt16() : SmallPageBytes,
            Tenancy = reader.Remaining > 0 ? Bloom.Tenancy.Read(ref reader) : null,
        }.Checked();
    }

    public static ushort NodeIn(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadUInt16BigEndian(name[SketchRecords.IdBytes..]);

    /// <summary>Where a hash selects a bit.</summary>
    public (long Page, int Byte, int Mask) Locate(ulong hash)
    {
        long bit = (long)(hash % Modulus);
        (long page, long at) = PageBytes == SmallPageBytes ? Math.DivRem(bit / 8, SmallPageBytes) : (0, bit / 8);
        return (page, (int)at, 1 << (int)(bit % 8));
    }

    public SubFilter Checked()
    {
        Require(
            Options <= BloomOptions.All && Expansion <= ExpansionMax && Capacity is >= 1 and <= CountMax && Items is >= 0 and <= CountMax &&
            Error is > 0 and < 1 && Hashes is >= 1 and <= Limits.BloomHashesMax && Hashes == Math.Ceiling(Ln2 * BitsPerItem) &&
            Bits > 0 && Bits % 8 == 0 && Bytes <= Limits.FilterBytesMax && Power < 63 && Modulus <= (ulong)Bits &&
            Tenancy is null or { IsValid: true } &&
            (PageBytes == SmallPageBytes || (PageBytes == Bytes && Bytes <= SinglePageBytesMax)),
            "parameters of a Bloom filter");
        return this;
    }

    public void Save(Key key)
    {
        byte[] name = new byte[SketchRecords.IdBytes + sizeof(ushort)];
        BinaryPrimitives.WriteUInt64BigEndian(name, Id);
        BinaryPrimitives.WriteUInt16BigEndian(name.AsSpan(SketchRecords.IdBytes), key.Call.Origin.Node);
        var payload = new RecordWriter(64);
        payload.WriteUInt16((ushort)Level);
        payload.WriteByte((byte)Options);
        payload.WriteUInt16((ushort)Expansion);
        payload.WriteInt64(Capacity);
        payload.WriteInt64(Unsafe.BitCast<double, long>(Error));
        payload.WriteInt64(Unsafe.BitCast<double, long>(BitsPerItem));
        payload.WriteUInt16((ushort)Hashes);
        payload.WriteInt64(Bits);
        payload.WriteByte((byte)Power);
        payload.WriteInt64(OwnItems);
        if (PageBytes != SmallPageBytes || !key.Call.IsAlone)
        {
            payload.WriteUInt16((ushort)PageBytes);
        }

        if (!key.Call.IsAlone)
        {
            Tenancy.GetValueOrDefault().After(OwnItems, key.Dot.Stamp).Write(payload);
        }

        key.Put(BloomFilter.Parts, name, payload.Written);
    }
}

/// <summary>The flags in Redis's formats.</summary>
[Flags]
internal enum BloomOptions
{
    None = 0,
    Unrounded = 1,
    CapacityInBits = 2,
    WideHash = 4,
    NoScaling = 8,
    All = Unrounded | CapacityInBits | WideHash | NoScaling,
}
