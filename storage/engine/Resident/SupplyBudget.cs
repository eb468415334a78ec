using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>The total of the <see cref="CallSupplies"/> of all parked calls. Together they get the working memory of one command.</summary>
internal sealed class SupplyBudget(Func<long> memoryMax)
{
    /// <summary>What a call may always load, and what is not counted.</summary>
    public const int FreeBytes = 32 * 1024;

    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    public bool IsSpent => Bytes > Limits.WorkingBytes(memoryMax());

    /// <summary>The supplies of one call have changed in size.</summary>
    public void Count(long from, long to)
    {
        if (Math.Max(to, FreeBytes) - Math.Max(from, FreeBytes) is not 0 and long change)
        {
            Interlocked.Add(ref _bytes, change);
        }
    }
}
