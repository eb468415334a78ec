using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.TopK;

/// <summary>
/// One writer's top-k sketch.
/// <code>
/// payload   k u32 | width u32 | depth u32 | decay f64 | last item number u32
/// buckets   fingerprint u32 | count u32, row by row                       array ID
/// heap      k x { count u32 | fingerprint u32 | item number u32, or 0 }   array ID + 1
/// items     a page for each number: the item, and a byte 1                array ID + 2
/// </code>
/// </summary>
internal sealed class TopKPart : OwnedPart
{
    public const int BucketBytes = 8;

    public TopKSettings Settings { get; set; }

    /// <summary>0 while nothing was added.</summary>
    public uint LastItem { get; set; }

    public ulong Heap => Id + 1;

    public ulong Items => Id + 2;

    protected override RecordKind Kind => TopKSketch.Parts;

    public static TopKPart Read(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        var part = new TopKPart();
        RecordReader reader = part.BeginRead(name, payload);
        part.Settings = TopKSettings.Checked(reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadUInt32(), Unsafe.BitCast<long, double>(reader.ReadInt64()));
        part.LastItem = reader.ReadUInt32();
        return part;
    }

    protected override bool HasParametersOf(OwnedPart other) => Settings == ((TopKPart)other).Settings;

    protected override OwnedPart CreateEmpty() => new TopKPart { Settings = Settings };

    protected override void Write(RecordWriter payload)
    {
        payload.WriteUInt32((uint)Settings.K);
        payload.WriteUInt32((uint)Settings.Grid.Width);
        payload.WriteUInt32((uint)Settings.Grid.Depth);
        payload.WriteInt64(Unsafe.BitCast<double, long>(Settings.Decay));
        payload.WriteUInt32(LastItem);
    }
}

internal readonly record struct TopKSettings(int K, Grid Grid, double Decay)
{
    public static TopKSettings Checked(ulong k, ulong width, ulong depth, double decay)
    {
        Require(decay is > 0 and <= 1, "decay");
        return new TopKSettings((int)Field(k, 1, Limits.TopKItemsMax), Grid.Checked(width, depth, TopKPart.BucketBytes), decay);
    }
}
