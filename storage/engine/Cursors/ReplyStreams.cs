using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Opens <see cref="ReplyStream"/>s, and closes those that are left before the store closes.</summary>
/// <remarks>The key's lock is held while one is opened. That copies the changes which the store lacks, and can throw
/// <see cref="InsufficientMemoryException"/>; the <c>reserving</c> callback gets their growing size.</remarks>
internal sealed class ReplyStreams(IStore store, ElementReader elements, HeapRoom room) : IDisposable
{
    private readonly HashSet<ReplyStream> _open = [];

    /// <summary>Streams a range of elements that begins at the suffix <paramref name="first"/>, or else at an end.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public ReplyStream OpenElements(
        KeyEntry entry, RecordKind kind, byte[]? first, ElementRange range, Moment now, ElementAnswer answer, Action<long>? reserving)
    {
        byte[] low = first is null || range.Reverse ? [kind.Tag] : first;
        byte[] high = first is null || !range.Reverse ? [(byte)(kind.Tag + 1)] : [.. first, 0];
        var held = new HeldBytes(room, reserving);
        List<StoredElement> changed = [];
        long atMost = range.Count + entry.Elements!.CountOf(StorageKeys.ElementDeadlineTag);
        foreach (StoredElement element in entry.Elements.Changed(low, high, range.Reverse, atMost, entry.IsFlushing))
        {
            changed.Add(element);
            held.Add(ElementStream.BytesOf(element));
        }

        return Add(new ElementStream(kind, elements.Open(entry, low, high, range.Reverse, out _), changed, range, now, answer) { Bytes = held.Total });
    }

    /// <summary>Streams the bytes of a key's paged or edited value from one offset up to another.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public ReplyStream OpenValue(KeyEntry entry, int from, int to, Action<long>? reserving)
    {
        entry.Value.TryGetBase(out CellDot value);
        StringOverlay? edits = entry.Value.Edited?.Snapshot(out value);
        (int first, int end) = (from / Limits.ValuePageBytes, StoredValue.PagesFor(to));
        var held = new HeldBytes(room, reserving);
        held.Add(entry.Value.EditCost);
        var row = new RecordWriter();
        Dictionary<int, byte[]> unsaved = [];
        PagedValue.WriteUnsaved(value, row, index =>
        {
            if (index >= first && index < end)
            {
                unsaved[index] = row.ToArray();
                held.Add(row.Length);
            }
        });

        // No rows have the ID 0.
        (ulong home, ulong id) = (value.Paged?.Home ?? 0, value.Paged?.Id ?? 0);
        byte[] keyOf(int index) => StorageKeys.ValuePage(StoredName.SpaceOf(entry.Name), home, id, index);
        return Add(new ValueStream(store.ScanOnce(keyOf(first), keyOf(end)), unsaved, edits, from, to) { Bytes = held.Total });
    }

    /// <summary>Streams the keys of a space in some partitions. All shards are locked.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public ReplyStream OpenKeys(int space, IEnumerable<ushort> partitions, KeyListFilter filter, Action<long>? reserving)
    {
        var held = new HeldBytes(room, reserving);
        held.Add(ReplyStream.ScanBytes + KeyListStream.BufferBytes);
        foreach (ushort partition in partitions)
        {
            filter.Add(partition, held.Add);
        }

        IStoreScan open() => store.ScanOnce(StorageKeys.Head(space, 0), StorageKeys.Head(space, KeyHash.Last + 1));
        IStoreScan counting = open();
        try
        {
            return Add(new KeyListStream(counting, open(), filter) { Bytes = held.Total });
        }
        catch
        {
            counting.Dispose();
            throw;
        }
    }

    /// <summary>Closes a stream, read to its end or not.</summary>
    public void Close(ReplyStream stream)
    {
        lock (_open)
        {
            _open.Remove(stream);
        }

        stream.Dispose();
    }

    public void Dispose()
    {
        lock (_open)
        {
            foreach (ReplyStream stream in _open)
            {
                stream.Dispose();
            }
        }
    }

    private ReplyStream Add(ReplyStream stream)
    {
        lock (_open)
        {
            _open.Add(stream);
        }

        return stream;
    }

    /// <summary>Counts the memory of a stream, and asks for it in steps.</summary>
    private sealed class HeldBytes
    {
        private readonly HeapRoom _room;
        private readonly Action<long>? _reserving;
        private long _reserved = ReplyStream.ScanBytes;

        public HeldBytes(HeapRoom room, Action<long>? reserving)
        {
            (_room, _reserving) = (room, reserving);
            reserving?.Invoke(_reserved);
        }

        public long Total { get; private set; } = ReplyStream.ScanBytes;

        public void Add(long bytes)
        {
            Total += bytes;
            if (Total - _reserved >= HeapRoom.AskFrom)
            {
                _reserved = Total;
                _reserving?.Invoke(Total);
                _room.Take(HeapRoom.AskFrom);
            }
        }
    }
}
