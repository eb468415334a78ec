using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Identifies a record of a module's kind.</summary>
internal readonly ref struct RecordAddress(ushort partition, ReadOnlySpan<byte> key, RecordKind kind, ReadOnlySpan<byte> element)
{
    public ushort Partition { get; } = partition;

    /// <summary>The stored name.</summary>
    public ReadOnlySpan<byte> Key { get; } = key;

    public RecordKind Kind { get; } = kind;

    public ReadOnlySpan<byte> Element { get; } = element;

    public static RecordAddress Of(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element) => new(entry.Partition, entry.NameSpan, kind, element);
}
