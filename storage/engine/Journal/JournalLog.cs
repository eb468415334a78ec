using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The heart: durability, replication log, resume point and change feed in one. An append is a copy into mapped
/// memory, which the page cache keeps when the process is killed; a sync makes it safe against power loss.
/// A position is a byte offset into the endless concatenation of segments.
/// <para>
/// A sync that the disk refused is final, whoever asked for it: the system tells of lost pages once, and would confirm
/// the next sync without them. The journal takes nothing more then, and can be read. Opening it again writes anew what
/// was not confirmed.
/// </para>
/// <para>
/// On a full disk the last room is kept for what makes room: the end of the last segment for calls that only delete,
/// and of the disk what <see cref="DiskRoom"/> says.
/// </para>
/// </summary>
internal sealed class JournalLog : IDisposable
{
    /// <summary>The result of an append that would have had to wait.</summary>
    public const long WouldWait = -2;

    private const int PatienceMilliseconds = 1;

    /// <summary>What was appended last has not left memory since its checksum was made: a reader who keeps up need not
    /// compare it.</summary>
    private const long FreshBytes = 8 * 1024 * 1024;

    /// <summary>The part of a segment that is left to deletes when no other is ready.</summary>
    private const int PartForDeletes = 8;

    /// <summary>Whenever the end passes a multiple of this, the preparing thread makes twice as much present behind it.</summary>
    private const long PreparedStepBytes = 2 * MappedFile.PresentStepBytes;

    private readonly string _directory;
    private readonly int _segmentBytes;
    private readonly ILogger _logger;
    private readonly FileSync _syncFile;
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _appendLock = new();
    private readonly Lock _syncLock = new();
    private readonly Lock _fileLock = new();
    private readonly GrowthSignal _growth = new();
    private readonly Queue<JournalSegment> _released = [];
    private readonly AutoResetEvent _prepareNext = new(initialState: false);
    private readonly Thread? _preparer;
    private readonly Ballast? _ballast;

    // Replaced under the append lock, and read without it.
    private volatile JournalSegment[] _segments;
    private JournalSegment _current;
    private JournalSegment? _next;
    private long _first;
    private long _end;
    private long _ownEnd;
    private long _ownBytes;
    private long _synced;
    private ulong _sequence;
    private bool _refused;
    private bool _isTight;
    private volatile IOException? _fault;

    // Whether segments were named since their directory was synced.
    private int _hasNewNames = 1;
    private volatile bool _closing;

    private JournalLog(
        string directory,
        int segmentBytes,
        ILogger logger,
        FileSync? syncFile,
        bool preparesAhead,
        bool holdsReserve,
        List<JournalSegment> segments,
        long end,
        ulong sequence)
    {
        _directory = directory;
        _segmentBytes = segmentBytes;
        _logger = logger;
        _syncFile = syncFile ?? DiskSync.SyncFile;
        _segments = [.. segments];
        _first = segments[0].First;
        _current = segments[^1];
        _end = _ownEnd = end;
        Stored = end;
        _ballast = holdsReserve ? Ballast.TryCreate(directory) : null;
        Room = new DiskRoom(() => DiskRoom.FreeBytesOf(directory), () => _current.End - Stored, segmentBytes, _ballast);
        _synced = Math.Min(end, segments.Max(segment => segment.Synced));
        _sequence = sequence;
        if (preparesAhead)
        {
            _preparer = new Thread(() => OutOfMemoryGuard.Run(PrepareSegments)) { IsBackground = true, Name = "journal-prepare" };
            _preparer.Start();
            _prepareNext.Set();
        }
    }

    /// <summary>Which history this is.</summary>
    public Guid Identity => _current.Identity;

    /// <summary>Position after the last entry.</summary>
    public long End => Volatile.Read(ref _end);

    /// <summary>The sequence number of the last entry.</summary>
    public ulong Sequence => Volatile.Read(ref _sequence);

    /// <summary>The number of the node whose journal it is.</summary>
    public ushort Node { get; set; }

    /// <summary>A position behind which lies nothing that this node wrote.</summary>
    public long OwnEnd => Volatile.Read(ref _ownEnd);

    /// <summary>The size of the entries that this node has written since the journal was opened.</summary>
    public long OwnBytes => Volatile.Read(ref _ownBytes);

    /// <summary>Position up to which the journal is on disk.</summary>
    public long Synced => Volatile.Read(ref _synced);

    /// <summary>Position of the oldest byte kept.</summary>
    public long First => Volatile.Read(ref _first);

