using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Hnsw;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>The indexes of this node. It creates and drops them as the catalog says, and keeps readers and the one writer apart.</summary>
/// <remarks>A query holds the read lock while it finds its matches, so it sees every document either before or after a change.</remarks>
internal sealed class LocalIndexes(IndexCatalog catalog, IDerivedStorage storage, NodeCache cache, TimeProvider time) : IDisposable
{
    public const string SubscriberName = "search";

    private readonly ReaderWriterLockSlim _lock = new();
    private readonly Lock _following = new();
    private readonly long _startedAt = time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Null until it is loaded, and after a write has failed halfway.</summary>
    private volatile State? _state;

    /// <summary>The space of the indexes. Only <see cref="Reconcile"/> changes it, since no change there may be missed while they exist.</summary>
    private int? _followedSpace;

    public INodeIndex Store => storage.FindNodeIndex(SubscriberName) ?? throw new QueryException("LOADING the data is not open");

    /// <summary>The indexes, or null if <see cref="Reconcile"/> is due.</summary>
    public LocalIndex[]? Current => _state is { } state && state.Catalog == catalog.Current && state.Space == Store.SpaceOf(0) ? state.Indexes : null;

    /// <summary>Has the node note the changes of all keys that some index covers. That must not wait for <see cref="Reconcile"/>, or
    /// a write right after FT.CREATE would be left to the background scan.</summary>
    public void Follow(int? space = null)
    {
        lock (_following)
        {
            if (storage.FindNodeIndex(SubscriberName) is { } store)
            {
                _followedSpace = space ?? _followedSpace;
                store.Follow(_followedSpace ?? store.SpaceOf(0), [.. catalog.Current.Indexes.Values.SelectMany(static index => index.Prefixes).Distinct().Select(ByteText.ToBytes)]);
            }
        }
    }

    /// <summary>Only the writer may call this.</summary>
    public LocalIndex[] Reconcile()
    {
        if (Current is { } current)
        {
            return current;
        }

        (CatalogSnapshot wanted, int space) = (catalog.Current, Store.SpaceOf(0));
        Follow(space);
        List<LocalIndex> indexes = [];
        Write(rows =>
        {
            List<byte[]> dropped = [];
            HashSet<long> rebuilt = [];
            foreach ((byte[] key, byte[] header) in Store.Scan(IndexKeys.Headers, IndexKeys.End(IndexKeys.Headers)))
            {
                uint number = BinaryPrimitives.ReadUInt32BigEndian(key.AsSpan(1));
                LocalIndex? known = _state?.Indexes.FirstOrDefault(index => index.Keys.Header.AsSpan().SequenceEqual(key));
                if (wanted.Indexes.Values.FirstOrDefault(definition => Extends(definition, space, header)) is { } definition)
                {
                    indexes.Add(known ?? Load(number, space, definition));
                    Redefine(indexes[^1], definition, header, rows);
                    continue;
                }

                known?.Close();
                rebuilt.Add(BinaryPrimitives.ReadInt64LittleEndian(header.AsSpan(sizeof(int))));
                rows.Set(key, null);
                dropped.Add(new IndexKeys(number).All);
            }

            foreach (IndexDefinition definition in wanted.Indexes.Values.Except(indexes.Select(static index => index.Definition)).ToList())
            {
                indexes.Add(Create(space, definition, isRecovering: definition.CreatedAt < _startedAt || rebuilt.Contains(definition.Id), rows));
            }

            // In this order, a crash in between leaves unused rows, and never an index without its rows.
            rows.Commit();
            dropped.ForEach(prefix => Store.Discard(prefix, IndexKeys.End(prefix)));
            _state = new State(wanted, space, [.. indexes]);
        });
        return [.. indexes];
    }

    public T Read<T>(Func<T> read)
    {
        _lock.EnterReadLock();
        try
        {
            return read();
        }
        finally
        {
            _lock.ExitReadLock();
        }
    }

    /// <summary>Only the writer may call this. After an exception no row has changed, and the indexes are loaded again.</summary>
    public void Write(Action<RowTransaction> write)
    {
        var rows = new RowTransaction(Store);
        _lock.EnterWriteLock();
        try
        {
            write(rows);
            rows.Commit();
        }
        catch
        {
            Array.ForEach(_state?.Indexes ?? [], static index => index.Close());
            _state = null;
            throw;
        }
        finally
        {
            _lock.ExitWriteLock();
        }
    }

    public void Dispose() => _lock.Dispose();

    private static byte[] HeaderOf(IndexDefinition definition, int space) => [.. IndexKeys.Of((uint)space), .. definition.Encoded];

    /// <summary>Whether a definition is that of a header, or only adds fields to it.</summary>
    private static bool Extends(IndexDefinition definition, int space, byte[] header) =>
        BinaryPrimitives.ReadInt32BigEndian(header) == space && definition.Encoded.AsSpan().StartsWith(header.AsSpan(sizeof(int)));

    private LocalIndex Load(uint number, int space, IndexDefinition definition)
    {
        var index = new LocalIndex(number, space, definition, cache);
        index.Load(Store);
        return index;
    }

    private LocalIndex Create(int space, IndexDefinition definition, bool isRecovering, RowTransaction rows)
    {
        uint number = rows.Find(IndexKeys.LastNumber) is { } last ? BinaryPrimitives.ReadUInt32BigEndian(last) + 1 : 0;
        rows.Set(IndexKeys.LastNumber, IndexKeys.Of(number));
        var index = new LocalIndex(number, space, definition, cache) { IsRecovering = isRecovering };
        index.SetScanned(definition.SkipsScan && !isRecovering ? Limits.Partitions : 0);
        Redefine(index, definition, header: [], rows);
        return index;
    }

    private void Redefine(LocalIndex index, IndexDefinition definition, byte[] header, RowTransaction rows)
    {
        index.Definition = definition;
        if (header.Length < sizeof(int) + definition.Encoded.Length)
        {
            index.SetScanned(definition.SkipsScan ? index.Scanned : 0);
            index.ScanStartedAt = time.GetTimestamp();
            index.SaveCounters(rows);
            rows.Set(index.Keys.Header, HeaderOf(definition, index.Space));
        }
    }

    private sealed record State(CatalogSnapshot Catalog, int Space, LocalIndex[] Indexes);
}
