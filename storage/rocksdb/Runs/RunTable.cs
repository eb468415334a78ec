using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>
/// The current <see cref="RunLayout"/>, its manifest in the other store, and the lifetime of files. A file is synced before a manifest
/// names it, and deleted only after a durable manifest has stopped naming it.
/// </summary>
internal sealed class RunTable : IDisposable
{
    private readonly IStore _others;
    private readonly ILogger _logger;
    private readonly List<long> _obsolete = [];
    private volatile RunLayout _current;

    // The layout whose manifest is being committed.
    private volatile RunLayout? _committing;
    private long _obsoleteBytes;
    private long _lastId;
    private bool _isManifestBehind;
    private volatile bool _isDisposed;

    /// <summary>Opens the runs of the manifest, and deletes all other files.</summary>
    public RunTable(IStore others, IRunFiles files, LookupTables tables, ILogger logger)
    {
        (_others, Files, Tables, _logger) = (others, files, tables, logger);
        Keys = new KeyInterval([tables.First], KeyInterval.EndOfPrefix([tables.Last]));
        long[] found = files.List();
        _current = others.Get(ManifestKey) is { } manifest ? RunLayout.Open(manifest, files, Memory) : RunLayout.CreateEmpty(Keys);
        _lastId = found.DefaultIfEmpty().Max();
        foreach (long id in found.Except(_current.Runs.Select(static run => run.Id)))
        {
            TryDelete(id);
        }
    }

    /// <summary>Held to change the layout, and to write to the other store.</summary>
    public Lock Changing { get; } = new();

    public LookupTables Tables { get; }

    /// <summary>The keys whose rows are in runs. In the other store the first of them holds the manifest.</summary>
    public KeyInterval Keys { get; }

    public byte[] ManifestKey => Keys.From;

    public IRunFiles Files { get; }

    public IndexMemory Memory { get; } = new();

    /// <summary>For sizes and plans. Reading its runs needs <see cref="Acquire"/>.</summary>
    public RunLayout Current => _current;

    /// <summary>The size of the files that only older manifests name.</summary>
    public long ObsoleteBytes => Volatile.Read(ref _obsoleteBytes);

    public long LastId => Volatile.Read(ref _lastId);

    /// <summary>What the keys of a key's group begin with; empty if it has none.</summary>
    public ReadOnlySpan<byte> GroupOf(ReadOnlySpan<byte> key) => key.Length >= Tables.GroupBytes && key.StartsWith(Tables.Last) ? key[..Tables.GroupBytes] : [];

    public long TakeId() => Interlocked.Increment(ref _lastId);

    /// <summary>The layout that goes with what the other store shows now. The caller disposes it.</summary>
    public RunLayout Acquire() =>
        _committing is { } next && _others.Get(ManifestKey).AsSpan().SequenceEqual(next.Manifest) && next.TryRetain() ? next : AcquireCommitted();

    /// <summary>The same, except for a commit that has not returned yet. It reads nothing.</summary>
    public RunLayout AcquireCommitted()
    {
        while (true)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_current is var layout && layout.TryRetain())
            {
                return layout;
            }
        }
    }

    /// <summary>Changes what readers see, together with rows of the other store.</summary>
    /// <param name="added">New runs; their references are taken over.</param>
    /// <param name="change">Gives the ranges that replace one.</param>
    /// <param name="commit">Writes the manifest and those rows to the other store, atomically.</param>
    public void Commit(Run[] added, Func<RunRange, IEnumerable<RunRange>> change, Action<byte[]> commit) => Change(added, change, next =>
    {
        _committing = next;
        commit(next.Manifest);
        _isManifestBehind = false;
    });

    /// <summary>Replaces runs by others with the same rows. The change is saved with the next manifest.</summary>
    /// <inheritdoc cref="Commit"/>
    public void Replace(Run[] added, Func<RunRange, IEnumerable<RunRange>> change) => Change(added, change, _ => _isManifestBehind = true);

    /// <summary>Makes the layout and the other store durable, and deletes the obsolete files.</summary>
    public void Flush()
    {
        lock (Changing)
        {
            if (_isManifestBehind)
            {
                var batch = new WriteBatch();
                batch.Put(ManifestKey, _current.Manifest);
                _others.Commit(batch);
                _isManifestBehind = false;
            }

            _others.Flush();
            _obsolete.ForEach(TryDelete);
            _obsolete.Clear();
            Volatile.Write(ref _obsoleteBytes, 0);
        }
    }

    /// <summary>Gives up a run that no manifest names.</summary>
    public void Discard(Run run)
    {
        run.Release();
        TryDelete(run.Id);
    }

    /// <summary>A file that stays is deleted at the next start.</summary>
    public void TryDelete(long id)
    {
        try
        {
            Files.Delete(id);
        }
        catch (Exception e) when (RunFailure.Is(e))
        {
            _logger.LogWarning("Run {Id} in {Path} cannot be deleted: {Reason}", id, Files.Path, e.Message);
        }
    }

    public void ForgetIndexes() => Array.ForEach(_current.Runs, static run => run.ForgetIndexes());

    public void Dispose()
    {
        _isDisposed = true;
        _current.Dispose();
    }

    private void Change(Run[] added, Func<RunRange, IEnumerable<RunRange>> change, Action<RunLayout> publish)
    {
        lock (Changing)
        {
            (RunLayout last, RunLayout? next, Run[] kept) = (_current, null, []);
            try
            {
                Files.SyncNames();
                next = new RunLayout(last.Ranges.SelectMany(change));
                Run[] replaced = [.. last.Runs.Except(next.Runs)];
                _obsolete.EnsureCapacity(_obsolete.Count + replaced.Length);
                publish(next);
                (_current, kept) = (next, next.Runs);
                foreach (Run run in replaced)
                {
                    _obsolete.Add(run.Id);
                    Interlocked.Add(ref _obsoleteBytes, run.Bytes);
                }
            }
            catch (StorageException e) when (e.MustReopen)
            {
                // The manifest may be on the disk all the same. The next start deletes the files if it is not.
                kept = added;
                throw;
            }
            finally
            {
                _committing = null;
                (_current == last ? next : last)?.Dispose();
                foreach (Run run in added)
                {
                    run.Release();
                    if (!kept.Contains(run))
                    {
                        TryDelete(run.Id);
                    }
                }
            }
        }
    }
}
