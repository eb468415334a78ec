using Marekvs.Abstractions;
using Marekvs.Storage.Engine.Checkpoints;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Gives the memory back that a load has left as garbage, once the node has nothing to do: .NET collects only when
/// somebody allocates. Keys at rest lie outside the heap, so what is left of it is small, and the collection takes some
/// ten milliseconds in which nobody asks for anything. After a mass delete it does so within a minute, idle or not, by a
/// <see cref="HeapRelease"/>.
/// </summary>
/// <param name="data">The data.</param>
/// <param name="journal">Tells whether something is written.</param>
/// <param name="rounds">The checkpoints.</param>
/// <param name="process">The garbage collector.</param>
/// <param name="time">The clock.</param>
internal sealed class QuietCollection(KeyspaceData data, JournalLog journal, CheckpointRounds rounds, IProcessMemory process, TimeProvider time)
{
    /// <summary>New keys that have gone to rest from which on it is worth its while: about 10 MB. What the others left
    /// is room for what is woken next.</summary>
    private const long PackCountMin = 20_000;

    /// <summary>The same for large collections, which have to have grown or shrunk by a quarter besides.</summary>
    private const long GrowthBytesMin = 2L * 1024 * 1024;

    /// <summary>What is alive on the heap may take so much: a collection moves all of it.</summary>
    private const long EntryBytesMax = 128L * 1024 * 1024;

    /// <summary>And so many keys: it looks at each.</summary>
    private const long EntriesMax = 150_000;

    /// <summary>Resident data has shrunk when it is this far, and a quarter, below its peak.</summary>
    private const long ShrinkBytesMin = 16L * 1024 * 1024;

    private static readonly TimeSpan QuietFor = TimeSpan.FromMilliseconds(400);

    /// <summary>Memory that has not been needed again for this long is returned even by a busy node.</summary>
    private static readonly TimeSpan ShrunkFor = TimeSpan.FromSeconds(30);

    private readonly CompactionDeferral _deferral = new(time, ShrunkFor);
    private long _packCount;
    private long _entryBytes;
    private long _peakBytes;
    private long _nearPeakAt = time.GetTimestamp();
    private HeapRelease? _release;
    private (long PeakBytes, long ResidentBytes) _atRelease;
    private bool _hasShrunk;
    private long? _collectionAtShrink;
    private bool _hasFreeSpace;
    private long _seen;
    private long _seenAt = time.GetTimestamp();

    /// <summary>Whether there is something to collect.</summary>
    public bool IsDue => _hasShrunk || _release is not null || HasGarbage;

    /// <summary>Shrunken data has its <see cref="HeapRelease"/>, unless packing a load may be what has shrunk it.</summary>
    private bool HasGarbage => IsHeapSmall && (data.PackCount - _packCount >= PackCountMin ||
        (!_hasShrunk && (_hasFreeSpace || Math.Abs(data.EntryBytes - _entryBytes) >= Math.Max(GrowthBytesMin, data.EntryBytes / 4))));

    private long ResidentBytes => data.Shards.Sum(static shard => shard.ResidentBytes);

    private bool IsHeapSmall => data.EntryBytes <= EntryBytesMax && data.Shards.Sum(static shard => shard.Table.Count) <= EntriesMax;

    /// <summary>Collects if there is much, and nobody has done anything for a moment.</summary>
    /// <param name="isBusy">Whether background work is still making garbage.</param>
    public void Look(bool isBusy = false)
    {
        // Covers garbage that nobody reports.
        data.Room.Pace(HeapRoom.AskFrom);

        // What the governor unloads is no delete, and it collects that itself.
        long resident = ResidentBytes;
        _peakBytes = Math.Max(Math.Min(_peakBytes, data.Memory.Ceiling), resident);
        _hasShrunk = _peakBytes - resident >= Math.Max(ShrinkBytesMin, _peakBytes / 4);
        _deferral.Look(isDeleting: _hasShrunk || _release is not null || !data.RangeSweeps.IsEmpty);
        if (_release is null && _hasShrunk && time.GetElapsedTime(_nearPeakAt) >= ShrunkFor)
        {
            // What is deleted from now on may need another release.
            _atRelease = (_peakBytes, resident);
            (_release, _peakBytes, _nearPeakAt) = (new HeapRelease(process), resident, time.GetTimestamp());
        }

        if (_release is { } release)
        {
            Release(release);
            return;
        }

        if (!_hasShrunk)
        {
            (_nearPeakAt, _collectionAtShrink) = (time.GetTimestamp(), null);
        }
        else if (process.LastFullCollection != (_collectionAtShrink ??= process.LastFullCollection))
        {
            // The runtime may free regions by itself meanwhile; see HeapRelease.
            process.CollectYoung(budgetBytes: 0);
        }

        long seen = journal.End + data.Reads;
        if (isBusy || seen != _seen || data.IsAskedByPeer || !rounds.HasCaughtUp)
        {
            (_seen, _seenAt, data.IsAskedByPeer) = (seen, time.GetTimestamp(), false);
        }
        else if (HasGarbage && time.GetElapsedTime(_seenAt) >= QuietFor)
        {
            Compact();
        }
    }

    /// <summary>Restores the runtime's settings, for a process that outlives the node.</summary>
    public void End() => _deferral.End();

    private void Release(HeapRelease release)
    {
        if (release.Step())
        {
            return;
        }

        _release = null;
        if (release.IsFragmented && ResidentBytes <= _atRelease.ResidentBytes - GrowthBytesMin)
        {
            // The delete has gone on meanwhile. Another release may free the regions that seem fragmented now.
            _peakBytes = Math.Max(_peakBytes, _atRelease.PeakBytes);
        }
        else if (release is { IsFragmented: true, FollowsDefragmentation: false } && IsHeapSmall)
        {
            process.Defragment();
            _release = new HeapRelease(process) { FollowsDefragmentation = true };
        }
        else
        {
            _hasFreeSpace = true;
            NativeHeap.Trim();
        }
    }

    private void Compact()
    {
        _deferral.End();
        (_packCount, _entryBytes, _peakBytes, _hasFreeSpace) = (data.PackCount, data.EntryBytes, ResidentBytes, false);
        data.Room.GiveBack();
        NativeHeap.Trim();
    }
}
