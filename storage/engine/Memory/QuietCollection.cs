using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Returns the garbage of a bulk load or a mass delete to the operating system, because .NET collects only when
/// something allocates. That stops all clients, so it waits until the node is idle, but after a mass delete no longer
/// than <see cref="ShrunkFor"/>.
/// </summary>
/// <param name="data">The data.</param>
/// <param name="journal">Shows whether something is written.</param>
/// <param name="rounds">The checkpoints.</param>
/// <param name="time">The clock.</param>
internal sealed class QuietCollection(KeyspaceData data, JournalLog journal, CheckpointRounds rounds, TimeProvider time)
{
    /// <summary>Packing so many keys leaves about 10 MB of garbage.</summary>
    private const long PackCountMin = 20_000;

    /// <summary>Keys leave garbage when those on the heap change by this much and a quarter, or all grow by as much.</summary>
    private const long GrowthBytesMin = 2L * 1024 * 1024;

    /// <summary>A heap with more bytes of keys, or with more keys, takes too long to compact.</summary>
    private const long EntryBytesMax = 128L * 1024 * 1024, EntriesMax = 150_000;

    /// <summary>Resident data has shrunk when it is this far, and a quarter, below its peak.</summary>
    private const long ShrinkBytesMin = 16L * 1024 * 1024;

    private static readonly TimeSpan IdleFor = TimeSpan.FromMilliseconds(400);

    /// <summary>Memory that has not been needed again for this long is returned even by a busy node.</summary>
    private static readonly TimeSpan ShrunkFor = TimeSpan.FromSeconds(30);

    private (long PackCount, long EntryBytes, long ResidentBytes) _atCollection;
    private long _peakBytes;
    private long _nearPeakAt = time.GetTimestamp();
    private bool _hasShrunk;
    private long _activity;
    private long _activeAt = time.GetTimestamp();

    /// <summary>Whether there is something to collect.</summary>
    public bool IsDue => _hasShrunk || (HasGarbage && IsHeapSmall);

    private bool HasGarbage => data.PackCount - _atCollection.PackCount >= PackCountMin ||
        Math.Abs(data.EntryBytes - _atCollection.EntryBytes) >= Math.Max(GrowthBytesMin, data.EntryBytes / 4) ||
        ResidentBytes - _atCollection.ResidentBytes >= Math.Max(GrowthBytesMin, _atCollection.ResidentBytes / 4);

    private long ResidentBytes => data.Shards.Sum(static shard => shard.ResidentBytes);

    private bool IsHeapSmall =>
        data.EntryBytes <= EntryBytesMax && data.Shards.Sum(static shard => shard.Table.Count) <= EntriesMax;

    /// <summary>Called at each tick.</summary>
    /// <param name="isBusy">Whether background work is still making garbage.</param>
    public void Look(bool isBusy = false)
    {
        // Covers garbage that nobody reports.
        data.Room.Pace(HeapRoom.AskFrom);

        // What the governor unloads is no delete, and it collects that itself.
        long resident = ResidentBytes;
        _peakBytes = Math.Max(Math.Min(_peakBytes, data.Memory.Ceiling), resident);
        _hasShrunk = _peakBytes - resident >= Math.Max(ShrinkBytesMin, _peakBytes / 4);
        if (!_hasShrunk)
        {
            _nearPeakAt = time.GetTimestamp();
        }

        long activity = journal.End + data.Reads;
        if (isBusy || activity != _activity || data.IsAskedByPeer || !rounds.HasCaughtUp || !data.RangeSweeps.IsEmpty)
        {
            (_activity, _activeAt, data.IsAskedByPeer) = (activity, time.GetTimestamp(), false);
        }

        if (time.GetElapsedTime(_nearPeakAt) >= ShrunkFor || (time.GetElapsedTime(_activeAt) >= IdleFor && IsDue))
        {
            Collect();
        }
    }

    private void Collect()
    {
        (_atCollection, _peakBytes, _hasShrunk) = ((data.PackCount, data.EntryBytes, ResidentBytes), ResidentBytes, false);
        _nearPeakAt = time.GetTimestamp();
        if (IsHeapSmall)
        {
            data.Room.GiveBack();
        }
        else
        {
            data.Room.CollectInBackground();
        }

        NativeHeap.Trim();
    }
}
