using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Search.Values;

/// <summary>The time, memory and scratch files of one query on one node. A cursor keeps it, and gets the time anew for each read.</summary>
internal sealed class QueryBudget(TimeProvider time, IScratchSpace scratch, TimeSpan timeout) : IDisposable
{
    private const int StepsPerCheck = 128;
    private const int FileBufferBytes = 16 * 1024;
    private const int BytesPerCheck = 1024 * 1024;

    private readonly List<Stream> _files = [];
    private bool _isDisposed;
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

    /// <summary>What a sort or a table of groups holds before it uses a scratch file.</summary>
    public long StageBytes { get; } = scratch.WorkingBytes / 2;

    /// <summary>The most memory that it has held.</summary>
    public long PeakBytes { get; private set; }

    public SpilledLists Lists => field ??= new SpilledLists(this);

    /// <summary>A cursor can be closed while it is being read.</summary>
    public static bool IsOfFile(Exception e) => e is IOException or ObjectDisposedException;

    public static QueryException FileFailure(Exception cause) => new($"ERR a temporary file of the query failed: {cause.Message}");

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

    /// <param name="order">Equal items come in any order.</param>
    /// <param name="count">How many of the first items are kept.</param>
    public QuerySort<T> CreateSort<T>(Comparison<T> order, long count = long.MaxValue)
        where T : ISortItem<T> => new(this, new ExternalSort<T>(order, count, StageBytes, CreateFile));

    public int CountThatFits(int bytesEach) => (int)Math.Min(StageBytes / bytesEach, int.MaxValue);

    /// <summary>Divides items into batches of <see cref="StageBytes"/>, and counts each while it is in use.</summary>
    public IEnumerable<T[]> Batch<T>(IEnumerable<T> items, int bytesEach)
    {
        foreach (T[] batch in items.Chunk(CountThatFits(bytesEach)))
        {
            Hold((long)batch.Length * bytesEach);
            yield return batch;
            Hold(-(long)batch.Length * bytesEach);
        }
    }

    /// <summary>Deletes the scratch files. Any thread may call it, also while the query runs.</summary>
    public void Dispose()
    {
        lock (_files)
        {
            _isDisposed = true;
            _files.ForEach(static file => file.Dispose());
        }
    }

    /// <summary>Counts memory that the query keeps, or with a negative number gives up.</summary>
    public void Hold(long bytes)
    {
        _bytes += bytes;
        PeakBytes = Math.Max(PeakBytes, _bytes);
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

    /// <summary>The buffer is not disposed with the budget, so that closing a file never writes.</summary>
    public BufferedStream CreateFile()
    {
        lock (_files)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _files.Add(scratch.CreateFile());
            return new BufferedStream(_files[^1], FileBufferBytes);
        }
    }
}
