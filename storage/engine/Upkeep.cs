using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Checkpoints;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Extensions;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Replication;
using Marekvs.Storage.Engine.Resident;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>The work that a node does by itself, round by round: expiry, checkpoints, and forgetting what waited only
/// for others to know of it.</summary>
internal sealed class Upkeep : IDisposable
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The same while nothing is written and nothing can expire: to wake up is most of what an idle node does.
    /// </summary>
    private static readonly TimeSpan QuietTickInterval = TimeSpan.FromSeconds(1);

    private readonly KeyspaceData _data;
    private readonly CausalContext _context;
    private readonly JournalLog _journal;
    private readonly CheckpointRounds _rounds;
    private readonly UpkeepTasks _tasks;
    private readonly bool _runsInline;
    private readonly BackgroundRounds _upkeep;
    private readonly BackgroundRounds _checkpoints;
    private readonly BackgroundRounds _flushes;
    private readonly QuietCollection _collection;
    private ITimer? _tick;
    private long _tickedEnd;
    private bool _isQuiet;
    private long _restedAt;

    /// <param name="data">The data.</param>
    /// <param name="context">What is applied.</param>
    /// <param name="journal">The journal.</param>
    /// <param name="rounds">The checkpoints.</param>
    /// <param name="tasks">What else is done in a round.</param>
    /// <param name="collection">Gives memory back when there is nothing else to do.</param>
    /// <param name="runsInline">Whether all runs on the thread that asks for it, as in simulations.</param>
    /// <param name="logger">Reports.</param>
    public Upkeep(
        KeyspaceData data, CausalContext context, JournalLog journal, CheckpointRounds rounds, UpkeepTasks tasks,
        QuietCollection collection, bool runsInline, ILogger logger)
    {
        (_data, _context, _journal, _rounds, _tasks, _runsInline) = (data, context, journal, rounds, tasks, runsInline);
        _upkeep = new BackgroundRounds(
            logger,
            Here(journal.RetryPrepare), Here(tasks.Arrivals.RunAgain), Here(Forget), Here(tasks.Tombstones.Sweep),
            Here(tasks.Partitions.Sweep), Here(tasks.Learner.LearnIfDue), Here(LayToRest), Here(ReviewEviction),
            () => runsInline ? ReapAsync() : Task.Run(ReapAsync), Here(tasks.Modules.Tick), Here(tasks.Garbage.Sweep), Here(tasks.Scrub.Work));
        _checkpoints = new BackgroundRounds(logger, rounds.RunDueAsync, Here(rounds.ReclaimIfDue), Here(rounds.HoldReserve));
        _flushes = new BackgroundRounds(logger, tasks.Flushes.SweepAllAsync);
        _collection = collection;
    }

    /// <summary>Whether keys past their deadline are looked for; reading one always removes it.</summary>
    public bool ActiveExpiry { get; set; } = true;

    private bool IsExpiryBehind => ActiveExpiry && _tasks.Reaper.IsBehind;

    /// <summary>From now on checkpoints run at once when a call waits for one.</summary>
    public void Begin() => _data.Checkpoints.Urgent += () => _ = Task.Run(CheckpointIfDueAsync);

    /// <summary>From now on a timer sees to the rounds.</summary>
    public void BeginTicking(TimeProvider time) => _tick = time.CreateTimer(
        static upkeep => ((Upkeep)upkeep!).OnTick(), this, TickInterval, TickInterval);

    /// <summary>One round, and a checkpoint if one is due.</summary>
    public async Task RunAsync()
    {
        await _flushes.RunAsync().ConfigureAwait(false);
        await RunUpkeepAsync().ConfigureAwait(false);
        await CheckpointIfDueAsync().ConfigureAwait(false);
    }

    /// <summary>Ends with the rounds under way.</summary>
    public async Task EndAsync()
    {
        await Task.WhenAll(_flushes.EndAsync(), _tasks.Flushes.EndAsync()).ConfigureAwait(false);
        await _upkeep.EndAsync().ConfigureAwait(false);
        await _checkpoints.EndAsync().ConfigureAwait(false);
    }

    /// <summary>The timer asks for no more rounds.</summary>
    public void Dispose() => _tick?.Dispose();

    /// <summary>Runs a checkpoint if one is due or was asked for.</summary>
    public async Task CheckpointIfDueAsync()
    {
        if (await _checkpoints.RunAsync().ConfigureAwait(false) && _data.Checkpoints.IsPending && !_runsInline)
        {
            // Asked for while this one was under way.
            _ = Task.Run(CheckpointIfDueAsync);
        }
    }

    private async Task RunUpkeepAsync()
    {
        while (await _upkeep.RunAsync().ConfigureAwait(false) && IsExpiryBehind)
        {
            // The next round does not wait for a tick.
        }
    }

    /// <summary>Side by side: a checkpoint under load takes seconds, and what expires meanwhile must go.</summary>
    private void OnTick()
    {
        _collection.Look(isBusy: IsExpiryBehind);
        SetPace();
        _ = _flushes.RunAsync();
        _ = RunUpkeepAsync();
        _ = CheckpointIfDueAsync();
    }

    /// <summary>Slows the timer down once a tick has found nothing new; the next write brings it back.</summary>
    private void SetPace()
    {
        long end = _journal.End;
        if (!Volatile.Read(ref _isQuiet) && end == _tickedEnd && _data.DirtyKeys == 0 && !_collection.IsDue &&
            !_tasks.Partitions.IsBusy && !Array.Exists(_data.Shards, static shard => shard.CanExpire))
        {
            Volatile.Write(ref _isQuiet, true);
            _tick?.Change(QuietTickInterval, QuietTickInterval);
            if (!_journal.TellGrowth(end, Hasten))
            {
                Hasten();
            }
        }
        else if (Volatile.Read(ref _isQuiet) && _collection.IsDue)
        {
            Hasten();
        }

        _tickedEnd = end;
    }

    private void Forget()
    {
        if (_context.Forget())
        {
            _tasks.Memory.PausePeers();
        }
    }

    private void Hasten()
    {
        _tick?.Change(TickInterval, TickInterval);
        Volatile.Write(ref _isQuiet, false);
    }

    private static Func<Task> Here(Action step) => () =>
    {
        step();
        return Task.CompletedTask;
    };

    /// <summary>Partitions change hands, and the census finds more, though nothing is written.</summary>
    private void ReviewEviction()
    {
        if (_data.Ledger is not null)
        {
            _data.Allowance.Ask();
        }
    }

    private void LayToRest()
    {
        long now = _context.Times.Read().Now / 1000;
        if (now != _restedAt)
        {
            _restedAt = now;
            _data.Packing.PackIdle(now);
            _data.Memory.Rebalance();
            _tasks.Cache.Look();
        }
    }

    private Task ReapAsync() => ActiveExpiry ? _tasks.Reaper.ReapDueAsync() : Task.CompletedTask;
}

/// <summary>What is done in every round.</summary>
/// <param name="Flushes">Finishes the flushes of peers.</param>
/// <param name="Arrivals">Lets calls look again that wait for what other nodes wrote.</param>
/// <param name="Tombstones">Forgets what records hold that no reader sees.</param>
/// <param name="Garbage">Drops records that nobody can reach.</param>
/// <param name="Partitions">Removes partitions that were given up.</param>
/// <param name="Learner">Learns which keys the store has.</param>
/// <param name="Reaper">Removes what has expired.</param>
/// <param name="Scrub">Checks digests.</param>
/// <param name="Cache">Empties the cache of the store.</param>
/// <param name="Modules">Delivers changes to modules, and reviews their memory.</param>
/// <param name="Memory">Pauses replication for a checkpoint.</param>
internal sealed record UpkeepTasks(
    FlushSweeper Flushes, ArrivalWaits Arrivals, TombstoneSweeper Tombstones, GarbageSweeper Garbage, PartitionSweeper Partitions,
    StoredKeyLearner Learner, Reaper Reaper, DigestScrub Scrub, StoreCache Cache, ModuleRuntime Modules, MemoryWaits Memory);
