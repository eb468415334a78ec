using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Divides the start of a long run for a parked call, on a reader thread. The key's lock is held only to count a page that has been read.</summary>
/// <param name="data">The data.</param>
/// <param name="reader">Runs it.</param>
/// <param name="first">The first page of the run.</param>
/// <param name="runs">Those of its kind.</param>
/// <param name="previous">The one that the call has waited for before.</param>
/// <param name="readsDirectly">Whether the call reads the store again in each run. Its divisions then double, so that it runs only a few times.</param>
internal sealed class RunDivision(
    KeyspaceData data, ColdReader reader, ElementPageRequest first, ElementRuns runs, RunDivision? previous, bool readsDirectly) : ICallObstacle
{
    /// <summary>Then other requests get the thread, and the call looks whether it needs more.</summary>
    private const int PagesMax = 16;

    private readonly long _pagesMax = readsDirectly && previous?.Precedes(first) == true ? 2 * previous._pagesMax : PagesMax;
    private readonly CallSupplies _pins = new();

    public byte[]? Refusal => null;

    /// <summary>How many of the call's divisions did not start beyond the one before. That must be limited: a read may keep failing, and
    /// rolling back the call's removals makes runs long again.</summary>
    public int Restarts { get; } = previous is null ? 0 : previous.Restarts + (previous.Precedes(first) ? 0 : 1);

    /// <summary>False once the collection has been replaced, emptied or renamed, if only by the rollback of the call.</summary>
    private bool IsCurrent => !first.Entry.IsDropped && first.Entry.Elements == first.Elements && first.Elements.Generation == first.Generation;

    public void Park(IKeyWaiter call)
    {
        call.Park();
        _pins.Pin(first);
        reader.Ask(TryDivide, () =>
        {
            _pins.Release();
            call.Resume();
        });
    }

    private bool Precedes(ElementPageRequest next) =>
        next.Entry.Name.SequenceEqual(first.Entry.Name) && next.Bound.AsSpan().SequenceCompareTo(first.Bound) > 0;

    private void TryDivide()
    {
        try
        {
            Divide();
        }
        catch (InvariantException)
        {
            // Damaged counts must not end the reader thread. The call meets them itself, and fails.
        }
    }

    private void Divide()
    {
        Shard shard = data.ShardOf(first.Entry.Partition);
        (ElementPageRequest request, ElementPage? page) = (first, null);
        for (int pages = 0; ; pages++)
        {
            lock (shard.Lock)
            {
                if (!IsCurrent)
                {
                    return;
                }

                ElementRun run = runs.Find(request.Bound);
                bool isValid = page is not null && request.TrimVersion == first.Elements.TrimVersion && run.Low == request.Bound;
                if ((first.Elements.ResidentRanges.Find(run.Low, reverse: false) ?? (isValid ? page : null)) is { } known)
                {
                    run = runs.Find(RunCuts.Divide(first.Elements, runs, run, known));
                    shard.MarkDirty(first.Entry);
                }

                if (pages == _pagesMax || !RunCuts.IsLong(runs, run))
                {
                    return;
                }

                request = first with { Bound = run.Low, TrimVersion = first.Elements.TrimVersion, IsReadOnce = true };
            }

            page = reader.Elements.Read(request);
            data.Room.PaceThread();
        }
    }
}
