using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Decides which keys and results are large, and how much one step of the work on them does.</summary>
/// <param name="records">A fixed limit, for tests.</param>
/// <param name="sentWholeBytes">A fixed limit for <see cref="IsSentInParts"/>, for tests.</param>
internal readonly struct LargeKeyLimits(int? records, int? sentWholeBytes = null)
{
    /// <summary>The memory that a call needs for each record that it writes, besides the record's bytes.</summary>
    public const int RecordCost = 256;

    /// <summary>The records that a sweep or a build changes while it holds a lock. They take a few milliseconds.</summary>
    public const int BatchRecordsMax = 256;

    /// <summary>The bytes of the elements that a sweep removes while it holds a lock.</summary>
    public const int SweptBytesMax = 1024 * 1024;

    private const int BatchesPerLargeKey = 16;
    private const int BatchesInWorkingMemory = 4;
    private const int WholeValueCopies = 4;

    /// <inheritdoc cref="KeyspaceOptions.WriteLimit"/>
    public long WriteLimit { get; init; }

    /// <summary>Whether all entries of peers are applied in parts, for tests.</summary>
    public bool SplitsEveryEntry { get; init; }

    /// <summary>The memory that a call needs to write every record of a collection.</summary>
    public static long CostOf(Collection elements) => (elements.Counts.Total * RecordCost) + elements.PayloadBytes;

    /// <summary>The bytes of the elements that are rewritten in one step, instead of a sweep.</summary>
    public static long BytesInOneStep(long workingBytes) => Math.Min(SweptBytesMax, workingBytes / BatchesInWorkingMemory);

    /// <summary>Whether a value that cannot be handled in parts may be loaded instead. Sending or rewriting it takes about four copies.</summary>
    public static bool MayLoadWhole(in RecordState value, long memoryMax) =>
        Math.Max(value.PagedBytes, value.Length) <= Math.Max(Limits.LargeKeyBytes, memoryMax / WholeValueCopies);

    /// <summary>What the reset of a counter needs beyond <see cref="RecordCost"/>, because its row has the key's name.</summary>
    public static int ResetNameCost(ReadOnlySpan<byte> name) => Math.Max(0, name.Length - RecordCost);

    /// <summary>The memory that a call needs to reset every counter of a collection.</summary>
    public static long ResetCostOf(KeyEntry key) => CostOf(key.Elements!) + (key.Elements!.Counts.Total * ResetNameCost(key.Name));

    public int BatchBytes(long memoryMax) =>
        (int)Math.Min(((records * RecordCost) ?? Limits.LargeKeyBytes) / BatchesPerLargeKey, Limits.WorkingBytes(memoryMax) / BatchesInWorkingMemory);

    /// <summary>Whether a result of this size is built in the background.</summary>
    public bool IsLarge(long count, long bytes, long memoryMax) => records is { } limit
        ? count > limit || bytes > 2 * Limits.ValuePartBytes
        : Math.Max((double)count * RecordCost, bytes) > Math.Min(Limits.WorkingBytes(memoryMax), Limits.LargeResultBytes);

    /// <summary>The same for a value.</summary>
    public bool IsLarge(int valueBytes, long memoryMax) => IsLarge(count: 0, valueBytes, memoryMax);

    /// <summary>Whether RENAME moves a value. A shorter one is copied, because a move waits for a running checkpoint.</summary>
    public bool IsMoved(int valueBytes, long memoryMax) => valueBytes > Limits.LargeKeyBytes || IsLarge(valueBytes, memoryMax);

    /// <summary>Whether repair sends a value in parts.</summary>
    public bool IsSentInParts(int valueBytes, long memoryMax) => sentWholeBytes is { } limit ? valueBytes > limit : IsMoved(valueBytes, memoryMax);

    /// <summary>Whether RENAME on a standalone node moves a collection if that needs no wait. One that may fit into a bundle is copied,
    /// because a moved collection is never bundled.</summary>
    public bool IsWorthMoving(Collection elements) =>
        records is null && SizeOf(elements) is { Records: > Limits.BundledRecordsMax } or { Bytes: > 2 * Limits.BundleBytesMax };

    /// <summary>Whether it moves a collection even if it has to wait for a checkpoint.</summary>
    public bool IsMoved(Collection elements, long memoryMax)
    {
        (long count, long bytes) = SizeOf(elements);
        return IsLarge(count, bytes, memoryMax) || Math.Max(count * RecordCost, bytes) > Limits.LargeKeyBytes;
    }

    /// <summary>The records and bytes of a copy of a collection.</summary>
    public static (long Records, long Bytes) SizeOf(Collection elements)
    {
        long count = elements.Counts.Total - (elements.Hidden?.Records ?? 0);
        return (count, elements.Hidden is null ? elements.PayloadBytes : elements.AverageBytes * count);
    }
}
