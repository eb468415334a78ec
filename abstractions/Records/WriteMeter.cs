namespace Marekvs.Abstractions.Records;

/// <summary>Estimates the memory that the writes of a handler take until they commit, and moves the command into slices when that
/// exceeds <see cref="KeyspaceCall.WorkingBytes"/>.</summary>
/// <param name="keyspace">The call.</param>
public struct WriteMeter(KeyspaceCall keyspace)
{
    /// <summary>The element, its index entry, their undo steps and the journal record.</summary>
    private const int BytesPerRecord = 512;

    private const int CopiesPerByte = 4;

    private long _left = keyspace.WorkingBytes;

    /// <summary>Whether the handler must return at once: see <see cref="KeyspaceCall.TryRunInSlices"/>.</summary>
    public bool IsDeferred { get; private set; }

    /// <summary>Counts records that are about to be written or removed.</summary>
    /// <param name="bytes">The size of their names and values.</param>
    /// <param name="records">Their number.</param>
    /// <returns>False if the command <see cref="IsDeferred"/>.</returns>
    public bool TryAdd(long bytes, long records = 1)
    {
        _left -= (CopiesPerByte * bytes) + (BytesPerRecord * records);
        if (_left < 0)
        {
            (_left, IsDeferred) = (long.MaxValue, keyspace.TryRunInSlices());
        }

        return !IsDeferred;
    }
}
