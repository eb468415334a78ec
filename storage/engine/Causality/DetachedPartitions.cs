using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Partitions with an applied vector of their own, because for some time no stream brought them: what the node did not
/// keep then, and what it takes over now. Since a stream brings one again, everything above a floor has come by it, and
/// counts once a comparison has closed the hole below.
/// <code>
/// applied(p, o) = own[p][o]              no stream of o brings p
///               = max(own[p][o], S[o])   one does, all above a floor, and own[p][o] >= floor
///               S[o]: up to where the stream of o was taken in since the start
/// </code>
/// Floors are not kept across restarts: streams begin anew then, and the holes are a little larger.
/// </summary>
/// <param name="streamed">S.</param>
internal sealed class DetachedPartitions(Func<Origin, Stamp> streamed)
{
    private readonly List<Dot>?[] _floors = new List<Dot>?[Limits.Partitions];

    // The one node that a partition was last seen to speak of, plus one; 0 once an origin may have been added.
    private readonly int[] _onlyNodes = new int[Limits.Partitions];
    private PartitionVectors _own = new();

    public int Count => _own.Count;

    public IEnumerable<ushort> All => _own.All.Select(own => own.Partition);

    public bool Contains(ushort partition) => _own.Contains(partition);

    /// <summary>The partitions that have a floor for an origin.</summary>
    public IEnumerable<ushort> SubscribedTo(Origin origin) => All.Where(partition => IndexOf(partition, origin) >= 0);

    /// <summary>The origins listed for a partition.</summary>
    public IEnumerable<Origin> OriginsOf(ushort partition)
    {
        IEnumerable<Origin> listed = _own[partition]!.Entries.Select(entry => entry.Key);
        return _floors[partition] is { } floors ? listed.Concat(floors.Select(floor => floor.Origin)) : listed;
    }

    /// <summary>Whether one of them is of another node. Every use of a copy asks this.</summary>
    public bool HasOthers(ushort partition, ushort self)
    {
        if (_onlyNodes[partition] != self + 1 && OriginsOf(partition).Select(static origin => origin.Node).Except([self]).Any())
        {
            return true;
        }

        _onlyNodes[partition] = self + 1;
        return false;
    }

    public Stamp Of(ushort partition, Origin origin)
    {
        Stamp own = _own[partition]![origin];
        return IsContinuous(partition, origin) ? Stamp.Max(own, streamed(origin)) : own;
    }

    /// <summary>Whether what the stream of an origin brings counts.</summary>
    public bool IsContinuous(ushort partition, Origin origin) =>
        IndexOf(partition, origin) is >= 0 and int at && _own[partition]![origin] >= FloorsOf(partition)[at].Stamp;

    /// <summary>Whether the streams of some nodes count, under whatever origins they write now.</summary>
    public bool Counts(ushort partition, ReadOnlySpan<ushort> nodes)
    {
        foreach (Dot floor in FloorsOf(partition))
        {
            if (nodes.Contains(floor.Origin.Node) && !_own[partition]!.Covers(floor))
            {
                return false;
            }
        }

        foreach (ushort node in nodes)
        {
            if (IndexOf(partition, node) < 0)
            {
                return false;
            }
        }

        return true;
    }

    public void Add(ushort partition, VersionVector own)
    {
        _own.Put(partition, own);
        (_floors[partition], _onlyNodes[partition]) = (null, 0);
    }

    public void Remove(ushort partition)
    {
        _own.Remove(partition);
        _floors[partition] = null;
    }

    public void Raise(ushort partition, Origin origin, Stamp stamp)
    {
        _own.Raise(partition, origin, stamp);
        _onlyNodes[partition] = 0;
    }

    /// <summary>Above a floor, all that an origin writes comes here from now on.</summary>
    public void SetFloor(ushort partition, Origin origin, Stamp floor)
    {
        Keep(partition, origin);
        if (IndexOf(partition, origin) is >= 0 and int at)
        {
            _floors[partition]!.RemoveAt(at);
        }

        (_floors[partition] ??= []).Add(new Dot(floor, origin));
        _onlyNodes[partition] = 0;
    }

