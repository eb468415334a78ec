using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>One batch of a stream or relay, applied entry by entry or in <see cref="ParallelRuns"/>. It may move to another thread
/// between two steps.</summary>
internal sealed class StreamBatch(BatchServices services, IEntrySource source, Origin origin, JournalRange range, ReadOnlyMemory<byte> entries)
    : IPendingBatch
{
    private readonly CausalContext _context = services.Context;
    private readonly long _receivedBefore = source.ReceivedBytes;
    private EntryApplier? _applier;
    private EntryParts? _parts;
    private ApplyOutcome? _outcome;
    private int _offset;
    private int _prefetched;

    // The entries up to this offset were planned for a run or have ended one, and are applied one by one.
    private int _planned = -1;

    /// <summary>Begins with the entry or part that is applied next.</summary>
    private ReadOnlyMemory<byte> Next => _parts?.Current ?? entries[_offset..];

    public bool TryApplyInline()
    {
        while (_outcome is null)
        {
            if (services.Memory is { PausesStreams: true } || !TryAdvance(mayWait: false))
            {
                return false;
            }
        }

        return true;
    }

    public bool ApplySome()
    {
        if (_applier is { Preload.IsComplete: false })
        {
            ReplicatedEntry entry = ReplicatedEntry.Read(Next.Span);
            _applier.Load(entry, canBeSplit: (_parts?.Items ?? entry.Count) > 1);
            services.Deletes.Run(_applier.Preload);
        }
        else if (_outcome is null)
        {
            // A checkpoint needs that lock.
            if (!services.Lock.IsHeld)
            {
                services.Memory?.PauseStream();
            }

            TryAdvance(mayWait: true);
        }

        return _outcome is not null;
    }

    public ApplyOutcome Complete()
    {
        services.Overtaken.ReportSkipped();
        if (_outcome == ApplyOutcome.Applied)
        {
            source.Publish(services.Cursors, origin.Node, range);
        }

        return _outcome ?? throw new InvalidOperationException("The batch has not been applied.");
    }

    public void Dispose()
    {
        if (_applier is { } applier)
        {
            _applier = null;
            applier.Preload.Release();
            services.Appliers.Return(applier);
        }
    }

    /// <returns>False if the next entry is in parts, or needs a store read or a wait that is not allowed.</returns>
    private bool TryAdvance(bool mayWait)
    {
        if (!services.Lock.TryEnterShared(mayWait))
        {
            return false;
        }

        try
        {
            Stamp latest = _context.LatestAcceptable;
            _outcome = !source.IsNext(origin, range) ? ApplyOutcome.OutOfPlace : range.Closed > latest ? ApplyOutcome.TooEarly : null;
            for (int i = 0; i < services.EntriesPerStep && _outcome is null && _offset < entries.Length; i++)
            {
                if (mayWait && TryApplyRun(latest))
                {
                    break;
                }

                if (!TryApplyNext(latest, mayWait))
                {
                    return false;
                }
            }

            if (_outcome is null && _offset == entries.Length)
            {
                Finish();
            }

            return true;
        }
        finally
        {
            services.Lock.ExitShared();
        }
    }

    private bool TryApplyRun(Stamp latest)
    {
        if (_offset <= _planned || _parts is not null || !services.Runs.AreWanted(source.ReceivedBytes - _receivedBefore - _offset))
        {
            return false;
        }

        (int count, int bytes, int plannedBytes) = services.Runs.Apply(origin, entries[_offset..], latest);
        _planned = _offset + plannedBytes;
        if (count > 0)
        {
            // What was loaded for the first of them must not count for the next entry.
            _applier?.Preload.Release();
            _prefetched = _offset += bytes;
            source.NoteEntries(count);
        }

        return count > 0;
    }

    private bool TryApplyNext(Stamp latest, bool mayWait)
    {
        ReadOnlySpan<byte> rest = entries.Span[_offset..];
        _applier ??= services.Appliers.Rent();
        (_applier.BatchStart, _applier.AppliesParts) = (range.From, _parts is not null);
        if (_offset == _prefetched)
        {
            _prefetched += _applier.LookAhead(rest);
        }

        ReplicatedEntry entry = ReplicatedEntry.Read(_parts is null ? rest : Next.Span);
        if (_applier.TryApply(origin, entry, latest, mayWait, out bool isSkipped) is not { } outcome)
        {
            if (_applier.IsOverBudget)
            {
                _parts?.Shrink();
                _parts ??= _applier.Split(origin.Node, Next[..entry.Length]);
            }

            return false;
        }

        if (isSkipped)
        {
            // Only what it closes is new. Whoever sees that must find the entry queued.
            services.Overtaken.AddSkipped(Next[..entry.Length]);
            _context.Applied.RaiseStream(entry.Origin, entry.Closed);
        }

        _outcome = outcome == ApplyOutcome.Applied ? null : outcome;
        if (_parts?.MoveNext() == true)
        {
            // Each part is a step, so that the stream can pause for a checkpoint.
            return false;
        }

        if (outcome == ApplyOutcome.Applied && !isSkipped)
        {
            source.NoteEntries(1);
        }

        _offset += _parts is null ? entry.Length : ReplicatedEntry.Read(rest).Length;
        _parts = null;
        return true;
    }

    private void Finish()
    {
        if (!_context.Faults.HasFlag(ReplicationFault.SkipClosedStamp))
        {
            _context.Applied.RaiseStream(origin, range.Closed);
        }

        _context.Clock.Observe(range.Closed);
        source.NoteBatch(range);
        _outcome = ApplyOutcome.Applied;
        Dispose();
    }
}

