namespace Marekvs.Storage.Engine.Journal;

/// <summary>
/// Shares out the last room of the disk: what makes room comes first. The journal grows only while the store could still
/// write all that it holds. Once keys are deleted it leaves more, until the store has tried to give their space back.
/// </summary>
/// <param name="freeBytes">What the disk has left; null where the file system does not tell, and is asked by making a file.</param>
/// <param name="unstoredBytes">What the files of the store lack once the segments that there are have been filled.</param>
/// <param name="segmentBytes">Bytes of a segment of the journal.</param>
internal sealed class DiskRoom(Func<long?> freeBytes, Func<long> unstoredBytes, long segmentBytes)
{
    /// <summary>Left for what a checkpoint writes beside keys: the digests of all partitions are 8 MB.</summary>
    public const long BytesKept = (8 * 1024 * 1024) + BytesToOpen;

    /// <summary>What opening a store takes of the disk, with room to spare.</summary>
    private const long BytesToOpen = 2 * 1024 * 1024;

    private long _spareBytes;
    private long _deletes;
    private long _reclaimed;
    private bool _isMissed;

    /// <summary>Calls that have deleted keys since the journal was opened.</summary>
    public long Deletes => Volatile.Read(ref _deletes);

    /// <summary>Whether room was missed, and the store may have some to give.</summary>
    public bool IsReclaimDue => Volatile.Read(ref _isMissed) && (IsReclaimOwed || HasLessToStore);

    /// <summary>Whether keys were deleted, and the disk has some room but too little to go on: opened again, the store
    /// need not write, nor keep when it merges files, what is deleted by now.</summary>
    public bool HasLessToStore => Deletes > 0 && freeBytes() >= BytesToOpen && !Has(segmentBytes, _spareBytes);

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
    public void Begin(long spareBytes)
    {
        Volatile.Write(ref _spareBytes, spareBytes);
        Volatile.Write(ref _reclaimed, Has(segmentBytes, spareBytes) ? 0 : -1);
    }

    /// <summary>Whether the journal may take a segment of some bytes.</summary>
    public bool Admits(long bytes)
    {
        bool fits = Has(bytes, IsReclaimOwed ? Volatile.Read(ref _spareBytes) : 0);
        if (!fits)
        {
            Volatile.Write(ref _isMissed, true);
        }

        return fits;
    }

    /// <summary>A call has deleted keys; one tells at a time.</summary>
    public void NoteDelete() => Volatile.Write(ref _deletes, _deletes + 1);

    /// <summary>The store has done what it can.</summary>
    /// <param name="deletes"><see cref="Deletes"/> that it had when it began.</param>
    public void NoteReclaimed(long deletes)
    {
        Volatile.Write(ref _reclaimed, deletes);
        Volatile.Write(ref _isMissed, false);
    }

    /// <summary>What comes into the segment is written to the store as well.</summary>
    private bool Has(long bytes, long spare) =>
        freeBytes() is not { } free || free >= bytes + Math.Max(bytes, segmentBytes) + unstoredBytes() + BytesKept + spare;
}