    /// <summary>A stream goes on behind a hole.</summary>
    public void RaiseFloors(Origin origin, Stamp floor)
    {
        foreach ((ushort partition, _) in _own.All)
        {
            if (IndexOf(partition, origin) is >= 0 and int at && FloorsOf(partition)[at].Stamp < floor)
            {
                SetFloor(partition, origin, floor);
            }
        }
    }

    /// <summary>A stream begins that brings the partitions of a filter.</summary>
    /// <param name="origin">Whose it is.</param>
    /// <param name="filter">What it brings.</param>
    /// <param name="before">What the node's stream brought until now.</param>
    public void Begin(Origin origin, StreamFilter filter, PartitionSet before)
    {
        // A relay may have advanced the origin beyond the stream's start, without the partitions that get a floor now.
        Stamp relayed = streamed(origin);
        foreach ((ushort partition, _) in _own.All)
        {
            if (!filter.Partitions.Contains(partition))
            {
                Unsubscribe(partition, origin.Node);
                continue;
            }

            bool wasBrought = before.Contains(partition) && IndexOf(partition, origin.Node) >= 0;
            if (!wasBrought)
            {
                Unsubscribe(partition, origin.Node);
                if (filter.Floor != Stamp.Latest)
                {
                    SetFloor(partition, origin, Stamp.Max(filter.Floor, relayed));
                }
            }
            else if (IndexOf(partition, origin) < 0)
            {
                // The node writes under a new origin, and its stream has left nothing of that out.
                SetFloor(partition, origin, relayed);
            }
        }
    }

    /// <summary>This node writes under an origin; all of that is here that is stamped later.</summary>
    public void BeginOwn(Origin origin, Stamp floor)
    {
        foreach ((ushort partition, _) in _own.All)
        {
            SetFloor(partition, origin, floor);
        }
    }

    /// <summary>Writes what counts now: removals that it covers are forgotten, and after a start only it tells of them.</summary>
    /// <param name="writer">Receives the vectors.</param>
    /// <param name="own">Up to where this node's writes are complete.</param>
    public void Write(RecordWriter writer, Dot own)
    {
        var counting = new PartitionVectors();
        foreach ((ushort partition, VersionVector vector) in _own.All)
        {
            counting.Put(partition, vector.Clone());
            foreach (Dot floor in FloorsOf(partition))
            {
                counting.Raise(partition, floor.Origin, Of(partition, floor.Origin));
            }

            // Where only copies are, what this node wrote goes with them.
            if (IsContinuous(partition, own.Origin) && OriginsOf(partition).Any(origin => origin.Node != own.Origin.Node))
            {
                counting.Raise(partition, own.Origin, own.Stamp);
            }
        }

        counting.Write(writer);
    }

    public void Read(ref RecordReader reader, ReadOnlySpan<byte> source)
    {
        _own = PartitionVectors.Read(ref reader, source);
        Array.Clear(_onlyNodes);
    }

    private ReadOnlySpan<Dot> FloorsOf(ushort partition) => CollectionsMarshal.AsSpan(_floors[partition]);

    private int IndexOf(ushort partition, Origin origin)
    {
        ReadOnlySpan<Dot> floors = FloorsOf(partition);
        int at = floors.Length - 1;
        while (at >= 0 && floors[at].Origin != origin)
        {
            at--;
        }

        return at;
    }

    private int IndexOf(ushort partition, ushort node)
    {
        ReadOnlySpan<Dot> floors = FloorsOf(partition);
        int at = floors.Length - 1;
        while (at >= 0 && floors[at].Origin.Node != node)
        {
            at--;
        }

        return at;
    }

    private void Unsubscribe(ushort partition, ushort node)
    {
        while (IndexOf(partition, node) is >= 0 and int at)
        {
            Keep(partition, FloorsOf(partition)[at].Origin);
            _floors[partition]!.RemoveAt(at);
        }
    }

    /// <summary>What counts now goes on counting, whatever becomes of the floor.</summary>
    private void Keep(ushort partition, Origin origin)
    {
        if (Of(partition, origin) is { Value: > 0 } applied)
        {
            _own.Raise(partition, origin, applied);
        }
    }
}
