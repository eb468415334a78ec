using System.Buffers.Binary;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;

namespace Marekvs.Modules.Probabilistic.CountMin;

/// <summary>A count-min sketch (Cormode and Muthukrishnan, 2005), opened for one command. Its RDB form is <c>width | depth | total | counters</c>.</summary>
internal sealed class CountMinSketch(List<CountMinPart> parts)
{
    public const int PageBytes = 128;
    public const int CountersPerPage = PageBytes / sizeof(uint);

    private const string Name = "CMSk-TYPE";

    private readonly PageBuffer _pages = new(Pages);
    private CountMinPart? _own;

    public static RecordKind Pages { get; } = SketchRecords.Pages(44, "count-min page", static (_, page) => page.Length <= PageBytes);

    public static RecordKind Parts { get; } = SketchRecords.Parts(45, "count-min part", CountMinPart.Read);

    public static PageArrays Arrays { get; } = new(Pages, PageBytes);

    public static KeyType Type { get; } = new(Name, order: 92, isSingle: false, static _ => "raw", Pages, Parts)
    {
        Rdb = RdbForm.OfModule(new RdbModuleType(Name, version: 0), Save, Load).Unless(static (key, _) => Open(key) switch
        {
            { Exists: false } => "the sketch has not arrived completely",
            { IsMixed: true } => "nodes have created the sketch with different dimensions",
            _ => null,
        }),
    };

    public bool Exists => parts.Count > 0;

    /// <summary>The dimensions for new increments: the largest in use, if nodes have created the key differently.</summary>
    public Grid Grid => Model.Grid;

    /// <summary>Whether some counts have other dimensions.</summary>
    public bool IsMixed => parts.Where(static part => part.Total > 0).DistinctBy(static part => part.Grid).Count() > 1;

    public long Total => parts.Aggregate(0L, static (sum, part) => AddTotals(sum, part.Total));

    private CountMinPart Model => parts.Count == 1 ? parts[0] : parts.MaxBy(static part => (part.Total > 0, part.Grid.Cells, part.Grid.Width))!;

    public static CountMinSketch Open(Key key) => new(SketchRecords.ReadParts(key, Parts, CountMinPart.Read));

    public CountMinPart Own(Key key) => _own ??= OwnedPart.Own(key, parts, Model);

    /// <summary>Counts with different dimensions are estimated separately, and added.</summary>
    public uint Estimate(Key key, ReadOnlySpan<byte> item)
    {
        long sum = 0;
        for (int i = 0; i < parts.Count; i++)
        {
            sum += IsFirstOfItsGrid(i) ? Estimate(key, parts[i].Grid, item) : 0;
        }

        return Saturate(sum);
    }

    public void Increment(Key key, ReadOnlySpan<byte> item, long amount)
    {
        CountMinPart own = Own(key);
        for (int row = 0; row < own.Grid.Depth; row++)
        {
            (long page, long at) = Math.DivRem(own.Grid.CellOf(item, row), CountersPerPage);
            Span<byte> counter = _pages.Edit(key, own.Id, page, PageBytes)[((int)at * sizeof(uint))..];
            BinaryPrimitives.WriteUInt32LittleEndian(counter, Saturate((long)BinaryPrimitives.ReadUInt32LittleEndian(counter) + Saturate(amount)));
        }

        own.Total = AddTotals(own.Total, amount);
    }

    public void SaveChanges(Key key)
    {
        _pages.Flush(key);
        _own?.Save(key);
    }

    /// <summary>Reads the sums of the parts with some dimensions, as Redis lays them out.</summary>
    /// <param name="key">The key.</param>
    /// <param name="grid">The dimensions.</param>
    /// <param name="offset">The first byte, that of a counter.</param>
    /// <param name="counters">Zeros, which receive them.</param>
    /// <returns>False if they certainly stay zeros.</returns>
    public bool ReadSums(Key key, Grid grid, long offset, Span<byte> counters)
    {
        byte[]? addend = null;
        bool hasAny = false;
        foreach (CountMinPart part in parts.Where(part => part.Grid == grid))
        {
            if (!hasAny)
            {
                hasAny = Arrays.Read(key, part.Id, offset, counters);
                continue;
            }

            Array.Clear(addend ??= new byte[counters.Length]);
            for (int at = Arrays.Read(key, part.Id, offset, addend) ? 0 : counters.Length; at < counters.Length; at += sizeof(uint))
            {
                BinaryPrimitives.WriteUInt32LittleEndian(counters[at..], Saturate((long)PageBuffer.UInt32In(counters, at) + PageBuffer.UInt32In(addend, at)));
            }
        }

        return hasAny;
    }

    private static uint Saturate(long count) => (uint)Math.Min(count, uint.MaxValue);

    private static long AddTotals(long left, long right) => left + Math.Min(right, long.MaxValue - left);

    /// <remarks>A mixed sketch is only hashed, with one value for each of its dimensions.</remarks>
    private static void Save(Key key, RdbModuleWriter writer)
    {
        CountMinSketch sketch = Open(key);
        foreach (Grid grid in sketch.Grids())
        {
            writer.WriteInt64(grid.Width);
            writer.WriteInt64(grid.Depth);
            writer.WriteInt64(sketch.Total);
            writer.WriteString(key, grid.Cells * sizeof(uint), (from, offset, part) => sketch.ReadSums(from, grid, offset, part));
        }
    }

    private static void Load(ref RdbModuleReader reader, Key key)
    {
        var part = new CountMinPart { Grid = Grid.Checked(reader.ReadUInt64(), reader.ReadUInt64(), sizeof(uint)), Total = (long)Math.Min(reader.ReadUInt64(), long.MaxValue) };
        ReadOnlySpan<byte> counters = reader.ReadString();
        Arguments.Require(counters.Length == part.Grid.Cells * sizeof(uint), "size of a count-min sketch");
        part.Claim(key);
        Arrays.Write(key, part.Id, counters);
        part.Save(key);
    }

    private IEnumerable<Grid> Grids() => parts.Where(part => part.Total > 0 || part == Model).Select(static part => part.Grid).Distinct();

    private bool IsFirstOfItsGrid(int index) => index == 0 || parts.FindIndex(part => part.Grid == parts[index].Grid) == index;

    private long Estimate(Key key, Grid grid, ReadOnlySpan<byte> item)
    {
        long least = long.MaxValue;
        for (int row = 0; row < grid.Depth; row++)
        {
            (long page, long at) = Math.DivRem(grid.CellOf(item, row), CountersPerPage);
            long count = 0;
            foreach (CountMinPart part in parts)
            {
                count += part.Grid == grid ? PageBuffer.UInt32In(_pages.Read(key, part.Id, page), (int)at * sizeof(uint)) : 0;
            }

            least = Math.Min(least, count);
        }

        return least;
    }
}
