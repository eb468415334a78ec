using LiteDB.Engine;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.LiteDb;

/// <summary>The open database and the three collections in it.</summary>
internal sealed class LiteDbFile : IDisposable
{
    public const int PageBytes = 8192;

    private readonly LiteEngine _engine;
    private readonly BatchTransactions _transactions;
    private readonly UnsureLog _log;
    private readonly string _path;

    // Whether the file is not complete without its log.
    private bool _needsCheckpoint;

    /// <summary>Opens or creates the database; throws whatever LiteDB throws.</summary>
    /// <param name="path">The file.</param>
    /// <param name="isRepair">Opened again after a failure: a full disk must not keep readers out, so what would write
    /// is left for later.</param>
    public LiteDbFile(string path, bool isRepair)
    {
        _path = path;
        _log = new UnsureLog(path);
        if (!isRepair)
        {
            _log.DropIfUnsure();
        }

        _needsCheckpoint = !_log.IsUnsure;
        _engine = new LiteEngine(new EngineSettings { Filename = path });
        try
        {
            // When to move the log into the file is the store's decision, which first sees to it that there is room.
            if (_engine.Pragma("CHECKPOINT").AsInt32 != 0)
            {
                _engine.Pragma("CHECKPOINT", 0);
            }

            var states = new Collection(_engine, "state");
            _transactions = new BatchTransactions(_engine, states, _log);
            Rows = new RowTree(_engine, _transactions);

            if (!isRepair)
            {
                // Brings in what the log holds; after that the file must have all pages its header counts.
                Checkpoint();
                CheckLength();
            }

            State = StoreState.Read(states);
        }
        catch
        {
            _engine.Dispose();
            throw;
        }
    }

    public RowTree Rows { get; }

    public StoreState State { get; private set; }

    public long LogBytes => _log.Length;

    /// <summary>By how much a checkpoint extends the file.</summary>
    public long MissingBytes => Math.Max(0, (Pages * PageBytes) - new FileInfo(_path).Length);

    /// <summary>The memory of the page cache, which never shrinks.</summary>
    public long CacheBytes => new Collection(_engine, "$database").First()["cache"]["extendPages"].AsInt64 * PageBytes;

    /// <inheritdoc cref="PageUsage.FreeShare"/>
    public double FreeShare => PageUsage.FreeShare(_engine, Pages);

    private long Pages => Describe("lastPageID") + 1L;

    /// <summary>Applies changes and the store's state.</summary>
    /// <param name="apply">Makes the changes.</param>
    /// <param name="watermark">The watermark after them.</param>
    /// <param name="commits">The number of commits after them; by default one more.</param>
    public void Commit(Action<RowTree> apply, ulong watermark, long? commits = null)
    {
        if (_needsCheckpoint)
        {
            Checkpoint();
        }

        _log.BeginUnsure();
        _transactions.Begin();
        (Rows.NextNode, Rows.NextValue) = (State.NextNode, State.NextValue);
        apply(Rows);
        var after = new StoreState(watermark, commits ?? State.Commits + 1, Rows.NextNode, Rows.NextValue);
        _transactions.Commit(after);
        State = after;
    }

    /// <summary>Moves what the log holds into the file and waits until it is on disk.</summary>
    public void Checkpoint()
    {
        // Half-way through, the file needs the log.
        _log.AwaitLength(Describe("logFileSize"));
        _log.MakeSure();
        _needsCheckpoint = true;
        _engine.Checkpoint();
        DiskSync.SyncFile(_path);
        _needsCheckpoint = false;
    }

    public void Dispose() => _engine.Dispose();

    private void CheckLength()
    {
        // The library's own figure for the size overflows at 2 GiB.
        if (MissingBytes > 0)
        {
            throw new InvalidDataException("the file is cut short");
        }
    }

    private int Describe(string field) => new Collection(_engine, "$database").First()[field].AsInt32;
}
