using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.CountMin;

/// <summary>One writer's counters of a count-min sketch: an array of u32, row by row. The payload is <c>width u32 | depth u32 | total u64</c>.</summary>
internal sealed class CountMinPart : OwnedPart
{
    public Grid Grid { get; set; }

    /// <summary>The sum of the owner's increments.</summary>
    public long Total { get; set; }

    protected override RecordKind Kind => CountMinSketch.Parts;

    public static CountMinPart Read(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        var part = new CountMinPart();
        RecordReader reader = part.BeginRead(name, payload);
        part.Grid = Grid.Checked(reader.ReadUInt32(), reader.ReadUInt32(), sizeof(uint));
        part.Total = Field(reader.ReadUInt64(), 0, long.MaxValue);
        return part;
    }

    protected override bool HasParametersOf(OwnedPart other) => Grid == ((CountMinPart)other).Grid;

    protected override OwnedPart CreateEmpty() => new CountMinPart { Grid = Grid };

    protected override void Write(RecordWriter payload)
    {
        payload.WriteUInt32((uint)Grid.Width);
        payload.WriteUInt32((uint)Grid.Depth);
        payload.WriteInt64(Total);
    }
}
