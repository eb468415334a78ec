using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Where the threads that run calls meet <see cref="FenceKeeper"/>: which partitions others have fenced, what
/// was written in each, and the fences that calls want.</summary>
internal sealed class FenceTable(IKeyCopies copies, Action wake)
{
    private readonly int[] _fences = new int[Limits.Partitions];
    private readonly long[] _written = [.. Enumerable.Repeat(copies.End, Limits.Partitions)];
    private readonly ConcurrentQueue<(Fence Fence, bool IsLifted)> _requests = new();

    /// <summary>Whether calls have asked for fences since the last turn.</summary>
    public bool HasRequests => _requests.Any(request => !request.IsLifted);

    public bool IsFenced(ushort partition) => Volatile.Read(ref _fences[partition]) > 0;

    public void NoteWritten(ushort partition, long position) => _written[partition] = position;

    public void Request(Fence fence, bool isLifted)
    {
        _requests.Enqueue((fence, isLifted));
        wake();
    }

    public bool TryTakeRequest(out (Fence Fence, bool IsLifted) request) => _requests.TryDequeue(out request);

    /// <summary>Calls that begin from now on do not write in some partitions.</summary>
    public void Close(ushort[] partitions) =>
        Array.ForEach(partitions, partition => Interlocked.Increment(ref _fences[partition]));

    public void Open(ushort[] partitions) =>
        Array.ForEach(partitions, partition => Interlocked.Decrement(ref _fences[partition]));

    /// <summary>Where the last write in some partitions ends in the journal, once the calls are over that run there.
    /// </summary>
    public long WrittenIn(ushort[] partitions)
    {
        long written = 0;
        foreach (ushort partition in partitions)
        {
            using (copies.Freeze(partition))
            {
                written = Math.Max(written, _written[partition]);
            }
        }

        return written;
    }
}
