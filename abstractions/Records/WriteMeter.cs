namespace Marekvs.Abstractions.Records;

/// <summary>Estimates the memory that the writes of a handler take until they commit, and moves the command into slices when that
/// exceeds <see cref="KeyspaceCall.WorkingBytes"/>.</summary>
/// <param name="keyspace">The call.</param>
public struct WriteMeter(KeyspaceCall keyspace)
{
    /// <summary>The element, its index entry, their undo steps and the journal record.</summary>
    private const int BytesPerRecord = 512;

    private const int CopiesPerByte = 4;

    /// <summary>Finding and counting a long range takes about as long as removing so many records.</summary>
    private const int RecordsPerTombstone = 512;

    private long _left = keyspace.WorkingBytes;
    private long _recordsLeft = long.MaxValue;
    private bool _hasAsked;

    /// <summary>Whether the handler must return at once: see <see cref="KeyspaceCall.TryRunInSlices"/>.</summary>
    public bool IsDeferred { get; private set; }

    /// <summary>A meter for a command that mainly removes. So that other clients hardly wait for it, it also runs in slices beyond
    /// <see cref="Limits.SlicedTrimElementsMin"/> records.</summary>
    /// <param name="keyspace">The call.</param>
    public static WriteMeter ForTrim(KeyspaceCall keyspace) => new(keyspace) { _recordsLeft = Limits.SlicedTrimElementsMin };

    /// <summary>Counts records that are about to be written or removed.</summary>
    /// <param name="bytes">The size of their names and values.</param>
    /// <param name="records">Their number.</param>
    /// <returns>False if the command <see cref="IsDeferred"/>.</returns>
    public bool TryAdd(long bytes, long records = 1)
    {
        _left -= (CopiesPerByte * bytes) + (BytesPerRecord * records);
        _recordsLeft -= records;
        if (_hasAsked)
        {
            keyspace.CheckWrites(long.MaxValue - _left);
        }
        else if (_left < 0 || _recordsLeft < 0)
        {
            (_left, _recordsLeft, _hasAsked, IsDeferred) = (long.MaxValue, long.MaxValue, true, keyspace.TryRunInSlices());
        }

        return !IsDeferred;
    }

    /// <summary>Counts and removes the elements between two names. Those of a range tombstone take no memory.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">A record kind, or the kind of an index, that <see cref="RecordKind.HasRanges"/>.</param>
    /// <param name="from">The first name, inclusive; empty for the beginning.</param>
    /// <param name="to">The last name, exclusive; empty for the end.</param>
    /// <returns>The number of elements removed; 0 if the command <see cref="IsDeferred"/>.</returns>
    public long RemoveRange(Key key, RecordKind kind, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        keyspace.IsSliced || (!IsDeferred && TryAddRange(key.Scan(kind, from), to, keyspace.RangeTombstoneThreshold(key, kind)))
            ? key.RemoveRange(kind, from, to)
            : 0;

    /// <returns>False if the range is empty, or the command is deferred.</returns>
    private bool TryAddRange(ElementCursor walk, ReadOnlySpan<byte> to, long threshold)
    {
        (long count, long bytes) = (0, 0);
        long countMax = threshold < long.MaxValue ? threshold : 1 + Math.Min(_recordsLeft, _left / BytesPerRecord);
        for (; count < countMax && bytes <= _left && walk.MoveNext() && RangeRemoval.IsBefore(walk, to); count++)
        {
            bytes += walk.Element.Length + walk.Value.Payload.Length;
        }

        if (count < threshold)
        {
            return count > 0 && TryAdd(bytes, count);
        }

        _recordsLeft -= RecordsPerTombstone;
        return TryAdd(to.Length);
    }
}
