using Marekvs.Abstractions;

namespace Marekvs.Modules.Tracking;

/// <summary>Which keys have been read by which connections. Keys with different locks are used at the same time.</summary>
internal sealed class TrackedKeys
{
    private const int Stripes = 32;

    // About what the table's entry, the name's array, its place in the order and the set of readers take.
    private const int KeyBytes = 144;
    private const int ReaderBytes = 48;

    private readonly Stripe[] _stripes = [.. Enumerable.Range(0, Stripes).Select(_ => new Stripe())];
    private readonly Func<long, bool> _isThere;
    private long _keys;
    private long _items;
    private long _nameBytes;
    private int _next;

    /// <summary>Creates an empty table.</summary>
    /// <param name="isThere">Tells whether a connection is still there.</param>
    public TrackedKeys(Func<long, bool> isThere) => _isThere = isThere;

    /// <summary>Keys.</summary>
    public long Count => Interlocked.Read(ref _keys);

    /// <summary>Keys, each times its readers.</summary>
    public long Items => Interlocked.Read(ref _items);

    /// <summary>An estimate of its memory.</summary>
    public long Bytes => Interlocked.Read(ref _nameBytes) + (Count * KeyBytes) + (Items * ReaderBytes);

    /// <summary>Notes that a connection has read a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="reader">The connection.</param>
    public void Add(ReadOnlySpan<byte> key, long reader)
    {
        Stripe stripe = StripeOf(key);
        lock (stripe.Lock)
        {
            if (!stripe.Lookup.TryGetValue(key, out KeyReaders? readers))
            {
                LinkedListNode<byte[]> name = stripe.Order.AddLast(key.ToArray());
                stripe.Keys.Add(name.Value, new KeyReaders(reader, name));
                Interlocked.Increment(ref _keys);
                Interlocked.Increment(ref _items);
                Interlocked.Add(ref _nameBytes, key.Length);
                return;
            }

            int before = readers.Count;
            readers.Add(reader, _isThere);
            Interlocked.Add(ref _items, readers.Count - before);
        }
    }

    /// <summary>Takes a key out.</summary>
    /// <param name="key">The key.</param>
    /// <returns>Who has read it, or null.</returns>
    public KeyReaders? Take(ReadOnlySpan<byte> key)
    {
        Stripe stripe = StripeOf(key);
        lock (stripe.Lock)
        {
            return stripe.Lookup.Remove(key, out _, out KeyReaders? readers) ? Forget(stripe, readers) : null;
        }
    }

    /// <summary>Takes one of the older keys out.</summary>
    /// <param name="key">The key.</param>
    /// <returns>Who has read it; null when there is none.</returns>
    public KeyReaders? TakeAny(out byte[] key)
    {
        for (int i = 0; i < Stripes; i++)
        {
            Stripe stripe = _stripes[(uint)Interlocked.Increment(ref _next) % Stripes];
            lock (stripe.Lock)
            {
                if (stripe.Order.First is { } oldest && stripe.Keys.Remove(key = oldest.Value, out KeyReaders? readers))
                {
                    return Forget(stripe, readers);
                }
            }
        }

        key = [];
        return null;
    }

    /// <summary>Forgets everything.</summary>
    public void Clear()
    {
        foreach (Stripe stripe in _stripes)
        {
            lock (stripe.Lock)
            {
                foreach (KeyReaders readers in stripe.Keys.Values)
                {
                    Forget(stripe, readers);
                }

                stripe.Keys = new(BytesComparer.Instance);
            }
        }
    }

    private KeyReaders Forget(Stripe stripe, KeyReaders readers)
    {
        stripe.Order.Remove(readers.Name);
        Interlocked.Add(ref _nameBytes, -readers.Name.Value.Length);
        Interlocked.Decrement(ref _keys);
        Interlocked.Add(ref _items, -readers.Count);
        return readers;
    }

    private Stripe StripeOf(ReadOnlySpan<byte> key) =>
        _stripes[(uint)BytesComparer.Instance.GetHashCode(key) % Stripes];

    private sealed class Stripe
    {
        public Lock Lock { get; } = new();

        public Dictionary<byte[], KeyReaders> Keys { get; set; } = new(BytesComparer.Instance);

        /// <summary>The keys, oldest first. A dictionary reuses its free slots, so its own first key is often the newest.</summary>
        public LinkedList<byte[]> Order { get; } = new();

        public Dictionary<byte[], KeyReaders>.AlternateLookup<ReadOnlySpan<byte>> Lookup =>
            Keys.GetAlternateLookup<ReadOnlySpan<byte>>();
    }
}
