using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>Decides which keys are rewritten in slices, and how large a slice is.</summary>
/// <param name="records">A fixed limit, for tests.</param>
/// <param name="sentWholeBytes">A fixed limit for <see cref="IsSentInParts"/>, for tests.</param>
internal readonly struct LargeKeyLimits(int? records, int? sentWholeBytes = null)
{
    /// <summary>The memory that a call needs for each record that it writes, besides the record's bytes.</summary>
    public const int RecordCost = 256;

    /// <summary>The records that a sweep or a sliced command changes while it holds a lock. They take a few milliseconds.</summary>
    public const int SliceRecordsMax = 256;

    /// <summary>The bytes of the elements that a sweep removes while it holds a lock.</summary>
    public const int SweptBytesMax = 1024 * 1024;

    private const int SlicesPerLargeKey = 16;
    private const int SlicesInWorkingMemory = 4;
    private const int WholeValueCopies = 4;

    /// <summary>Whether all entries of peers are applied in parts, for tests.</summary>
    public bool SplitsEveryEntry { get; init; }

    /// <summary>The memory that a call needs to write every record of a collection.</summary>
    public static long CostOf(Collection elements) => (elements.Counts.Total * RecordCost) + elements.PayloadBytes;

    /// <summary>The bytes of the elements that are rewritten in one step, instead of a sweep.</summary>
    public static long BytesInOneStep(long workingBytes) => Math.Min(SweptBytesMax, workingBytes / SlicesInWorkingMemory);

    /// <summary>Whether a value that cannot be handled in parts may be loaded instead. Sending or rewriting it takes about four copies.</summary>
    public static bool MayLoadWhole(in RecordState value, long memoryMax) =>
        Math.Max(value.PagedBytes, value.Length) <= Math.Max(Limits.LargeKeyBytes, memoryMax / WholeValueCopies);

    /// <summary>What the reset of a counter needs beyond <see cref="RecordCost"/>, because its row has the key's name.</summary>
    public static int ResetNameCost(ReadOnlySpan<byte> name) => Math.Max(0, name.Length - RecordCost);

    /// <summary>The memory that a call needs to reset every counter of a collection.</summary>
    public static long ResetCostOf(KeyEntry key) => CostOf(key.Elements!) + (key.Elements!.Counts.Total * ResetNameCost(key.Name));

    /// <summary>Whether consecutive journal records share a key name. <see cref="RecordCost"/> covers a short one.</summary>
    public bool SharesName(int nameBytes) => nameBytes > (records is null ? RecordCost : 0) && nameBytes <= Limits.RepeatedNameBytesMax;

    public int SliceBytes(long memoryMax) =>
        (int)Math.Min(((records * RecordCost) ?? Limits.LargeKeyBytes) / SlicesPerLargeKey, Limits.WorkingBytes(memoryMax) / SlicesInWorkingMemory);

    /// <summary>The number of elements from which a trim without a range tombstone runs in slices.</summary>
    public long TrimElements(KeyEntry key, long memoryMax)
    {
        long cost = (2 * key.Elements!.AverageBytes) + RecordCost + (key.Elements.HasCounters ? ResetNameCost(key.Name) : 0);
        return (records + 1) ?? Math.Min(Limits.SlicedTrimElementsMin, 2 + (Limits.WorkingBytes(memoryMax) / cost));
    }

    public bool IsLarge(int valueBytes, long memoryMax) =>
        valueBytes > (records is null ? Math.Min(Limits.WorkingBytes(memoryMax), Limits.LargeValueBytes) : 2 * Limits.ValuePartBytes);

    /// <summary>Whether RENAME moves a value. A shorter one is copied, because a move waits for a running checkpoint.</summary>
    public bool IsMoved(int valueBytes, long memoryMax) => valueBytes > Limits.LargeKeyBytes || IsLarge(valueBytes, memoryMax);

    /// <summary>Whether repair sends a value in parts.</summary>
    public bool IsSentInParts(int valueBytes, long memoryMax) => sentWholeBytes is { } limit ? valueBytes > limit : IsMoved(valueBytes, memoryMax);

    /// <remarks>Peers see the slices one by one, so a cluster keeps larger commands in one entry if it has the memory.</remarks>
    public bool IsLarge(Collection elements, bool isAlone, long memoryMax)
    {
        long hidden = elements.Hidden?.Records ?? 0;
        long count = elements.Counts.Total - hidden;
        long bytes = hidden == 0 ? elements.PayloadBytes : elements.PayloadBytes / elements.Counts.Total * count;
        return records is { } limit
            ? count > limit
            : Math.Max(count * RecordCost, bytes) > Math.Min(Limits.WorkingBytes(memoryMax), isAlone ? Limits.LargeKeyBytes : Limits.LargeKeyBytesInCluster);
    }
}
