using Marekvs.Abstractions;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;
using Marekvs.Hnsw;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Exchange;

/// <summary>Writes the commands that repeat a change of a vector set on a Redis replica.</summary>
internal static class VectorPropagation
{
    public static bool Write(Key key, KeyChange change, ReplicaCommands commands)
    {
        // No command changes the shape of a set, as a merge of two concurrently created ones can.
        if (change.Elements.Any(static one => one.Kind == VectorRecords.Shape && !one.IsRemoved && !one.PayloadBefore.IsEmpty &&
            !one.Payload.Span.SequenceEqual(one.PayloadBefore.Span)))
        {
            return false;
        }

        // Removals come last, or the replica's key could be empty in between and lose its time to live.
        foreach (ElementChange element in change.Elements.Where(static one => one.Kind == VectorRecords.Vector).OrderBy(static one => one.IsRemoved))
        {
            if (element.IsRemoved)
            {
                commands.Begin("VREM", key).Add(element.Name);
            }
            else
            {
                WriteAdd(key, element, commands);
            }
        }

        // Added elements have brought their attributes along, and removed ones have none.
        HashSet<byte[]> settled = new(
            change.Elements.Where(static one => one.Kind == VectorRecords.Vector && (one.IsAdded || one.IsRemoved)).Select(static one => one.Name.ToArray()),
            BytesComparer.Instance);
        foreach (ElementChange element in change.Elements.Where(one => one.Kind == VectorRecords.Attributes && !settled.Contains(one.Name.ToArray())))
        {
            commands.Begin("VSETATTR", key).Add(element.Name).Add(element.IsRemoved ? [] : element.Payload.Span);
        }

        return true;
    }

    private static void WriteAdd(Key key, ElementChange element, ReplicaCommands commands)
    {
        var stored = new StoredVector(element.Payload.Span);
        VectorShape shape = VectorRecords.RecordedShapeOf(key) ?? stored.Shape;
        double[] values = stored.In(shape).Decode();
        commands.Begin("VADD", key);
        if (shape.InputDimensions != 0)
        {
            values = Projection.Preimage(values, shape.InputDimensions);
            commands.Add("REDUCE"u8).Add(shape.Dimensions);
        }

        commands.Add("FP32"u8).Add(new VectorSpace(VectorType.Float32, values.Length, VectorMetric.Cosine).Encode(values)).Add(element.Name)
            .Add(shape.Quantization == Quantization.None ? "NOQUANT"u8 : shape.Quantization == Quantization.Int8 ? "Q8"u8 : "BIN"u8)
            .Add("M"u8).Add(shape.M).Add("EF"u8).Add(stored.Ef);
        if (element.IsAdded && VectorRecords.TryGetAttributes(key, element.Name, out ReadOnlySpan<byte> json))
        {
            commands.Add("SETATTR"u8).Add(json);
        }
    }
}
