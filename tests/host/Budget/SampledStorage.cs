using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Host.Tests.Budget;

/// <summary>Samples memory at regular steps while a store is read and written.</summary>
internal sealed class SampledStorage(IStorageProvider provider, LiveMemory memory) : IStorageProvider
{
    private const int BytesPerSample = 768 * 1024;
    private const int CommitsPerSample = 8;
    private const int RowOverhead = 64;

    public string Name => provider.Name;

    public IReadOnlyList<ProviderSetting> Settings => provider.Settings;

    public IStore Open(StorageContext context) => new Store(provider.Open(context), memory);

    private sealed class Store(IStore store, LiveMemory memory) : IStore
    {
        private long _read;

        public ulong Watermark => store.Watermark;

        public ulong DurableWatermark => store.DurableWatermark;

        public long SizeBytes => store.SizeBytes;

        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            byte[]? value = store.Get(key);
            Count(key.Length + (value?.Length ?? 0));
            return value;
        }

        public IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) =>
            new Rows(store.Scan(from, to, reverse), this);

        public void Commit(WriteBatch batch)
        {
            Count(BytesPerSample / CommitsPerSample);
            store.Commit(batch);
        }

        public void Flush() => store.Flush();

        public void Dispose() => store.Dispose();

        public void Count(int bytes)
        {
            if (Interlocked.Add(ref _read, bytes + RowOverhead) % BytesPerSample < bytes + RowOverhead)
            {
                memory.Sample();
            }
        }
    }

    private sealed class Rows(IStoreScan scan, Store store) : IStoreScan
    {
        public ReadOnlySpan<byte> Key => scan.Key;

        public ReadOnlySpan<byte> Value => scan.Value;

        public bool MoveNext()
        {
            bool hasRow = scan.MoveNext();
            store.Count(hasRow ? Key.Length + Value.Length : 0);
            return hasRow;
        }

        public void Dispose() => scan.Dispose();
    }
}
