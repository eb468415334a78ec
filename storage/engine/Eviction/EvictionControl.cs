using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Switches eviction on and off, and runs evictor and census when they are asked for. They run side by side: a
/// census may take minutes, and writes wait for the evictor.</summary>
internal sealed class EvictionControl : IDisposable
{
    private readonly KeyspaceData _data;
    private readonly CausalContext _context;
    private readonly Evictor _evictor;

    public EvictionControl(
        KeyspaceData data, CausalContext context, CallRunner runner, ColdReader reader, Random random)
    {
        (_data, _context) = (data, context);
        var sampler = new KeySampler(data, reader, random);
        var stored = new LedgerReader(data, reader);
        Usage = new SharedUsage(data, stored, random);
        _evictor = new Evictor(
            data, context, runner, new VictimChoice(sampler, stored, random), Usage, new LedgerTrimmer(data, sampler, stored, random));
        var census = new KeyCensus(data, reader, context.Times);
        JobWorker counting = data.Jobs.AddWorker(JobOptions.LongRunning).Add(() => TakeCensus(census));
        data.Jobs.Eviction.Add(() => StartCensus(counting)).Add(_evictor.StepAsync);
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

    public long Evicted => _evictor.Evicted;

    /// <summary>What counts against the bound; 0 while nothing is counted.</summary>
    public long DataBytes => _data.Ledger is { } ledger
        ? Enumerable.Range(0, Limits.Partitions).Sum(p => _context.Presence.IsHere((ushort)p) ? ledger[(ushort)p].Bytes : 0)
        : 0;

    /// <summary>Partitions change hands, and the census finds more, though nothing is written.</summary>
    public void Review()
    {
        if (_data.Ledger is not null)
        {
            _data.Allowance.Ask();
        }
    }

    /// <summary>Makes the evictor and the census give up.</summary>
    public void Dispose() => _data.Ledger = null;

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
        _data.Allowance.Ask();
    }

    private void StartCensus(JobWorker counting)
    {
        if (_data.Ledger is { IsComplete: false })
        {
            counting.Wake();
        }
    }

    private void TakeCensus(KeyCensus census)
    {
        if (_data.Ledger is { } ledger)
        {
            census.Take(ledger);
            _data.Allowance.Ask();
        }
    }
}
