using Marekvs.Modules.RedisReplication.RdbReading;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>Is told by the threads that follow how they fare, and tells the log and whoever asks.</summary>
internal sealed class LinkMonitor(TimeProvider time, ILogger logger)
{
    /// <summary>So much of what is left out is logged one by one.</summary>
    private const int LoggedMax = 100;

    private volatile Stage _stage = new(LinkPhase.Connecting, time.GetTimestamp(), null);
    private volatile string? _trouble;
    private long _upOrDownSince = time.GetTimestamp();
    private long _leftOut;
    private long _logged;
    private bool _hasSeenSentinel;

    public ILogger Logger => logger;

    /// <summary>Is told when the link has come up, and when it has gone down.</summary>
    public Action<bool>? SetLinked { get; init; }

    public IReadOnlyList<MasterLink> Links { get; set; } = [];

    public long LeftOut
    {
        get => Volatile.Read(ref _leftOut);
        set => Volatile.Write(ref _leftOut, value);
    }

    /// <summary>The number of <see cref="RdbSurvey.ModuleAux"/> records in the last files.</summary>
    public long ModuleAux { get; set; }

    public LinkStatus Read()
    {
        Stage stage = _stage;
        return new LinkStatus(
            stage.Phase,
            (long)time.GetElapsedTime(_upOrDownSince).TotalSeconds,
            stage.Progress?.Invoke(time.GetElapsedTime(stage.Since)),
            [
                .. Links.Select(link => new MasterStatus(
                    link.Connection.Address, link.Start.History, Math.Max(0, link.Applied), (long)link.Connection.Silence.TotalSeconds)),
            ],
            LeftOut,
            ModuleAux,
            _trouble);
    }

    /// <param name="phase">What begins.</param>
    /// <param name="progress">Tells how far that is after some time.</param>
    public void Enter(LinkPhase phase, Func<TimeSpan, TransferProgress>? progress = null)
    {
        bool isTurning = phase == LinkPhase.Following || _stage.Phase == LinkPhase.Following;
        if (isTurning)
        {
            (_upOrDownSince, _trouble) = (time.GetTimestamp(), null);
        }

        _stage = new Stage(phase, time.GetTimestamp(), progress);
        if (isTurning)
        {
            SetLinked?.Invoke(phase == LinkPhase.Following);
        }
    }

    /// <summary>Says why nothing goes on, or with null that it does again. The same is logged once.</summary>
    public void Report(string? trouble)
    {
        if (Interlocked.Exchange(ref _trouble, trouble) != trouble && trouble is not null)
        {
            logger.LogWarning("Replication from the master is interrupted: {Trouble}", trouble);
        }
    }

    public void CountLeftOut(string what, long count = 1)
    {
        Interlocked.Add(ref _leftOut, count);
        if (Interlocked.Increment(ref _logged) <= LoggedMax)
        {
            logger.LogWarning("Left out of the master's data ({Count}): {What}", count, what);
        }
    }

    /// <summary>Restarts the counters with what these files hold and this node cannot load.</summary>
    public void CountOmissions(params RdbSurvey[] files)
    {
        (LeftOut, ModuleAux) = (0, 0);
        foreach ((string what, long count) in files.SelectMany(file => file.LeftOut))
        {
            CountLeftOut(what, count);
        }

        foreach ((string what, long count) in files.SelectMany(file => file.ModuleAux))
        {
            ModuleAux += count;
            logger.LogWarning("Skipped ({Count}): {What}", count, what);
        }
    }

    public void WarnOfSentinel()
    {
        if (!Interlocked.Exchange(ref _hasSeenSentinel, true))
        {
            logger.LogWarning(
                "A Redis Sentinel monitors the master. Run SENTINEL REMOVE on every Sentinel before the cut-over, or they will " +
                "keep a Redis writable and send their clients to it");
        }
    }

    public void LogProgress()
    {
        if (Read() is { Transfer: { } transfer } status)
        {
            logger.LogInformation("{Phase} the master's data: {Progress}", status.Phase, transfer);
        }
    }

    private sealed record Stage(LinkPhase Phase, long Since, Func<TimeSpan, TransferProgress>? Progress);
}
