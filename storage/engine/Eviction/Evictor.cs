using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>Deletes keys while the data is beyond its bound, and tells the writes that wait whether there is room. It
/// deletes as DEL does, so journal, peers, watches and tracking need know nothing of eviction.</summary>
internal sealed class Evictor(
    KeyspaceData data, CausalContext context, CallRunner runner, VictimChoice choice, SharedUsage usage, LedgerTrimmer trimmer)
{
    private readonly EvictionPlan _plan =
        new(context.Presence.IsHere, partition => usage.IsInEvictingRegion && context.Cluster.Leads(partition));

    private readonly List<Action<bool>> _waiting = [];
    private readonly List<Victim> _victims = [];
    private readonly CallTicket _ticket = new();
    private readonly RespWriter _reply = new(capacity: 256);
    private readonly NodeSession _session = new() { IsEvictor = true };
    private long _evicted;

    public long Evicted => Volatile.Read(ref _evicted);

    /// <summary>Evicts a batch of keys. It is idle when there is room, or nothing more can go.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public async ValueTask<JobStatus> StepAsync()
    {
        bool hasMore = false;
        try
        {
            usage.ApplyReports();
            trimmer.Trim();

            // Before the survey, so that nobody is refused for what was deleted before it came.
            while (data.Allowance.Waiting.TryDequeue(out Action<bool>? write))
            {
                _waiting.Add(write);
            }

            hasMore = data.Ledger is { } ledger && context.Cluster.IsServing() &&
                await EvictAsync(ledger).ConfigureAwait(false);
            return hasMore ? JobStatus.More : JobStatus.Idle;
        }
        finally
        {
            if (!hasMore)
            {
                Resume(hasRoom: true);
            }
        }
    }

    /// <returns>Whether there may be more to do.</returns>
    private async Task<bool> EvictAsync(KeyLedger ledger)
    {
        GrowthAllowance allowance = data.Allowance;
        (UsageMarks marks, long spent, bool isComplete) = (ledger.Marks, allowance.Spent, ledger.IsComplete);
        _plan.Survey(ledger, marks.Options);
        bool canEvict = _plan.Scope.Candidates > 0;
        if (_plan.Room >= 0)
        {
            allowance.Grant(spent + _plan.Room, reserve: canEvict ? _plan.Margin / 2 : 0);
            Resume(hasRoom: true);
        }
        else if (!canEvict)
        {
            allowance.Revoke();
            Resume(hasRoom: !isComplete && marks.Order != EvictionOrder.None);
        }
        else if (!allowance.IsExhausted)
        {
            allowance.Grant(Math.Min(allowance.Granted, spent + _plan.Margin), reserve: 0);
            Resume(hasRoom: true);
        }

        if (_plan.Excess <= 0 || !canEvict)
        {
            return false;
        }

        // Again, for those that arrived during the trim and the survey, which may have been long.
        usage.ApplyReports();
        choice.Choose(ledger, marks, _plan, _victims);
        if (_victims.Count == 0 && !ledger.IsComplete)
        {
            // The next round starts the census.
            allowance.Ask();
            return false;
        }

        var command = new CommandSpec(
            "EVICT", 1, CommandFlags.Write | CommandFlags.WholeKeyspace, KeySpec.None,
            (in CommandCall call) => Delete((EngineCall)call.Keyspace, ledger, marks));
        _reply.Clear();
        while (runner.Execute(command, default, _session, _reply, _ticket) == ExecuteOutcome.Parked)
        {
            await _ticket.WhenReady().ConfigureAwait(false);
        }

        return _reply.Written is not [(byte)'-', ..];
    }

    private Reply Delete(EngineCall call, KeyLedger ledger, UsageMarks marks)
    {
        if (data.Ledger?.Marks != marks)
        {
            // They were chosen under other settings.
            return Reply.Ok;
        }

        // What was used since, or has lost its deadline, stays.
        _victims.RemoveAll(victim => ledger[victim.Partition].Find(victim.Row.Hash) is var row &&
            (row.IsEmpty || row.Mark != victim.Row.Mark || row.IsVolatile != victim.Row.IsVolatile));
        int evicted = 0;
        List<Victim> deleted = [.. _victims];
        foreach (Victim victim in _victims)
        {
            if (call.Delete(call.OpenStored(victim.Name)))
            {
                call.Notices.Add(KeyspaceEvents.Evicted, "evicted", victim.Name);
                evicted++;
            }
        }

        call.Needs.SkipValues();
        call.AfterCommit(() =>
        {
            Interlocked.Add(ref _evicted, evicted);
            deleted.ForEach(victim => ledger.Remove(victim.Partition, victim.Row.Hash));

            // Where there is far too much, as after the bound was lowered, writes go on with half of what is freed.
            data.Allowance.Extend(deleted.Sum(static victim => victim.Row.Bytes) / 2);
        });
        return Reply.Ok;
    }

    private void Resume(bool hasRoom)
    {
        _waiting.ForEach(write => write(hasRoom));
        _waiting.Clear();
    }
}
