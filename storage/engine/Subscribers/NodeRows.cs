using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>The node-wide rows of a subscriber in memory: those that no checkpoint has stored yet, and a cache of the others.</summary>
/// <remarks>Every batch of a checkpoint takes them after the states of its slices. So the stored rows reflect each key that the stored
/// states do not list as pending. The lock is a leaf lock.</remarks>
internal sealed class NodeRows(FeedBacklog backlog)
{
    private readonly Lock _lock = new();
    private readonly RowCache _cache = new();
    private Layer _written = new();
    private long _saves;

    /// <summary>What the running batch has taken. <see cref="_written"/> takes precedence.</summary>
    private Layer? _saving;

    public long CachedBytes => _cache.Bytes;

    /// <param name="key">The row.</param>
    /// <param name="readStored">Reads it from the store, outside the lock.</param>
    public byte[]? Find(ReadOnlySpan<byte> key, Func<byte[], byte[]?> readStored)
    {
        long saves;
        lock (_lock)
        {
            if (_written.TryFind(key, out byte[]? known) || (_saving?.TryFind(key, out known) ?? false) || _cache.TryFind(key, backlog.BytesMax, out known))
            {
                return known;
            }

            saves = _saves;
        }

        byte[] copy = key.ToArray();
        byte[]? value = readStored(copy);
        lock (_lock)
        {
            // A write since then hides it until its save corrects it.
            if (saves == _saves)
            {
                _cache.Set(copy, value, backlog.BytesMax);
            }
        }

        return value;
    }

    /// <summary>The first rows of a range in each layer, the newest layer first.</summary>
    public List<DerivedRow>[] Read(byte[] from, byte[] to, int count)
    {
        lock (_lock)
        {
            return _saving is null ? [_written.Read(from, to, count)] : [_written.Read(from, to, count), _saving.Read(from, to, count)];
        }
    }

    public void Write(IEnumerable<KeyValuePair<byte[], byte[]?>> rows)
    {
        lock (_lock)
        {
            long before = _written.Bytes;
            foreach ((byte[] key, byte[]? value) in rows)
            {
                _written.Set(key, value);
            }

            backlog.CountRows(_written.Bytes - before);
            backlog.HasUnsaved = true;
        }
    }

    /// <param name="from">A key of the store.</param>
    /// <param name="to">Another.</param>
    public void Discard(byte[] from, byte[] to)
    {
        lock (_lock)
        {
            _written.Discarded.Add((from, to));
            backlog.HasUnsaved = true;
        }
    }

    /// <summary>Adds the rows to a batch.</summary>
    /// <param name="prefix">Of their keys in the store.</param>
    /// <param name="batch">The batch.</param>
    public void Save(byte[] prefix, WriteBatch batch)
    {
        Layer saving;
        lock (_lock)
        {
            if (_written.IsEmpty)
            {
                return;
            }

            (saving, _saving, _written) = (_written, _written, new Layer());
        }

        byte[] stored = prefix;
        foreach ((byte[] key, byte[]? value) in saving.Rows)
        {
            int length = prefix.Length + key.Length;
            if (stored.Length < length)
            {
                Array.Resize(ref stored, length);
            }

            key.CopyTo(stored, prefix.Length);
            if (value is null)
            {
                batch.Delete(stored.AsSpan(0, length));
            }
            else
            {
                batch.Put(stored.AsSpan(0, length), value);
            }
        }

        saving.Discarded.ForEach(range => batch.DeleteRange(range.From, range.To));
    }

    public void EndSave(bool isStored)
    {
        lock (_lock)
        {
            if (_saving is not { } saved)
            {
                return;
            }

            long before = saved.Bytes + _written.Bytes;
            if (!isStored)
            {
                saved.Add(_written);
                _written = saved;
            }

            foreach ((byte[] key, byte[]? value) in isStored ? saved.Rows : [])
            {
                _cache.Update(key, value, backlog.BytesMax);
            }

            (_saving, _saves) = (null, _saves + 1);
            backlog.CountRows(_written.Bytes - before);
        }
    }

    private sealed class Layer
    {
        private const int RowOverheadBytes = 144;

        private static readonly Comparer<byte[]> ByteOrder = Comparer<byte[]>.Create(static (left, right) => left.AsSpan().SequenceCompareTo(right));

        private readonly SortedSet<byte[]> _order = new(ByteOrder);

        public Dictionary<byte[], byte[]?> Rows { get; } = new(BytesComparer.Instance);

        public List<(byte[] From, byte[] To)> Discarded { get; } = [];

        public long Bytes { get; private set; }

        public bool IsEmpty => Rows.Count == 0 && Discarded.Count == 0;

        public bool TryFind(ReadOnlySpan<byte> key, out byte[]? value) => Rows.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out value);

        public void Set(byte[] key, byte[]? value)
        {
            if (!Rows.TryGetValue(key, out byte[]? old))
            {
                _order.Add(key);
                Bytes += RowOverheadBytes + key.Length;
            }

            Rows[key] = value;
            Bytes += (value?.Length ?? 0) - (old?.Length ?? 0);
        }

        public void Add(Layer newer)
        {
            foreach ((byte[] key, byte[]? value) in newer.Rows)
            {
                Set(key, value);
            }

            Discarded.AddRange(newer.Discarded);
        }

        /// <param name="from">Inclusive.</param>
        /// <param name="to">Exclusive; empty for the end.</param>
        /// <param name="count">At most so many.</param>
        public List<DerivedRow> Read(byte[] from, byte[] to, int count)
        {
            List<DerivedRow> rows = [];
            if (_order.Max is not { } last || ByteOrder.Compare(from, last) > 0)
            {
                return rows;
            }

            foreach (byte[] key in _order.GetViewBetween(from, last))
            {
                if (rows.Count == count || (to.Length > 0 && ByteOrder.Compare(key, to) >= 0))
                {
                    break;
                }

                rows.Add(new DerivedRow(key, Rows[key]));
            }

            return rows;
        }
    }
}
