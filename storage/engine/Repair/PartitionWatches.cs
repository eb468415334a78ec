using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Partitions that are being compared with those of peers. A peer's vector may be adopted when what is here was joined
/// with what the peer had. What others bring meanwhile, and the vector covers, was not: the peer may have seen it
/// deleted, and whoever adopts the vector would never hear of the delete.
/// </summary>
/// <remarks>Changes are noted under the partition's lock shard. A watch begins before the digest is read under that lock, so each
/// change is in the digest or is noted. Its result is final only while applies are paused.</remarks>
internal sealed class PartitionWatches
{
    /// <summary>More is not told apart: the partition is compared again.</summary>
    private const int NotedMax = 1000;

    private readonly Watch[][] _watches = [.. Enumerable.Repeat<Watch[]>([], Limits.Partitions)];

    private Lock Lock { get; } = new();

    /// <summary>Begins to watch.</summary>
    /// <param name="partition">The partition, of which nothing was compared yet.</param>
    /// <param name="theirs">The peer's vector; it stands for this comparison.</param>
    public IPartitionWatch Begin(ushort partition, VersionVector theirs)
    {
        var watch = new Watch(this, partition, theirs);
        lock (Lock)
        {
            _watches[partition] = [.. _watches[partition], watch];
        }

        return watch;
    }

    /// <summary>Whether some peer whose partition is being compared has seen a write.</summary>
    public bool IsWatched(ushort partition, Dot dot)
    {
        foreach (Watch watch in _watches[partition])
        {
            if (watch.Theirs.Covers(dot))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The stream of a peer has changed a record.</summary>
    public void Note(ushort partition, Dot dot, byte[] name, byte[] suffix)
    {
        foreach (Watch watch in _watches[partition])
        {
            if (watch.Theirs.Covers(dot))
            {
                watch.Note(name, suffix);
            }
        }
    }

    /// <summary>The stream of a peer has changed more records than can be named.</summary>
    public void NoteAll(ushort partition, Dot dot)
    {
        foreach (Watch watch in _watches[partition])
        {
            watch.IsFull |= watch.Theirs.Covers(dot);
        }
    }

    /// <summary>A part of a key was joined with what a peer has of it.</summary>
    /// <param name="partition">Its partition.</param>
    /// <param name="chunk">What the peer has.</param>
    /// <param name="theirs">The peer's vector.</param>
    /// <param name="changes">The records that it changes.</param>
    public void Join(ushort partition, in KeyChunk chunk, VersionVector theirs, List<StoredElement> changes)
    {
        foreach (Watch watch in _watches[partition])
        {
            if (ReferenceEquals(watch.Theirs, theirs))
            {
                watch.Forget(chunk);
                continue;
            }

            foreach ((byte[] suffix, RecordState state) in changes)
            {
                if (HasSeen(watch.Theirs, state.ToCell()))
                {
                    watch.Note(chunk.Name.ToArray(), suffix);
                }
            }
        }
    }

    private static bool HasSeen(VersionVector vector, Cell cell) =>
        cell.Dots.Any(dot => dot.State != DotState.Dead && vector.Covers(dot.Dot)) ||
        cell.EditDots.Any(vector.Covers) ||
        cell.Slots.Any(slot => slot.IsPresent && vector.Covers(new Dot(slot.Updated, slot.Origin))) ||
        cell.Deadlines.Any(entry => entry.IsLive && vector.Covers(new Dot(entry.Stamp, entry.Origin)));

    private sealed class Watch(PartitionWatches watches, ushort partition, VersionVector theirs) : IPartitionWatch
    {
        private readonly List<(byte[] Name, byte[] Suffix)> _noted = [];

        public VersionVector Theirs => theirs;

        public bool IsFull { get; set; }

        public bool IsDisturbed => IsFull || _noted.Count > 0;

        public void Note(byte[] name, byte[] suffix)
        {
            IsFull |= _noted.Count == NotedMax;
            if (!IsFull)
            {
                _noted.Add((name, suffix));
            }
        }

        public void Forget(in KeyChunk chunk)
        {
            for (int i = _noted.Count - 1; i >= 0 && !IsFull; i--)
            {
                if (chunk.Name.SequenceEqual(_noted[i].Name) && chunk.Covers(_noted[i].Suffix))
                {
                    _noted.RemoveAt(i);
                }
            }
        }

        public void Dispose()
        {
            lock (watches.Lock)
            {
                watches._watches[partition] = Array.FindAll(watches._watches[partition], other => other != this);
            }
        }
    }
}
