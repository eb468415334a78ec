using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Host.Plugins;

/// <summary>Wraps whichever provider is chosen, so that its stores are measured without knowing it.</summary>
internal sealed class MeteredStorageProvider(IStorageProvider inner, StoreObservers meters) : IStorageProvider
{
    public string Name => inner.Name;

    public IReadOnlyList<ProviderSetting> Settings => inner.Settings;

    public IStore Open(StorageContext context) => new MeteredStore(inner.Open(context), meters);
}

/// <summary>Measures every operation of a store: how many, how long, how many failed.</summary>
internal sealed class MeteredStore(IStore inner, StoreObservers meters) : IStore
{
    public ulong Watermark => inner.Watermark;

    public ulong DurableWatermark => inner.DurableWatermark;

    public long SizeBytes => inner.SizeBytes;

    public long CompactionBytes => inner.CompactionBytes;

    public long BatchBytes => inner.BatchBytes;

    public bool IsReclaiming => inner.IsReclaiming;

    public bool IsWriting => inner.IsWriting;

    public bool CanLoad => inner.CanLoad;

    public byte[]? Get(ReadOnlySpan<byte> key) => Measure(StoreOperation.Get, key, static (store, k) => store.Get(k));

    /// <remarks>An attempt that fails is not counted: the read is repeated.</remarks>
    public bool TryGetAtOnce(ReadOnlySpan<byte> key, out byte[]? value)
    {
        long started = meters.Start();
        bool isRead = inner.TryGetAtOnce(key, out value);
        if (isRead)
        {
            meters.Finish(StoreOperation.Get, started);
        }

        return isRead;
    }

    public byte[]?[] MultiGet(IReadOnlyList<byte[]> keys) =>
        Measure(StoreOperation.Get, keys, static (store, k) => store.MultiGet(k));

    public IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) => Open(from, to, reverse, isOnce: false);

    public IStoreScan ScanOnce(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => Open(from, to, reverse: false, isOnce: true);

    public IStoreScan? TryScanAtOnce(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse)
    {
        long started = meters.Start();
        return inner.TryScanAtOnce(from, to, reverse) is { } scan ? new MeteredScan(scan, meters, started) : null;
    }

    public IReadOnlyList<(byte[] From, byte[] To)> FindDamage() => inner.FindDamage();

    public void Commit(WriteBatch batch) => Write(batch, inner.Commit);

    public void Load(WriteBatch batch) => Write(batch, inner.Load);

    public void EndLoads() => inner.EndLoads();

    public void Flush() => Measure(StoreOperation.Flush, inner.Flush);

    public void Reclaim() => inner.Reclaim();

    public void ReclaimDeleted() => inner.ReclaimDeleted();

    public StoreMemory Resize(StoreMemory offer) => inner.Resize(offer);

    public void ClearCache() => inner.ClearCache();

    public void Dispose() => inner.Dispose();

    private void Write(WriteBatch batch, Action<WriteBatch> write) => Measure(StoreOperation.Commit, () =>
    {
        write(batch);
        meters.Commit(batch.ByteCount);
    });

    private void Measure(StoreOperation operation, Action action) => Measure(operation, action, static (_, run) =>
    {
        run();
        return true;
    });

    private TResult Measure<T, TResult>(StoreOperation operation, T argument, Func<IStore, T, TResult> run)
        where T : allows ref struct
    {
        long started = meters.Start();
        try
        {
            return run(inner, argument);
        }
        catch (StorageException)
        {
            meters.Fail(operation);
            throw;
        }
        finally
        {
            meters.Finish(operation, started);
        }
    }

    private MeteredScan Open(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse, bool isOnce)
    {
        long started = meters.Start();
        try
        {
            return new MeteredScan(isOnce ? inner.ScanOnce(from, to) : inner.Scan(from, to, reverse), meters, started);
        }
        catch (StorageException)
        {
            meters.Fail(StoreOperation.Scan);
            throw;
        }
    }

    private sealed class MeteredScan(IStoreScan inner, StoreObservers meters, long started) : IStoreScan
    {
        public ReadOnlySpan<byte> Key => inner.Key;

        public ReadOnlySpan<byte> Value => inner.Value;

        public long Skipped => inner.Skipped;

        public bool HasStalled => inner.HasStalled;

        public bool MoveNext()
        {
            try
            {
                return inner.MoveNext();
            }
            catch (StorageException)
            {
                meters.Fail(StoreOperation.Scan);
                throw;
            }
        }

        public void Dispose()
        {
            inner.Dispose();
            meters.Finish(StoreOperation.Scan, started);
        }
    }
}
