using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>What one call has wanted of other nodes over its runs: keys, surveys, and a fence.</summary>
/// <param name="leases">Raises fences.</param>
/// <param name="resume">Lets the call run again.</param>
/// <param name="time">The clock.</param>
internal sealed class PeerWaits(IKeyLeases leases, Action resume, TimeProvider time)
{
    /// <summary>A script may come upon other keys in each run; after so many fences it gets one around everything.
    /// </summary>
    private const int NarrowFencesMax = 3;

    /// <summary>A key may take longer than the limit to come, and is then brought up to date once more.</summary>
    private const int FetchesLeast = 2;

    private long _since = time.GetTimestamp();
    private volatile Fence? _fence;
    private ushort[] _fenced = [];
    private int _fences;
    private int _fetches;

    public Fence? Fence => _fence;

    /// <summary>Null while it has asked for none.</summary>
    public CallSurveys? Surveys { get; private set; }

    public bool IsFencedIn(ushort partition) => _fenced.AsSpan().BinarySearch(partition) >= 0;

    /// <summary>Whether the call may wait for keys once more. Each wait has its end, but one key may be lost again while
    /// the next is brought.</summary>
    public bool TryFetch() =>
        _fetches++ < FetchesLeast || time.GetElapsedTime(_since).TotalSeconds < Limits.FetchSecondsMax;

    /// <summary>Resumes the parked call when a survey is over. The time that it took does not count against fetching.
    /// </summary>
    public void Survey(KeyQuery query)
    {
        CallSurveys surveys = Surveys ??= new CallSurveys();
        long began = time.GetTimestamp();
        leases.Survey(query, listing =>
        {
            surveys.Add(query, listing);
            _since += time.GetTimestamp() - began;
            resume();
        });
    }

    /// <summary>Raises a fence in place of the last one, and resumes the parked call when it is decided. To keep one
    /// while waiting for another would let two calls wait for each other.</summary>
    public void RaiseFence(FenceKind kind, IEnumerable<ushort> partitions)
    {
        kind = _fence?.Kind > kind ? _fence.Kind : kind;
        LiftFence();
        _fenced = _fences++ < NarrowFencesMax ? [.. _fenced.Union(partitions).Order()] : [.. PartitionSet.All.Members];
        var fence = new Fence(kind, _fenced, Resume);
        _fence = fence;
        leases.RaiseFence(fence);
    }

    public void LiftFence()
    {
        if (_fence is { } fence)
        {
            _fence = null;
            leases.LiftFence(fence);
        }
    }

    private void Resume(Fence decided)
    {
        if (decided == _fence)
        {
            resume();
        }
    }
}