    public int SegmentCount => _segments.Length;

    /// <summary>Entries appended since the journal was opened.</summary>
    public long Appended { get; private set; }

    /// <summary>Whether the last append found room; a refused one asks for space and this turns true again when it is
    /// there.</summary>
    public bool IsWritable => !Volatile.Read(ref _refused) && _fault is null;

    /// <summary>Whether there was no room for a usual segment when one was to be made ready.</summary>
    public bool IsTight => Volatile.Read(ref _isTight);

    /// <summary>Says whether it may grow.</summary>
    public DiskRoom Room { get; }

    /// <summary>Up to where the store has everything on disk.</summary>
    public long Stored { get; set; }

    /// <summary>Whether the disk refused a sync: the journal takes nothing more until it is opened again.</summary>
    public bool HasFailed => _fault is not null;

    /// <summary>Whether a cached remote key needs the disk's reserve, and may use it.</summary>
    public bool LendsReserveToCache => IsTight && Room.HasForCachedKeys;

    /// <summary>Why the journal takes no more when <see cref="IsWritable"/> is false.</summary>
    public ReadOnlySpan<byte> Refusal => HasFailed ? RespErrors.SyncFailed : RespErrors.DiskFull;

    /// <summary>Completes when <see cref="HasFailed"/> turns true.</summary>
    public Task WhenFailed => _failed.Task;

    /// <summary>Opens a directory, creating a new history when it holds none.</summary>
    /// <param name="directory">Belongs to the journal alone.</param>
    /// <param name="segmentBytes">Bytes of a new segment.</param>
    /// <param name="identity">The identity of a new history.</param>
    /// <param name="repair">Cut at the first damaged entry even when it was synced; what follows is kept aside.</param>
    /// <param name="logger">Reports what was cut.</param>
    /// <param name="syncFile">Syncs a file; <see cref="DiskSync"/> when not given.</param>
    /// <param name="preparesAhead">Whether a thread makes segments before they are needed. Without it each is made when the
    /// last is full, so that a simulation can be repeated.</param>
    /// <param name="holdsReserve">See <see cref="KeyspaceOptions.HoldsDiskReserve"/>.</param>
    /// <exception cref="JournalException">Damage, with what to do.</exception>
    /// <exception cref="IOException">The disk takes nothing.</exception>
    public static JournalLog Open(
        string directory,
        int segmentBytes,
        Guid identity,
        bool repair,
        ILogger logger,
        FileSync? syncFile = null,
        bool preparesAhead = true,
        bool holdsReserve = false)
    {
        Directory.CreateDirectory(directory);
        CopyOnWrite.Avoid(directory, logger);
        File.Delete(Path.Combine(directory, JournalSegment.PreparedName));
        List<JournalSegment> segments = JournalRecovery.OpenSegments(directory, repair, logger);
        if (segments.Count == 0)
        {
            var first = JournalSegment.Create(directory, identity, 0, 1, segmentBytes);
            return new JournalLog(
                directory, segmentBytes, logger, syncFile, preparesAhead, holdsReserve, [first], JournalSegment.HeaderBytes, 0);
        }

        try
        {
            (long end, ulong sequence) = JournalRecovery.FindEnd(segments, repair, logger);
            var journal = new JournalLog(
                directory, segmentBytes, logger, syncFile, preparesAhead, holdsReserve, segments, end, sequence);
            try
            {
                journal.WriteAnew();
                return journal;
            }
            catch
            {
                journal.Dispose();
                throw;
            }
        }
        catch
        {
            segments.ForEach(segment => segment.Dispose());
            throw;
        }
    }

