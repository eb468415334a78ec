using Microsoft.Extensions.Logging;

namespace Marekvs.Abstractions.Storage;

/// <summary>Opens stores of one make. Found by <c>MarekvsPlugin</c>, chosen by name in <c>modules.json</c>.</summary>
public interface IStorageProvider
{
    /// <summary>The name configuration uses.</summary>
    string Name { get; }

    /// <summary>The settings the provider knows; the host refuses others and fills in defaults.</summary>
    IReadOnlyList<ProviderSetting> Settings { get; }

    /// <summary>Opens the store in a directory, creating it when empty.</summary>
    /// <param name="context">Where, and with what settings.</param>
    /// <returns>The open store; the caller disposes it.</returns>
    /// <exception cref="StorageException">It cannot be opened; the message says what to do.</exception>
    IStore Open(StorageContext context);
}

/// <summary>
/// Ordered byte keys, nothing more: a store knows nothing of Redis or CRDTs. Keys are ordered as unsigned bytes.
/// Reads may come from many threads at once and see whole batches only; <see cref="Commit"/>, <see cref="Flush"/> and
/// Dispose come from one thread at a time. The journal replays what a crash took, so a store needs no log of its own:
/// after a crash it must hold every batch up to some point, whole, and none after it.
/// </summary>
public interface IStore : IDisposable
{
    /// <summary>The watermark of the newest batch the store holds, 0 for a new store.</summary>
    ulong Watermark { get; }

    /// <summary>The watermark a crash of the process or machine could not undo.</summary>
    ulong DurableWatermark { get; }

    /// <summary>Bytes the store takes on disk, about.</summary>
    long SizeBytes { get; }

    /// <summary>The free space that its largest indivisible compaction needs. At most <see cref="SizeBytes"/>.</summary>
    long CompactionBytes => 0;

    /// <summary>How large a batch the store takes in best; it gets smaller ones where memory is short.</summary>
    long BatchBytes => Limits.BatchBytes;

    /// <summary>Whether what <see cref="Reclaim"/> has begun goes on.</summary>
    bool IsReclaiming => false;

    /// <summary>Whether it writes files in the background, and so needs free space.</summary>
    bool IsWriting => IsReclaiming;

    /// <summary>Whether it has <see cref="Load"/>.</summary>
    bool CanLoad => false;

    /// <summary>Reads one value.</summary>
    /// <param name="key">0 B to 16 MiB and more.</param>
    /// <returns>The value, or null.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    byte[]? Get(ReadOnlySpan<byte> key);

    /// <summary>Reads one value if that needs no wait for the disk. It need not see a commit that has not returned yet.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value, or null.</param>
    /// <returns>False if the caller has to use <see cref="Get"/>.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    bool TryGetAtOnce(ReadOnlySpan<byte> key, out byte[]? value)
    {
        value = null;
        return false;
    }

    /// <summary>Reads several values, which a store may do faster than one by one. They need not come from one snapshot.</summary>
    /// <param name="keys">The keys, in any order.</param>
    /// <returns>The value of each key, or null.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    byte[]?[] MultiGet(IReadOnlyList<byte[]> keys) => [.. keys.Select(key => Get(key))];

    /// <summary>Opens a scan over a snapshot: what is committed later is not seen.</summary>
    /// <param name="from">Inclusive lower bound.</param>
    /// <param name="to">Exclusive upper bound; empty for none.</param>
    /// <param name="reverse">From the greatest key down.</param>
    /// <returns>A scan before its first row; the caller uses it on one thread at a time and disposes it.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false);

