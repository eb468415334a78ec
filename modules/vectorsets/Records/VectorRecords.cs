using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.VectorSets.Records;

/// <summary>The records of a vector set. In each of them the later of two concurrent writes wins.</summary>
internal static class VectorRecords
{
    /// <summary>An element's <see cref="StoredVector"/>, under its name.</summary>
    public static readonly RecordKind Vector = new((byte)'V', "vector")
    {
        IsRanked = true,
        Test = static (_, payload) => new StoredVector(payload).IsValid,
    };

    /// <summary>An element's attributes. They outlive it if they were set concurrently with its removal, and are then not shown.</summary>
    public static readonly RecordKind Attributes = new((byte)'v', "vector attributes") { IsDependent = true };

    /// <summary>The set's <see cref="VectorShape"/>, without a name. Each VADD writes it, so that it survives a concurrent delete with the element.</summary>
    public static readonly RecordKind Shape = new((byte)'y', "vector set shape")
    {
        Test = static (name, payload) => name.IsEmpty && payload.Length == VectorShape.Bytes && VectorShape.Read(payload).IsValid,
    };

    public static bool IsVectorSet(Key key) => key.Type?.Kind == Vector;

    /// <summary>Null unless the key is a vector set with elements.</summary>
    public static VectorShape? ShapeOf(Key key) => !IsVectorSet(key) || key.CountOf(Vector) == 0 ? null
        : key.CountOf(Shape) > 0 ? RecordedShapeOf(key)
        : key.Scan(Vector) is var first && first.MoveNext() ? VectorShape.Read(first.Value.Payload)
        : null;

    /// <summary>The record may be missing if writes of three nodes arrived out of order.</summary>
    public static VectorShape? RecordedShapeOf(Key key) => key.TryGet(Shape, [], out ElementValue shape) ? VectorShape.Read(shape.Payload) : null;

    public static bool TryGetVector(Key key, ReadOnlySpan<byte> name, VectorShape shape, out StoredVector vector)
    {
        bool exists = key.TryGet(Vector, name, out ElementValue value);
        vector = exists ? new StoredVector(value.Payload).In(shape) : default;
        return exists;
    }

    public static bool TryGetAttributes(Key key, ReadOnlySpan<byte> name, out ReadOnlySpan<byte> json)
    {
        ElementValue value = default;
        bool exists = key.CountOf(Attributes) > 0 && key.TryGet(Attributes, name, out value);
        json = value.Payload;
        return exists;
    }

    /// <summary>Empty text removes them.</summary>
    public static void SetAttributes(Key key, ReadOnlySpan<byte> name, ReadOnlySpan<byte> json)
    {
        if (!json.IsEmpty)
        {
            key.Put(Attributes, name, json);
        }
        else if (key.CountOf(Attributes) > 0)
        {
            key.Remove(Attributes, name);
        }
    }
}
