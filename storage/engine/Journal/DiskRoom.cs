using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Shares out the last room of the disk: what makes room comes first. The journal grows only while the store could still
/// write all that it holds, and has headroom for deletes and compaction.
/// </summary>
/// <remarks>That reserve is held as ballast, which counts as free space. On a nearly full disk it is released while the node writes.</remarks>
/// <param name="freeBytes">What the disk has left; null where the file system does not tell, and is asked by making a file.</param>
/// <param name="unstoredBytes">What the files of the store lack once the segments that there are have been filled.</param>
/// <param name="segmentBytes">Bytes of a segment of the journal.</param>
/// <param name="ballast">Null if no space is held.</param>
internal sealed class DiskRoom(Func<long?> freeBytes, Func<long> unstoredBytes, long segmentBytes, IBallast? ballast = null)
{
    /// <summary>Left for what a checkpoint writes beside keys: the digests of all partitions are 8 MB.</summary>
    public const long BytesKept = (8 * 1024 * 1024) + BytesToOpen;

    /// <summary>What opening a store takes of the disk, with room to spare.</summary>
    private const long BytesToOpen = 2 * 1024 * 1024;

    /// <summary>So many small segments take the room of a usual one.</summary>
    private const int SmallPerUsual = 8;

    /// <summary>The headroom is one in so many bytes of the store. Deletes take space until compaction has rewritten the files they concern.</summary>
    private const int HeadroomShare = 8;
    private const long HeadroomBytesMax = 2L * 1024 * 1024 * 1024;

    /// <summary>A checkpoint gets this many times its size, since a long one shares the disk with the compactions that it causes.</summary>
    private const int CheckpointMargin = 16;

    private readonly Lock _ballastLock = new();
    private volatile Func<long> _storedBytes = () => 0;
    private volatile Func<long> _compactionBytes = () => 0;
    private long _spareBytes;
    private long _deletes;
    private long _reclaimed;
    private volatile bool _isMissed;
    private bool _isWriting;
    private long _reserve;

    /// <summary>Bytes of a segment where there is no room for a usual one.</summary>
    public long SmallBytes => segmentBytes / SmallPerUsual;

    /// <summary>Calls that have deleted keys or elements since the journal was opened.</summary>
    public long Deletes => Volatile.Read(ref _deletes);

    /// <summary>Whether room was missed, and the store may have some to give.</summary>
    public bool IsReclaimDue => _isMissed && (IsReclaimOwed || HasLessToStore);

    /// <summary>Whether keys were deleted, and the disk has some room but perhaps too little for the store's buffers: opened again,
    /// the store need not write what is deleted by now.</summary>
    public bool HasLessToStore => Deletes > 0 && FreeBytes is { } free && free >= BytesToOpen && free < unstoredBytes() + BytesKept + _spareBytes;

    /// <summary>Whether remote keys may be cached, which reading or deleting them needs. They get the first half of the headroom.</summary>
    public bool HasForCachedKeys => FreeBytes is not { } free || free >= (2 * SmallBytes) + unstoredBytes() + BytesKept + (Headroom / 2);

    /// <summary>The space that is held now.</summary>
    public long BallastBytes => ballast?.Bytes ?? 0;

    private long? FreeBytes
    {
        get
        {
            lock (_ballastLock)
            {
                return freeBytes() + BallastBytes;
            }
        }
    }

    private long Headroom => Math.Min(_storedBytes() / HeadroomShare, HeadroomBytesMax);

    private bool IsReclaimOwed => Deletes != Volatile.Read(ref _reclaimed);

