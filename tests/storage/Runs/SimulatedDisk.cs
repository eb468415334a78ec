using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb.Runs;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Storage.Tests.Runs;

/// <summary>Run files and the other store in memory. It knows what a power loss would leave of them, and can be full.</summary>
internal sealed class SimulatedDisk(SortedStore? others = null) : IRunFiles
{
    /// <summary>The first of the two tables with runs.</summary>
    public const byte Table = 0x10;

    public const int GroupBytes = 11;

    private readonly Lock _lock = new();
    private readonly SortedStore _others = others ?? new SortedStore();
    private readonly Dictionary<long, Content> _files = [];
    private Dictionary<long, Content> _syncedNames = [];

    // The states of the other store since its last flush.
    private List<SortedStore> _mayRemain = [others?.Clone() ?? new SortedStore()];

    public string Path => "disk";

    public SortedStore Others => _others;

    /// <summary>Called after each operation that changes anything.</summary>
    public Action? Changed { get; set; }

    /// <summary>Called before a file is read with permission to wait.</summary>
    public Action? Reading { get; set; }

    public long Capacity { get; set; } = long.MaxValue;

    /// <summary>Whether <see cref="FreeBytes"/> misses that, as when another program fills the disk.</summary>
    public bool HidesCapacity { get; set; }

    public bool IsCached { get; set; } = true;

    public long Reads { get; private set; }

    public long Prefetches { get; private set; }

    public long WrittenBytes { get; private set; }

    public long UsedBytes => Locked(() => _files.Values.Sum(static file => (long)file.Bytes.Length));

    public long FreeBytes => HidesCapacity ? long.MaxValue : Capacity - UsedBytes;

    public RunStore OpenStore(int threads = 0, long rangeBytes = 16 * 1024) => new(
        new OtherStore(this), this, new LookupTables(Table, Table + 1, GroupBytes), new RunSettings(threads, Compresses: true, new MergePolicy(rangeBytes)), NullLogger.Instance);

    /// <summary>One of the states that a power loss could leave now.</summary>
    public SimulatedDisk CutPower(Random random)
    {
        var left = new SimulatedDisk(_mayRemain[random.Next(_mayRemain.Count)].Clone());
        foreach ((long id, Content file) in _syncedNames.Union(_files).Where(file => (_syncedNames.ContainsKey(file.Key) && _files.ContainsKey(file.Key)) || random.Next(2) == 0))
        {
            byte[] bytes = file.Synced == file.Bytes.Length ? file.Bytes : file.Bytes[..random.Next(file.Synced, file.Bytes.Length)];
            left._files[id] = new Content { Bytes = bytes, Synced = bytes.Length };
        }

        left._syncedNames = new(left._files);
        return left;
    }

    public byte[] BytesOf(long id) => _files[id].Bytes;

    public long[] List() => Locked<long[]>(() => [.. _files.Keys]);

    public IRunFile Create(long id)
    {
        var content = new Content();
        Change(() => _files.Add(id, content));
        return new OpenFile(this, id, content);
    }

    public IRunFile Open(long id) => new OpenFile(this, id, _files.GetValueOrDefault(id) ?? throw new FileNotFoundException($"{id} is missing"));

    public void Delete(long id) => Change(() => _files.Remove(id));

    public void SyncNames() => Change(() => _syncedNames = new(_files));

    private T Locked<T>(Func<T> read)
    {
        lock (_lock)
        {
            return read();
        }
    }

    private void Change(Action change)
    {
        lock (_lock)
        {
            change();
        }

        Changed?.Invoke();
    }

    private sealed class Content
    {
        public byte[] Bytes { get; set; } = [];

        public int Synced { get; set; }
    }

    private sealed class OpenFile(SimulatedDisk disk, long id, Content content) : IRunFile
    {
        private bool _isClosed;

        public string Name => $"run {id}";

        public void Write(ReadOnlySpan<byte> bytes, long offset)
        {
            Assert.AreEqual(content.Bytes.Length, offset);
            byte[] longer = disk.UsedBytes + bytes.Length <= disk.Capacity ? [.. content.Bytes, .. bytes] : throw new IOException("No space left on device");
            disk.WrittenBytes += bytes.Length;
            disk.Change(() => content.Bytes = longer);
        }

        public void Sync() => disk.Change(() => content.Synced = content.Bytes.Length);

        public void Read(Span<byte> bytes, long offset)
        {
            disk.Reading?.Invoke();
            Copy(bytes, offset);
        }

        public bool TryRead(Span<byte> bytes, long offset)
        {
            if (disk.IsCached)
            {
                Copy(bytes, offset);
            }

            return disk.IsCached;
        }

        public void Prefetch(long offset, int count) => disk.Prefetches++;

        public void Dispose() => _isClosed = true;

        private void Copy(Span<byte> bytes, long offset)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            disk.Reads++;
            (offset + bytes.Length <= content.Bytes.Length ? content.Bytes.AsSpan((int)offset, bytes.Length) : throw new EndOfStreamException()).CopyTo(bytes);
        }
    }

    private sealed class OtherStore(SimulatedDisk disk) : IStore
    {
        public ulong Watermark => disk._others.Watermark;

        public ulong DurableWatermark => disk._others.DurableWatermark;

        public long SizeBytes => 0;

        public byte[]? Get(ReadOnlySpan<byte> key) => disk._others.Get(key);

        public IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) => disk._others.Scan(from, to, reverse);

        public void Commit(WriteBatch batch)
        {
            disk._others.Commit(batch);
            disk.Change(() => disk._mayRemain.Add(disk._others.Clone()));
        }

        public void Load(WriteBatch batch)
        {
            Commit(batch);
            Flush();
        }

        public void Flush()
        {
            disk._others.Flush();
            disk.Change(() => disk._mayRemain = [disk._others.Clone()]);
        }

        public void Dispose() => Flush();
    }
}
