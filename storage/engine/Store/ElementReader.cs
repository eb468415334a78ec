using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Reads the elements of one key from the store.</summary>
/// <param name="store">The store.</param>
/// <param name="room">Asked while much is read for a call.</param>
internal sealed class ElementReader(IStore store, HeapRoom room)
{
    public const int RowCost = 64;

    /// <summary>The capacity up to which a thread keeps its buffer of rows.</summary>
    private const int RowsKeptMax = 1024;

    [ThreadStatic]
    private static List<StoredElement>? _rows;

    /// <summary>One element; an empty record when the store has none.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public RecordState Read(KeyEntry entry, ReadOnlySpan<byte> suffix) => entry.Elements is { } elements ? Read(entry, elements, suffix) : default;

    /// <summary>The same without the key's lock, when a rename may give the entry another collection.</summary>
    public RecordState Read(in ColdElement element) => Read(element.Entry, element.Elements, element.Suffix);

    private RecordState Read(KeyEntry entry, Collection elements, ReadOnlySpan<byte> suffix)
    {
        byte[]? value = store.Get(RowKey(entry, elements, suffix));
        room.PaceThread(comingBytes: value?.Length ?? 0);
        return value is null ? default : elements.Decode(value);
    }

    /// <summary>The same if that needs no wait for the disk; otherwise null.</summary>
    public RecordState? TryReadAtOnce(KeyEntry entry, ReadOnlySpan<byte> suffix) =>
        !store.TryGetAtOnce(RowKey(entry, entry.Elements, suffix), out byte[]? value) ? null
        : value is null ? default(RecordState)
        : entry.Elements!.Decode(value);

    /// <summary>A run of elements.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    /// <exception cref="InsufficientMemoryException">They would take what others need.</exception>
    public ElementPage Read(ElementPageRequest request)
    {
        using IStoreScan scan = Open(request.Entry, request.Elements, request.Low, request.High, request.Reverse, out _, request.IsReadOnce);
        return Read(request, scan);
    }

    /// <summary>The same if that needs no wait for the disk; otherwise null.</summary>
    public ElementPage? TryReadAtOnce(ElementPageRequest request)
    {
        using IStoreScan? scan = store.TryScanAtOnce(
            RowKey(request.Entry, request.Elements, request.Low), RowKey(request.Entry, request.Elements, request.High), request.Reverse);
        return scan is not null && Read(request, scan) is var page && !scan.HasStalled ? page : null;
    }

    private ElementPage Read(ElementPageRequest request, IStoreScan scan)
    {
        (byte[] low, byte[] high, int prefix) = (request.Low, request.High, StorageKeys.PrefixBytes);
        (List<StoredElement> rows, _rows) = (_rows ?? [], null);
        long bytes = 0;
        long granted = HeapRoom.AskFrom;
        Dictionary<int, long>? skipped = null;
        while (MoveNext(scan, rows.Count, ref skipped))
        {
            if (bytes >= granted)
            {
                room.Take(HeapRoom.AskFrom);
                granted += HeapRoom.AskFrom;
            }

            if (bytes >= request.Bytes || rows.Count == request.RowsMax)
            {
                low = request.Reverse ? [.. scan.Key[prefix..], 0] : low;
                high = request.Reverse ? high : scan.Key[prefix..].ToArray();
                break;
            }

            bytes += RowCost + scan.Key.Length - prefix + scan.Value.Length;
            rows.Add(new StoredElement(scan.Key[prefix..].ToArray(), request.Elements.Decode(scan.Value)));
        }

        if (request.Reverse)
        {
            rows.Reverse();
            skipped = skipped?.ToDictionary(gap => rows.Count - gap.Key, static gap => gap.Value);
        }

        var page = new ElementPage(low, high, [.. rows]) { SkippedBefore = skipped };
        rows.Clear();
        _rows = rows.Capacity <= RowsKeptMax ? rows : null;
        return page;
    }

    private static bool MoveNext(IStoreScan scan, int row, ref Dictionary<int, long>? skipped)
    {
        long before = scan.Skipped;
        bool hasRow = scan.MoveNext();
        if (scan.Skipped - before is > 0 and long count)
        {
            (skipped ??= [])[row] = count;
        }

        return hasRow;
    }

    /// <summary>All records of one kind.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public StoredElement[] ReadKind(KeyEntry entry, byte tag)
    {
        var rows = new List<StoredElement>();
        using IStoreScan scan = Open(entry, [tag], [(byte)(tag + 1)], reverse: false, out int prefix);
        while (scan.MoveNext())
        {
            rows.Add(new StoredElement(scan.Key[prefix..].ToArray(), RecordState.Read(scan.Value)));
        }

        return [.. rows];
    }

    /// <summary>The suffix of the first or last record of a kind, visible or not; null when there is none.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public byte[]? ReadEnd(KeyEntry entry, byte tag, bool reverse)
    {
        using IStoreScan scan = Open(entry, [tag], [(byte)(tag + 1)], reverse, out int prefix);
        return scan.MoveNext() ? scan.Key[prefix..].ToArray() : null;
    }

    /// <summary>The element rows of a key from a suffix on.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public IEnumerable<StoredElement> ReadAll(KeyEntry entry, byte[]? suffix = null)
    {
        Collection? elements = entry.Elements;
        using IStoreScan scan = Open(entry, elements, suffix ?? [], [StorageKeys.BehindAllTags], reverse: false, out int prefix);
        while (scan.MoveNext())
        {
            room.PaceThread();
            yield return new StoredElement(scan.Key[prefix..].ToArray(), elements!.Decode(scan.Value));
        }
    }

    /// <summary>Reads records from a suffix on and keeps none: who reads them next finds them in the store's cache.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void ReadAhead(KeyEntry entry, byte[] suffix, long bytes)
    {
        using IStoreScan scan = Open(entry, suffix, [StorageKeys.BehindAllTags], reverse: false, out _);
        while (bytes > 0 && scan.MoveNext())
        {
            bytes -= RowCost + scan.Value.Length;
        }
    }

    /// <summary>Opens a scan over elements, as the store has them at this moment.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="low">The first suffix.</param>
    /// <param name="high">The suffix behind the last.</param>
    /// <param name="reverse">From the last down.</param>
    /// <param name="prefix">How much of a row's key comes before the suffix.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public IStoreScan Open(KeyEntry entry, byte[] low, byte[] high, bool reverse, out int prefix) =>
        Open(entry, entry.Elements, low, high, reverse, out prefix);

    private IStoreScan Open(KeyEntry entry, Collection? elements, byte[] low, byte[] high, bool reverse, out int prefix, bool isOnce = false)
    {
        prefix = StorageKeys.PrefixBytes;
        (byte[] from, byte[] to) = (RowKey(entry, elements, low), RowKey(entry, elements, high));
        return isOnce ? store.ScanOnce(from, to) : store.Scan(from, to, reverse);
    }

    /// <remarks>Read without the lock. The ID of a paged collection with rows changes only after it was emptied or dropped, and
    /// callers then discard what they read. Object 0 has no rows.</remarks>
    private static byte[] RowKey(KeyEntry entry, Collection? elements, ReadOnlySpan<byte> suffix) => elements?.DamagedBundle is null
        ? StorageKeys.Element(StoredName.SpaceOf(entry.Name), elements?.ObjectId ?? 0, suffix)
        : throw ElementBundle.FailureOf(entry.Name);
}
