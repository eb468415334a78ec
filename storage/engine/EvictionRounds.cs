using Marekvs.Abstractions;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Eviction;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Switches eviction on and off, and runs evictor and census when they are asked for. They run side by side: a
/// census may take minutes, and writes wait for the evictor.</summary>
internal sealed class EvictionRounds : IDisposable
{
    private readonly KeyspaceData _data;
    private readonly CausalContext _context;
    private readonly Evictor _evictor;
    private readonly BackgroundRounds _evictions;
    private readonly BackgroundRounds _censuses;
    private readonly CancellationTokenSource _ending = new();
    private int _isAsked;

    public EvictionRounds(
        KeyspaceData data, CausalContext context, CallRunner runner, ColdReader reader, Random random, ILogger logger)
    {
        (_data, _context) = (data, context);
        var sampler = new KeySampler(data, reader, random);
        var stored = new LedgerReader(data, reader);
        Usage = new SharedUsage(data, stored, random);
        _evictor = new Evictor(
            data, context, runner, new VictimChoice(sampler, stored, random), Usage, new LedgerTrimmer(data, sampler, stored, random),
            work => Schedule(work));
        var census = new KeyCensus(data, reader, context.Times);
        _evictions = new BackgroundRounds(logger, EvictAsync);
        _censuses = new BackgroundRounds(logger, () => Schedule(() => TakeCensus(census)));
        data.Allowance.Ask = Ask;
    }

    /// <summary>Set by one thread at a time.</summary>
    public EvictionOptions Options
    {
        get;
        set
        {
            if (value != field)
            {
                Follow(field = value);
            }
        }
    } = new();

    public SharedUsage Usage { get; }

    /// <summary>Starts background work; a simulation runs it on its own thread.</summary>
    public Func<Action, Task> Schedule { get; set; } = Task.Run;

    public long Evicted => _evictor.Evicted;

    /// <summary>What counts against the bound; 0 while nothing is counted.</summary>
    public long DataBytes => _data.Ledger is { } ledger
        ? Enumerable.Range(0, Limits.Partitions).Sum(p => _context.Presence.IsHere((ushort)p) ? ledger[(ushort)p].Bytes : 0)
        : 0;

    /// <summary>Ends with the rounds under way, which give up without a ledger.</summary>
    public async Task EndAsync()
    {
        _data.Ledger = null;
        await _evictions.EndAsync().ConfigureAwait(false);
        await _censuses.EndAsync().ConfigureAwait(false);
    }

    /// <summary>From now on the evictor waits for no sliced command.</summary>
    public void Dispose()
    {
        _ending.Cancel();
        _ending.Dispose();
    }

    private void Follow(EvictionOptions options)
    {
        var marks = new UsageMarks(options, _context.Times);
        if (marks.Order == EvictionOrder.None && options.BytesMax == 0)
        {
            _data.Ledger = null;
        }
        else if (_data.Ledger is { } ledger && ledger.Marks.Order == marks.Order)
        {
            ledger.Marks = marks;
        }
        else
        {
            _data.Ledger = new KeyLedger(marks, _data.Allowance, _data.Types);
        }

        _data.Allowance.Revoke();
        Ask();
    }

    private void Ask()
    {
        if (Interlocked.Exchange(ref _isAsked, 1) == 0)
        {
            _ = Schedule(() => _ = AnswerAsync());
        }
    }

    private async Task AnswerAsync()
    {
        while (await _evictions.RunAsync().ConfigureAwait(false) && Volatile.Read(ref _isAsked) == 1)
        {
            // Asked again while that round was under way.
        }
    }

    private Task EvictAsync()
    {
        Interlocked.Exchange(ref _isAsked, 0);
        if (_data.Ledger is { IsComplete: false })
        {
            _ = _censuses.RunAsync();
        }

        return _evictor.RunAsync();
    }

    private void TakeCensus(KeyCensus census)
    {
        if (_data.Ledger is { } ledger)
        {
            census.Take(ledger);
            Ask();
        }
    }
}
