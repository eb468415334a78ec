using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.Search.Values;

/// <summary>The time and memory of one query on one node. A cursor keeps it, and gets the time anew for each read.</summary>
internal sealed class QueryBudget(TimeProvider time, TimeSpan timeout)
{
    private const int StepsPerCheck = 128;
    private const int BytesPerCheck = 1024 * 1024;

    private long _startedAt = time.GetTimestamp();
    private long _bytes;
    private long _grantedBytes = BytesPerCheck;
    private int _steps;

    public CancellationToken Cancellation { get; private set; }

    /// <summary>Zero for no limit.</summary>
    public TimeSpan Timeout { get; set; } = timeout;

    public TimeSpan Elapsed => time.GetElapsedTime(_startedAt);

    /// <summary>The number of results before LIMIT, where that is known.</summary>
    public long? Total { get; set; }

    /// <summary>The highest score of all matches.</summary>
    public double ScoreMax { get; set; }

    public QueryBudget Restart(CancellationToken cancellation)
    {
        (_startedAt, Cancellation) = (time.GetTimestamp(), cancellation);
        return this;
    }

    /// <summary>Counts a small step, and now and then ends a query that is late or cancelled.</summary>
    public void Step()
    {
        if (++_steps % StepsPerCheck == 0)
        {
            Check();
        }
    }

    public void Check()
    {
        Cancellation.ThrowIfCancellationRequested();
        if (Timeout > TimeSpan.Zero && Elapsed > Timeout)
        {
            throw Errors.Timeout;
        }
    }

    /// <summary>Counts memory that the query keeps, or with a negative number gives up.</summary>
    public void Hold(long bytes)
    {
        _bytes += bytes;
        if (_bytes > _grantedBytes)
        {
            // A list that grows is copied into one of twice the size.
            _grantedBytes = _bytes + Math.Max(BytesPerCheck, _bytes / 8);
            if (_bytes > Limits.SearchWorkingBytesMax || !HeapRoom.OfProcess.Has(_bytes))
            {
                throw new QueryException("OOM the query needs too much memory; narrow it, or limit its results");
            }
        }
    }
}