/// <summary>The parts of the engine that all batches share.</summary>
/// <param name="Context">The version vectors.</param>
/// <param name="Lock">Shared for the length of a step.</param>
/// <param name="Cursors">The positions of completed batches.</param>
/// <param name="Overtaken">Is notified of entries that repair had already brought.</param>
/// <param name="Appliers">One for each batch in progress.</param>
/// <param name="Runs">Applies many entries at once.</param>
/// <param name="Deletes">Prepares large deletes.</param>
/// <param name="EntriesPerStep">The number of entries that an exclusive holder of the lock may have to wait for.</param>
internal sealed record BatchServices(
    CausalContext Context, ApplyLock Lock, StreamCursors Cursors, OvertakenStreams Overtaken, Pool<EntryApplier> Appliers, ParallelRuns Runs,
    DeleteSweep Deletes, int EntriesPerStep)
{
    /// <summary>Null where no checkpoint can run while a batch waits.</summary>
    public MemoryWaits? Memory { get; init; }
}

/// <summary>The stream or relay that a batch belongs to.</summary>
internal interface IEntrySource
{
    /// <summary>A running total of the batches' lengths, each added after its batch was created; 0 where only one waits at a time.</summary>
    long ReceivedBytes => 0;

    /// <summary>Whether a batch may be applied now. The <see cref="ApplyLock"/> is shared.</summary>
    bool IsNext(Origin origin, JournalRange range);

    /// <summary>Called after entries that were not skipped.</summary>
    void NoteEntries(int count)
    {
    }

    /// <summary>Called after the last entry of a batch.</summary>
    void NoteBatch(JournalRange range)
    {
    }

    /// <summary>Called on the protocol thread when an applied batch is completed.</summary>
    void Publish(StreamCursors cursors, ushort node, JournalRange range)
    {
    }
}

/// <summary>A peer's stream, from one start to the next.</summary>
internal sealed class IncomingStream(JournalCursor start) : IEntrySource
{
    // The end of the last applied batch. The published cursor follows when that batch is completed.
    private long _position = start.Position;

    /// <summary>Set with the <see cref="ApplyLock"/> held exclusively; unfinished batches stop.</summary>
    public bool IsClosed { get; set; }

    public long ReceivedBytes
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public bool IsNext(Origin origin, JournalRange range) => !IsClosed && start.Journal != Guid.Empty &&
        start.Incarnation == origin.Incarnation && range.From == _position && range.To >= range.From;

    public void NoteBatch(JournalRange range) => _position = range.To;

    public void Publish(StreamCursors cursors, ushort node, JournalRange range)
    {
        if (!IsClosed)
        {
            cursors.Set(node, start with { Position = range.To });
        }
    }
}