    /// <summary>Opens a scan of rows that are read to the end, and not again soon: a cache need not keep them.</summary>
    /// <inheritdoc cref="Scan"/>
    IStoreScan ScanOnce(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => Scan(from, to);

    /// <summary>Opens a short scan that ends where it would wait for the disk; see <see cref="IStoreScan.HasStalled"/>. It need not see a commit
    /// that has not returned yet.</summary>
    /// <param name="from">Inclusive lower bound.</param>
    /// <param name="to">Exclusive upper bound.</param>
    /// <param name="reverse">From the greatest key down.</param>
    /// <returns>Null if the caller has to use <see cref="Scan"/>.</returns>
    IStoreScan? TryScanAtOnce(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse) => null;

    /// <summary>The ranges of <see cref="StorageContext.LookupTables"/> in which it has found rows that it cannot read. A range delete
    /// over them ends that. It reads nothing, and comes from any thread.</summary>
    /// <returns>Inclusive lower and exclusive upper bounds. A range may span tables.</returns>
    IReadOnlyList<(byte[] From, byte[] To)> FindDamage() => [];

    /// <summary>Applies a batch whole or not at all, in its order, with its watermark.</summary>
    /// <param name="batch">The batch; not kept.</param>
    /// <exception cref="StorageException">The store failed; nothing was applied.</exception>
    void Commit(WriteBatch batch);

    /// <summary>Applies a sorted batch of puts, most of which lie where the store has no rows. It survives a crash from then on, and so
    /// does all that was committed before. Comes from the thread that commits.</summary>
    /// <param name="batch">The batch, without a watermark; not kept.</param>
    /// <exception cref="StorageException">The store failed; nothing was applied.</exception>
    void Load(WriteBatch batch) => throw new NotSupportedException("this store takes no bulk loads");

    /// <summary>No <see cref="Load"/> follows for now: the store may do what it has put off for them. Comes from the thread that
    /// commits.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    void EndLoads()
    {
    }

    /// <summary>Makes everything committed survive a crash; raises <see cref="DurableWatermark"/>.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    void Flush();

    /// <summary>The disk is full: begins to give back what deleted rows take, if the store does not at once. Comes from
    /// the thread that commits.</summary>
    /// <exception cref="StorageException">It has tried in vain; see <see cref="StorageException.HoldsUnwritten"/>.</exception>
    void Reclaim()
    {
    }

    /// <summary>Begins to free the disk space of deleted rows, where there is enough of it to be worth the work. Called a few times
    /// a minute, from the thread that commits.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    void ReclaimDeleted()
    {
    }

    /// <summary>Offers the store its share of the memory budget. Called from any thread, one at a time.</summary>
    /// <param name="offer">The share.</param>
    /// <returns>What the store will use outside the managed heap; its own settings may override the offer.</returns>
    StoreMemory Resize(StoreMemory offer) => default;

    /// <summary>No client needs the store: what it keeps in memory to read faster may go. Comes from any thread.</summary>
    void ClearCache()
    {
    }
}

/// <summary>A walk over rows in key order.</summary>
public interface IStoreScan : IDisposable
{
    /// <summary>The current key; valid until the next step.</summary>
    ReadOnlySpan<byte> Key { get; }

    /// <summary>The current value; valid until the next step.</summary>
    ReadOnlySpan<byte> Value { get; }

    /// <summary>A running count of the deleted rows that steps had to pass; 0 in a store that keeps none. Only the difference
    /// across a step on one thread is meaningful.</summary>
    long Skipped => 0;

    /// <summary>Whether a scan from <see cref="IStore.TryScanAtOnce"/> has ended before its last row.</summary>
    bool HasStalled => false;

    /// <summary>Goes to the next row.</summary>
    /// <returns>False when there is none.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    bool MoveNext();
}

/// <summary>The memory of a store.</summary>
/// <param name="cacheBytes">The read cache.</param>
/// <param name="writeBufferBytes">All write buffers together.</param>
public readonly struct StoreMemory(long cacheBytes, long writeBufferBytes)
{
    /// <summary>The read cache.</summary>
    public long CacheBytes => cacheBytes;

    /// <summary>All write buffers together.</summary>
    public long WriteBufferBytes => writeBufferBytes;

    /// <summary>The sum of both.</summary>
    public long Bytes => cacheBytes + writeBufferBytes;

    /// <summary>What background threads beyond the default ones need in addition. An offer has none.</summary>
    public long ThreadBytes { get; init; }

    /// <summary>In an offer, the limit for <see cref="ThreadBytes"/>: the store runs fewer threads to keep it. Null for none.</summary>
    public long? ThreadBytesMax { get; init; }

    /// <summary>In an offer, whether the store must not take more even if its own settings say so.</summary>
    public bool IsLimit { get; init; }
}

/// <summary>What a provider gets to open a store.</summary>
/// <param name="Path">A directory that belongs to the store alone; exists.</param>
/// <param name="Settings">Every setting the provider declared, with its value or default.</param>
/// <param name="Logger">Where the provider reports.</param>
public sealed record StorageContext(string Path, ProviderSettings Settings, ILogger Logger)
{
    /// <summary>The rows that most commands read. A store may keep them in another way, so this is the same at each opening.</summary>
    public LookupTables? LookupTables { get; init; }

    /// <summary>Called with the store as it was, before the provider moves rows to where its earlier versions would not find them.
    /// What it commits survives a crash if any of that move does.</summary>
    public Action<IStore>? BeforeConversion { get; init; }
}

/// <summary>The keys with certain first bytes, which are mostly read one at a time or in short scans.</summary>
/// <param name="first">The least first byte.</param>
/// <param name="last">The greatest, below 0xFF.</param>
/// <param name="groupBytes">Scans of the last table mostly stay in a <em>group</em>: the keys that have so many first bytes in common.</param>
public readonly struct LookupTables(byte first, byte last, int groupBytes)
{
    /// <summary>The least first byte.</summary>
    public byte First => first;

    /// <summary>The greatest first byte.</summary>
    public byte Last => last;

    /// <summary>The length of what the keys of a group begin with.</summary>
    public int GroupBytes => groupBytes;
}

/// <summary>A store failed: the command that needed it gets an error, the node goes on.</summary>
/// <param name="message">What failed and what to do.</param>
/// <param name="inner">The provider's own exception.</param>
public sealed class StorageException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Whether the store cannot go on until it is opened again. The node does so, and brings the store
    /// up to date from its journal.</summary>
    public bool MustReopen { get; init; }

    /// <summary>Whether the disk has no room for what the store holds in memory or merges. Opened again, it need not write
    /// what has been deleted since.</summary>
    public bool HoldsUnwritten { get; init; }
}
