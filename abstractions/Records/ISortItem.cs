using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Records;

/// <summary>An item of an <see cref="ExternalSort{T}"/>.</summary>
/// <typeparam name="TSelf">The implementing type.</typeparam>
public interface ISortItem<out TSelf>
    where TSelf : ISortItem<TSelf>
{
    /// <summary>About the memory that it takes.</summary>
    long Bytes { get; }

    /// <summary>Decodes what <see cref="Write"/> has written.</summary>
    /// <param name="reader">The encoded item.</param>
    static abstract TSelf Read(ref RecordReader reader);

    /// <summary>Encodes it for a scratch file.</summary>
    /// <param name="writer">Gets the bytes.</param>
    void Write(RecordWriter writer);
}