    /// <summary>Appends one entry.</summary>
    /// <param name="body">Its records.</param>
    /// <param name="records">How many they are.</param>
    /// <param name="stamp">The newest stamp in it.</param>
    /// <param name="closed">Every write of the origin up to here is in it or before it.</param>
    /// <param name="origin">Who wrote.</param>
    /// <param name="usesReserve">Whether it may use the disk's reserve: it frees space, or <see cref="LendsReserveToCache"/>.</param>
    /// <param name="mayWait">False for a thread that must not wait for the disk, or for another appender that does.</param>
    /// <returns>The position after it; -1 when there is no room, or <see cref="WouldWait"/>: nothing was written.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public long TryAppend(
        ReadOnlySpan<byte> body, int records, Stamp stamp, Stamp closed, Origin origin, bool usesReserve = false, bool mayWait = true)
    {
        long length = JournalEntry.HeaderBytes + (long)body.Length;
        if (length > Limits.EntryBytesMax)
        {
            return -1;
        }

        if (!_appendLock.TryEnter(mayWait ? Timeout.Infinite : PatienceMilliseconds))
        {
            return WouldWait;
        }

        long padded = JournalEntry.Padded(length);
        long end;
        try
        {
            if (_fault is not null)
            {
                return -1;
            }

            long left = _current.End - _end - padded;
            bool fits = left >= 0 && (usesReserve || !IsTight || left >= _current.Length / PartForDeletes);
            if (!mayWait && !(fits && IsInMemory(padded)))
            {
                return WouldWait;
            }

            if (!fits && Roll(padded, usesReserve) is { } reason)
            {
                if (!_refused)
                {
                    _logger.LogError(
                        "Journal: writes are refused until a segment can be added in {Directory}: {Reason}", _directory, reason);
                }

                Volatile.Write(ref _refused, true);
                _prepareNext.Set();
                return -1;
            }

            if (usesReserve)
            {
                Room.NoteDelete();
            }

            Span<byte> entry = _current.Room(_end - _current.First, (int)length);

            body.CopyTo(entry[JournalEntry.HeaderBytes..]);
            JournalEntry.Seal(entry, _end, ++_sequence, stamp, closed, origin, records);
            end = _end + padded;
            if (origin.Node == Node)
            {
                Volatile.Write(ref _ownEnd, end);
                Volatile.Write(ref _ownBytes, _ownBytes + padded);
            }

            Volatile.Write(ref _end, end);
            Appended++;
        }
        finally
        {
            _appendLock.Exit();
        }

        if (end % PreparedStepBytes < padded)
        {
            _prepareNext.Set();
        }

        _growth.Raise();
        return end;
    }

    /// <summary>Whether no appender is waiting for the disk, and some bytes could be appended without doing so.</summary>
    public bool CanAppendAtOnce(int bytes)
    {
        if (!_appendLock.TryEnter(PatienceMilliseconds))
        {
            return false;
        }

        bool canAppend = bytes == 0 || IsInMemory(JournalEntry.Padded(JournalEntry.HeaderBytes + (long)bytes));
        _appendLock.Exit();
        return canAppend;
    }

    /// <summary>Tells whoever asks, once, that entries lie behind a position; returns false when they do already.</summary>
    public bool TellGrowth(long position, Action tell)
    {
        _growth.Add(tell);
        bool hasGrown = End > position;
        if (hasGrown)
        {
            _growth.Remove(tell);
        }

        return !hasGrown;
    }

    /// <summary>Reads entries from a position on.</summary>
    /// <param name="from">A position an entry begins at, or the end.</param>
    /// <param name="apply">Receives each entry with the position after it.</param>
    public void Read(long from, EntryVisitor apply)
    {
        foreach (JournalSegment segment in _segments)
        {
            if (segment.End <= from)
            {
                continue;
            }

            long at = Math.Max(from, segment.First + JournalSegment.HeaderBytes);
            while (at < End && segment.TryGetEntry(at, out ReadOnlySpan<byte> entry))
            {
                at += JournalEntry.Padded(entry.Length);
                apply(entry, at);
            }
        }
    }

    /// <summary>Reads entries from a position on while the journal is in use.</summary>
    /// <param name="from">A position an entry begins at, or the end.</param>
    /// <param name="bytesMax">Bytes of entries to read; one that is longer is read alone. Positions do not tell them: they
    /// leap from segment to segment.</param>
    /// <param name="take">Receives each entry; false leaves it for later.</param>
    /// <param name="to">Where to stop at the latest.</param>
    /// <returns>The position after the last entry taken; -1 when the position is no longer kept.</returns>
    public long ReadWhile(long from, long bytesMax, EntryTaker take, long to = long.MaxValue)
    {
        // Files are not deleted meanwhile.
        lock (_fileLock)
        {
            long end = Math.Min(End, to);
            JournalSegment[] segments = _segments;
            if (from < segments[0].First)
            {
                return -1;
            }

            long reached = from;
            long read = 0;
            foreach (JournalSegment segment in segments)
            {
                if (segment.End <= from)
                {
                    continue;
                }

                long at = Math.Max(from, segment.First + JournalSegment.HeaderBytes);
                while (at < end && segment.TryGetEntry(
                    at, out ReadOnlySpan<byte> entry, isChecked: HasFailed || end - at > FreshBytes))
                {
                    if ((read > 0 && read + entry.Length > bytesMax) || !take(entry))
                    {
                        return reached;
                    }

                    read += entry.Length;
                    reached = at += JournalEntry.Padded(entry.Length);
                }
            }

            return reached;
        }
    }

    /// <summary>Loads a range into the page cache on the thread pool.</summary>
    public Task PrefetchAsync(long from, long to)
    {
        SegmentFile[] files = Array.FindAll(ListFiles(), file => file.First < to && file.End > from);
        return Task.Run(() => Array.ForEach(files, file => PageCache.Load(file.Path, Math.Max(0, from - file.First), to - file.First)));
    }

    /// <summary>The segments that are kept now.</summary>
    public SegmentFile[] ListFiles()
    {
        lock (_fileLock)
        {
            return Array.ConvertAll(_segments, static segment => new SegmentFile(segment.Path, segment.First, segment.End, segment.FirstSequence));
        }
    }

    /// <summary>Makes everything appended so far safe against power loss.</summary>
    /// <returns>The position that is safe now.</returns>
    /// <exception cref="IOException">The disk refused, now or before.</exception>
    public long Sync()
    {
        lock (_syncLock)
        {
            if (_fault is { } fault)
            {
                throw new IOException("The journal is not synced any more, for the disk refused it before.", fault);
            }

            long target = End;
            if (target == Synced)
            {
                return target;
            }

            JournalSegment[] segments = [.. _segments.TakeWhile(segment => segment.First < target)];
            try
            {
                WriteOut(segments, Synced, target);
            }
            catch (IOException e)
            {
                Fail(e);
                throw;
            }

            Volatile.Write(ref _synced, target);
            segments[^1].Synced = target;
            foreach (JournalSegment segment in segments.AsSpan(..^1))
            {
                // Not before: a start would miss the next file when a power loss had taken its name.
                segment.IsContinued = true;
            }

            return target;
        }
    }

    /// <summary>Deletes segments that lie wholly before a position.</summary>
    public void Release(long before)
    {
        lock (_syncLock)
        {
            List<JournalSegment> old;
            lock (_appendLock)
            {
                old = _segments.TakeWhile(segment => segment.End <= before && segment != _current).ToList();
                _segments = _segments[old.Count..];
                Volatile.Write(ref _first, _segments[0].First);
            }

            lock (_fileLock)
            {
                // Readers that still saw these segments have ended. Later ones need not wait for the disk to delete them.
                old.ForEach(_released.Enqueue);
            }

            while (_released.TryPeek(out JournalSegment? oldest))
            {
                if (!TryDelete(oldest))
                {
                    // The next release retries. Deleting later ones would leave a gap, which stops a start.
                    return;
                }

                _released.Dequeue();

                // One after the other: had a power loss brought back an older one alone, the next would be missing.
                SyncNames();
            }
        }
    }

    public void Dispose()
    {
        _closing = true;
        _prepareNext.Set();
        _preparer?.Join();
        try
        {
            Sync();
        }
        catch (IOException)
        {
            // It was told when it happened.
        }

        lock (_appendLock)
        {
            if (_next is not null)
            {
                TryDelete(_next);
            }

            foreach (JournalSegment segment in _released.Concat(_segments))
            {
                segment.Dispose();
            }
        }

        _prepareNext.Dispose();
        _ballast?.Dispose();
    }

    /// <summary>Has everything written again that was appended before the journal was opened and never confirmed: the
    /// disk may have refused it, while memory still shows it.</summary>
    private void WriteAnew()
    {
        foreach (JournalSegment segment in _segments.Where(segment => segment.End > Synced))
        {
            segment.Touch(0, JournalSegment.HeaderBytes);
            segment.Touch(Math.Max(0, Synced - segment.First), End - segment.First);
        }

        Sync();
    }

    private void WriteOut(JournalSegment[] segments, long from, long to)
    {
        foreach (JournalSegment segment in segments)
        {
            if (segment.End > from)
            {
                segment.Flush(from - segment.First, to - segment.First, _syncFile);
            }
        }

        if (Interlocked.Exchange(ref _hasNewNames, 0) != 0)
        {
            DiskSync.SyncDirectory(_directory);
        }
    }

    /// <summary>Closes a segment and deletes its file, which fails on Windows while another program has it open.</summary>
    private bool TryDelete(JournalSegment segment)
    {
        try
        {
            segment.Delete();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _logger.LogWarning("Journal: cannot delete {Path}: {Reason}", segment.Path, e.Message);
            return false;
        }
    }

    private void SyncNames()
    {
        try
        {
            DiskSync.SyncDirectory(_directory);
        }
        catch (IOException e)
        {
            Fail(e);
            throw;
        }
    }

    private void Fail(IOException cause)
    {
        _fault = cause;
        _logger.LogCritical(
            cause,
            "The journal could not be synced: what was written since position {Synced} may be lost. No more writes are " +
            "accepted until the disk recovers.",
            Synced);
        _failed.TrySetResult();
    }

    /// <summary>Whether an entry goes into pages that are present, so that no file is touched. The append lock is held.</summary>
    private bool IsInMemory(long padded) => _preparer is null || _end + padded <= _current.PresentEnd;

    /// <summary>Goes on in the next segment; makes one at once when none is ready or the entry is larger than one.
    /// </summary>
    /// <returns>Null, or the reason why it failed.</returns>
    private string? Roll(long padded, bool usesReserve)
    {
        long least = JournalSegment.HeaderBytes + padded;
        JournalSegment? next = _next;
        _next = null;
        if (next is not null && next.Length < least)
        {
            TryDelete(next);
            next = null;
        }

        long wanted = next?.Length ?? (usesReserve ? Math.Max(IsTight ? Room.SmallBytes : _segmentBytes, least) : Room.Grant(least));
        if (wanted == 0)
        {
            return "no room is left on the disk";
        }

        try
        {
            if (next is null)
            {
                Room.ReleaseBallastIfShort(wanted);
                next = JournalSegment.Create(_directory, Identity, _current.End, _sequence + 1, wanted);
            }
            else
            {
                next.Adopt(Identity, _current.End, _sequence + 1);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            next?.Dispose();
            return e.Message;
        }

        _segments = [.. _segments, next];
        Volatile.Write(ref _hasNewNames, 1);
        _current = next;
        Volatile.Write(ref _end, next.First + JournalSegment.HeaderBytes);
        Volatile.Write(ref _refused, _refused && usesReserve);
        _prepareNext.Set();
        return null;
    }

    /// <summary>Keeps pages and one segment ready ahead of the writer, so that neither is made under the append lock.</summary>
    private void PrepareSegments()
    {
        while (true)
        {
            _prepareNext.WaitOne();
            if (_closing)
            {
                return;
            }

            PreparePages();
            PrepareSegment();
        }
    }

    private void PreparePages()
    {
        JournalSegment segment;
        long offset;
        lock (_appendLock)
        {
            (segment, offset) = (_current, _end - _current.First);
        }

        // The pages of an idle node are left alone.
        if (offset >= PreparedStepBytes)
        {
            segment.Populate(offset, 2 * PreparedStepBytes);
        }
    }

    private void PrepareSegment()
    {
        lock (_appendLock)
        {
            if (_next is not null)
            {
                return;
            }
        }

        long granted = Room.Grant(bytesLeast: 0);
        if (granted < _segmentBytes)
        {
            // A small one is made when it is needed.
            Volatile.Write(ref _isTight, true);
            if (granted > 0)
            {
                Volatile.Write(ref _refused, false);
            }

            return;
        }

        JournalSegment made;
        try
        {
            Room.ReleaseBallastIfShort();
            made = JournalSegment.Prepare(_directory, JournalSegment.PreparedName, _segmentBytes);
        }
        catch (IOException e)
        {
            _logger.LogWarning("Journal: cannot prepare the next segment: {Reason}", e.Message);
            Volatile.Write(ref _isTight, true);
            return;
        }

        lock (_appendLock)
        {
            _next = made;
            Volatile.Write(ref _isTight, false);
            Volatile.Write(ref _refused, false);
        }
    }

    /// <summary>Asks for space again after a refusal; called by the keyspace's tick.</summary>
    public void RetryPrepare()
    {
        if (_preparer is null && Volatile.Read(ref _refused))
        {
            PrepareSegment();
        }
        else if (Volatile.Read(ref _refused) || _next is null)
        {
            _prepareNext.Set();
        }
    }
}

/// <summary>Receives one entry.</summary>
/// <param name="entry">Its bytes.</param>
/// <returns>Whether it was taken.</returns>
internal delegate bool EntryTaker(ReadOnlySpan<byte> entry);

/// <summary>Receives one entry.</summary>
/// <param name="entry">Its bytes.</param>
/// <param name="end">The position after it.</param>
internal delegate void EntryVisitor(ReadOnlySpan<byte> entry, long end);
