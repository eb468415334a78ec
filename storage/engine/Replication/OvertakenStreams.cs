using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Follows what comparisons have brought ahead of the streams. A record that was both written and removed in that stretch never
/// changes here, so the journal does not tell of it, though a node that has a copy from here may hold it. The entry that removed it names it
/// when it comes; where that never comes, only the partition is known.
/// </summary>
/// <remarks>Except for skipped entries, callers hold the <see cref="ApplyLock"/> exclusively.</remarks>
internal sealed class OvertakenStreams(AppliedTable applied)
{
    private readonly Dictionary<Origin, Stretch> _awaited = [];
    private readonly HashSet<ushort> _unnamed = [];
    private readonly ConcurrentQueue<ReadOnlyMemory<byte>> _skipped = new();

    /// <summary>Is given the entries that came too late to be journaled.</summary>
    public Action<ReplicatedEntry>? Skipped { get; set; }

    /// <summary>Queues such an entry, on any thread.</summary>
    public void AddSkipped(ReadOnlyMemory<byte> entry) => _skipped.Enqueue(entry);

    /// <summary>See <see cref="IStreamTarget.ReportSkipped"/>.</summary>
    public void ReportSkipped()
    {
        while (_skipped.TryDequeue(out ReadOnlyMemory<byte> entry))
        {
            Skipped?.Invoke(ReplicatedEntry.Read(entry.Span));
        }
    }

    /// <summary>Partitions are about to adopt a vector.</summary>
    public void Note(List<ushort> partitions, VersionVector theirs, Origin self)
    {
        foreach ((Origin origin, Stamp stamp) in theirs.Entries.Where(entry => entry.Key != self))
        {
            foreach (ushort partition in partitions.Where(partition => applied.In(partition, origin) < stamp))
            {
                (applied.IsContinuous(partition, origin) ? Await(origin, stamp) : _unnamed).Add(partition);
            }
        }
    }

    /// <summary>The stream of an origin does not bring what was awaited.</summary>
    public void Lose(Origin origin)
    {
        if (_awaited.Remove(origin, out Stretch? stretch))
        {
            _unnamed.UnionWith(stretch.Partitions);
        }
    }

    /// <summary>See <see cref="IKeyCopies.TakeOvertaken"/>.</summary>
    public PartitionSet Take(IReadOnlyList<Origin> writers)
    {
        foreach ((Origin origin, Stretch stretch) in _awaited.ToArray())
        {
            if (applied.StreamedOf(origin) >= stretch.Through)
            {
                _awaited.Remove(origin);
            }
            else if (!writers.Contains(origin))
            {
                Lose(origin);
            }
        }

        PartitionSet unnamed = PartitionSet.Of(_unnamed);
        _unnamed.Clear();
        return unnamed;
    }

    private HashSet<ushort> Await(Origin origin, Stamp through)
    {
        Stretch stretch = _awaited.GetValueOrDefault(origin) ?? (_awaited[origin] = new Stretch());
        stretch.Through = Stamp.Max(stretch.Through, through);
        return stretch.Partitions;
    }

    private sealed class Stretch
    {
        public Stamp Through { get; set; }

        public HashSet<ushort> Partitions { get; } = [];
    }
}
