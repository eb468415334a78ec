using System.Globalization;
using System.Text;

namespace Marekvs.Storage.Engine;

/// <summary>The running call has exceeded its <see cref="WriteLimit"/>. It is rolled back and refused.</summary>
internal sealed class WriteLimitException : Exception;

/// <summary>The result of the running command is large. It is rolled back, and runs again in the background.</summary>
internal sealed class LargeResultException : Exception;

/// <summary>Bounds the memory that the writes of a call take until they are committed.</summary>
internal sealed class WriteLimit(KeyspaceData data)
{
    /// <summary>The memory of a written record besides its bytes, which are in the journal entry and in the key.</summary>
    private const int RecordBytes = 128;

    /// <summary>A write of one value, which may first delete a collection, is bounded by the longest value instead.</summary>
    private const int ExemptRecords = 2;

    /// <summary>The limit of the running call, in bytes.</summary>
    public long Max { get; set; } = long.MaxValue;

    /// <summary>Whether the running command is writing a result that it can also build in the background.</summary>
    public bool MayBuild { get; set; }

    /// <summary>What the tombstones of the running call take besides, because the row of each has the key's name.</summary>
    public long RowBytes { get; set; }

    /// <summary>A number of records that certainly exceeds the limit.</summary>
    public long RecordsMax => Max == long.MaxValue ? Max : ExemptRecords + 1 + (Max / RecordBytes);

    public static byte[] ErrorFor(long limit) => Encoding.ASCII.GetBytes(string.Create(
        CultureInfo.InvariantCulture,
        $"ERR the command would write more than {limit} bytes, the limit set by memory.writeLimit; nothing was changed"));

    public void End() => (Max, MayBuild, RowBytes) = (long.MaxValue, false, 0);

    /// <summary>Checks what the call has written so far.</summary>
    /// <exception cref="LargeResultException">See <see cref="CheckResult"/>.</exception>
    /// <exception cref="WriteLimitException">It exceeds the limit.</exception>
    public void Check(long records, long bytes)
    {
        if (records > ExemptRecords)
        {
            CheckResult(records, bytes);
            if (Exceeds(records, bytes))
            {
                throw new WriteLimitException();
            }
        }
    }

    /// <exception cref="LargeResultException">A result of this size has to be built in the background, and can be.</exception>
    public void CheckResult(long records, long bytes)
    {
        if (MayBuild && (data.LargeKeys.IsLarge(records, bytes, data.Memory.BytesMax) || Exceeds(records, bytes)))
        {
            throw new LargeResultException();
        }
    }

    public bool Exceeds(long records, long bytes) => ((double)records * RecordBytes) + (2.0 * bytes) + RowBytes > Max;
}
