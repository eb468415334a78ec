using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>The writer of all indexes. Whatever the reason, it reads a key as it is now and corrects its rows, so repeating that is harmless.</summary>
internal sealed class Indexer(LocalIndexes indexes, TimeProvider time) : IDisposable
{
    /// <summary>Held from the read of a key to the write of its rows, so that an older state never overwrites a newer one.</summary>
    private readonly SemaphoreSlim _writer = new(1, 1);

    public async ValueTask OnChangesAsync(IChangeBatch batch, CancellationToken stopping)
    {
        foreach (LocalIndex index in batch.IsReset ? await ReconcileAsync(stopping) : [])
        {
            byte[] names = index.Keys.Name(batch.Partition, "");
            foreach ((byte[] key, _) in index.Space == batch.Space && index.Documents > 0 ? indexes.Store.Scan(names, IndexKeys.End(names)) : [])
            {
                await UpdateAsync(batch.Space, key[names.Length..], one => one == index, stopping);
            }
        }

        foreach (ChangeNotice key in batch.Keys)
        {
            await UpdateAsync(batch.Space, key.Name, static _ => true, stopping);
        }
    }

    public async ValueTask<LocalIndex[]> ReconcileAsync(CancellationToken cancellation)
    {
        if (indexes.Current is { } current)
        {
            return current;
        }

        await _writer.WaitAsync(cancellation);
        try
        {
            return indexes.Reconcile();
        }
        finally
        {
            _writer.Release();
        }
    }

    /// <summary>Indexes one key in those of the chosen indexes that cover it.</summary>
    public async ValueTask UpdateAsync(int space, byte[] key, Func<LocalIndex, bool> isChosen, CancellationToken cancellation)
    {
        string name = ByteText.Of(key);
        await _writer.WaitAsync(cancellation);
        try
        {
            LocalIndex[] chosen = [.. indexes.Reconcile().Where(index => index.Space == space && index.Definition.Covers(name) && isChosen(index))];
            if (chosen.Length == 0)
            {
                return;
            }

            RawDocument?[] documents = indexes.Store.Partitions.Contains(KeyAddress.PartitionOf(key))
                ? await indexes.Store.ReadKeyAsync(space, key, found => Read(chosen, found), cancellation)
                : new RawDocument?[chosen.Length];
            indexes.Write(rows =>
            {
                for (int i = 0; i < chosen.Length; i++)
                {
                    new DocumentWriter(chosen[i], rows, name).Write(documents[i]);
                }
            });
        }
        finally
        {
            _writer.Release();
        }

        await indexes.Store.WaitForRoomAsync(cancellation);
    }

    /// <summary>Rereads the documents whose deadline has passed. The node hides those keys at once, but reports them only when it removes them.</summary>
    public async ValueTask ExpireAsync(LocalIndex index, CancellationToken cancellation)
    {
        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        if (index.FirstDeadline > now)
        {
            return;
        }

        INodeIndex store = indexes.Store;
        foreach ((byte[] due, _) in store.Scan(index.Keys.Deadline(index.FirstDeadline, 0), index.Keys.Deadline(now + 1, 0)))
        {
            if (StoredDocument.Read(store.Find(index.Keys.Document(IndexKeys.DocumentIn(due)))) is { } document)
            {
                await UpdateAsync(index.Space, document.Name.ToBytes(), one => one == index, cancellation);
            }
        }

        await WriteAsync(_ => index.FirstDeadline = store.Scan(index.Keys.Deadline(index.FirstDeadline, 0), IndexKeys.End(index.Keys.Deadlines))
            .Select(static row => BinaryPrimitives.ReadInt64BigEndian(row.Key.AsSpan(^(2 * sizeof(long))))).FirstOrDefault(Cell.NoDeadline), cancellation);
    }

    public async ValueTask WriteAsync(Action<RowTransaction> write, CancellationToken cancellation)
    {
        await _writer.WaitAsync(cancellation);
        try
        {
            indexes.Write(write);
        }
        finally
        {
            _writer.Release();
        }
    }

    public void Dispose() => _writer.Dispose();

    private static RawDocument?[] Read(LocalIndex[] chosen, Key key)
    {
        var documents = new RawDocument?[chosen.Length];
        for (int i = 0; i < chosen.Length; i++)
        {
            documents[i] = RawDocument.Read(chosen[i].Definition, key);
        }

        return documents;
    }
}