    /// <summary>What the disk of a directory has left, if its file system tells.</summary>
    public static long? FreeBytesOf(string directory)
    {
        try
        {
            return new DriveInfo(directory).AvailableFreeSpace;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>The store is open. On a disk that is nearly full it may hold what was deleted before.</summary>
    /// <param name="spareBytes">What the store wants beside its files in order to work.</param>
    /// <param name="storedBytes">What its files take.</param>
    /// <param name="compactionBytes">What its largest compaction needs.</param>
    public void Begin(long spareBytes, Func<long> storedBytes, Func<long> compactionBytes)
    {
        (_storedBytes, _compactionBytes) = (storedBytes, compactionBytes);
        Volatile.Write(ref _spareBytes, spareBytes);
        Volatile.Write(ref _reclaimed, Has(segmentBytes, spareBytes) ? 0 : -1);
    }

    /// <summary>How large the next segment may be: as usual, or small where the disk is.</summary>
    /// <param name="bytesLeast">What it has to hold; 0 to ask without writing.</param>
    /// <returns>0 when there may be none.</returns>
    public long Grant(long bytesLeast)
    {
        // If a compaction does not fit, no delete frees any space. None is larger than the store, which is cheaper to measure.
        long headroom = Has(Math.Max(segmentBytes, bytesLeast), _storedBytes()) ? 0 : Math.Max(Headroom, _compactionBytes());
        foreach (long bytes in (ReadOnlySpan<long>)[Math.Max(segmentBytes, bytesLeast), Math.Max(SmallBytes, bytesLeast)])
        {
            if (Has(bytes, headroom))
            {
                if (bytesLeast > 0)
                {
                    ReleaseBallastIfShort(bytes);
                }

                return bytes;
            }
        }

        _isMissed = true;
        return 0;
    }

    /// <summary>The space for a checkpoint, a compaction and the deletes before them; 0 if there is little to delete.</summary>
    /// <param name="aheadBytes">The journal entries that the store's files lack.</param>
    /// <remarks>It includes the prepared segment, which clients can still fill on a full disk.</remarks>
    public long MeasureReserve(long aheadBytes) => ballast is null || _storedBytes() + aheadBytes < Limits.BallastDataBytesMin
        ? 0
        : unstoredBytes() + segmentBytes + BytesKept + Math.Max(Headroom, _compactionBytes());

    /// <summary>The node is about to write, at least <paramref name="bytes"/>.</summary>
    public void ReleaseBallastIfShort(long bytes = 0) => ReleaseBallast(WorkBytes(bytes));

    /// <summary>A small checkpoint gets only a part, or light writes would offer all of it to other programs every few seconds.</summary>
    /// <param name="changedBytes">An estimate of what the store's files lack.</param>
    public void ReleaseBallastForCheckpoint(long changedBytes) => ReleaseBallast(Math.Min(WorkBytes(0), BytesKept + (CheckpointMargin * changedBytes)));

    /// <summary>Holds a reserve, or as much of it as is free. If the node has written since the last call, it keeps room for that.</summary>
    public void HoldBallast(long reserve)
    {
        lock (_ballastLock)
        {
            (bool wasWriting, _isWriting, _reserve) = (_isWriting, false, reserve);
            if (ballast is not null && reserve != ballast.Bytes && FreeBytes is { } free)
            {
                ballast.Resize(Math.Min(reserve, Math.Max(ballast.Bytes, free - (wasWriting ? WorkBytes(0) : BytesToOpen))));
            }
        }
    }

    /// <summary>A call has deleted keys; one tells at a time.</summary>
    public void NoteDelete() => Volatile.Write(ref _deletes, _deletes + 1);

    /// <summary>The store has done what it can.</summary>
    /// <param name="deletes"><see cref="Deletes"/> that it had when it began.</param>
    public void NoteReclaimed(long deletes)
    {
        Volatile.Write(ref _reclaimed, deletes);
        _isMissed = false;
    }

    private void ReleaseBallast(long neededBytes)
    {
        lock (_ballastLock)
        {
            _isWriting = true;
            if (ballast is { Bytes: > 0 } && FreeBytes is { } free)
            {
                ballast.Resize(Math.Clamp(free - neededBytes, 0, ballast.Bytes));
            }
        }
    }

    /// <summary>What the node needs beside the ballast while it writes: the reserve, and what <see cref="Has"/> asks for.</summary>
    private long WorkBytes(long bytes) => _reserve + (3 * Math.Max(bytes, segmentBytes));

    /// <summary>The content of a segment is also written to the store, and again by compaction. Earlier segments are released before that.</summary>
    private bool Has(long bytes, long spare) =>
        FreeBytes is not { } free || free >= bytes + Math.Max(2 * bytes, segmentBytes) + unstoredBytes() + BytesKept + spare;
}
