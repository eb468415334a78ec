using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Storage.Engine;

/// <summary>What a run of a call looked for and memory could not tell: the call is taken back, and runs again when the
/// store, or another node, has been asked for all of it.</summary>
internal sealed class ColdNeeds
{
    private const int CapacityKept = 4096;

    private readonly List<ColdKey> _keys = [];
    private readonly List<ColdElement> _elements = [];
    private readonly List<ElementPageRequest> _elementPages = [];
    private readonly List<ColdValue> _values = [];
    private readonly List<KeyName> _unleased = [];
    private long _bytes;

    // Most calls miss nothing, and ask several times.
    private bool _mayHaveAny;

    /// <summary>Keys that other nodes have to be asked for, each as often as it was opened.</summary>
    public IReadOnlyList<KeyName> Unleased => _unleased;

    /// <summary>The part of the key space that a walk needs next.</summary>
    public KeyPageRequest? KeyPage { get; set => field = Set(value); }

    /// <summary>Shards that a command run by another needs besides those that were entered.</summary>
    public ulong Shards { get; set => field = Set(value); }

    /// <summary>A thread that need not serve others: see <see cref="Abstractions.Records.KeyspaceCall.RunElsewhere"/>.
    /// </summary>
    public bool IsOfThread { get; set => field = Set(value); }

    /// <summary>Whether the call has looked at a key for which no owner answers: it is refused.</summary>
    public bool IsOutOfReach { get; set; }

    /// <summary>The fence that the call has to wait for, or null.</summary>
    public FenceKind? Fence { get; set => field = Set(value); }

    /// <summary>Whether the call may have read part of a transaction.</summary>
    public bool IsFractured { get; set => field = Set(value); }

    /// <summary>The partition of a large collection, at whose owner the call should run instead; or null.</summary>
    public ushort? ForwardTo { get; set; }

    /// <summary>What the call has to know of the keys of the cluster, or null.</summary>
    public KeyQuery? Survey { get; set => field = Set(value); }

    /// <summary>Background work that the call has to wait for, or null.</summary>
    public ICallObstacle? Obstacle { get; set => field = Set(value); }

    public bool IsEmpty => !_mayHaveAny || HasNothing();

    /// <summary>Whether other nodes have to be asked.</summary>
    public bool IsOfPeers => _unleased.Count > 0 || Fence is not null || Survey is not null || IsFractured;

    /// <summary>Whether the store has all that is missing.</summary>
    public bool IsOfStore => Shards == 0 && Obstacle is null && !IsOfThread && !HasNoData && !IsOfPeers;

    /// <summary>Whether no data is missing, so that the call may run again at once.</summary>
    public bool IsAtHand => HasNoData && _unleased.Count == 0;

    /// <summary>Whether whole keys have to be read from the store.</summary>
    public bool HasKeys => _keys.Count > 0;

    /// <summary>A collection of which something is missing.</summary>
    public KeyEntry? Collection => _elementPages.Count > 0 ? _elementPages[0].Entry : _elements.Count > 0 ? _elements[0].Entry : null;

    private bool HasNoData =>
        _keys.Count == 0 && _elements.Count == 0 && _elementPages.Count == 0 && _values.Count == 0 && KeyPage is null;

    /// <summary>Limits the memory of the misses that one run notes. The next run finds the others again.</summary>
    public Func<long>? BytesMax { private get; set; }

    public void Add(in ColdKey key) => Note(_keys, key, key.Name);

    public void Add(in ColdElement element) => Note(_elements, element, element.Suffix);

    public void Add(ElementPageRequest page) => Note(_elementPages, page, page.Bound);

    public void Add(in ColdValue value) => Note(_values, value, []);

    public void Add(KeyName unleased) => _unleased.Add(Set(unleased));

    /// <summary>Asks for the missing keys without their page rows. A handler that needs those after all misses again.</summary>
    public void SkipValues()
    {
        foreach (ref ColdKey key in CollectionsMarshal.AsSpan(_keys))
        {
            key = key with { SkipsValue = true };
        }
    }

    /// <summary>A rename was rolled back: what is missing of the collection is loaded under its old name.</summary>
    public void Retarget(Collection elements, KeyEntry entry)
    {
        foreach (ref ColdElement element in CollectionsMarshal.AsSpan(_elements))
        {
            element = element.Elements == elements ? element with { Entry = entry } : element;
        }

        foreach (ref ElementPageRequest page in CollectionsMarshal.AsSpan(_elementPages))
        {
            page = page.Elements == elements ? page with { Entry = entry } : page;
        }
    }

    /// <summary>The same for a value.</summary>
    public void RetargetValues(KeyEntry destination, KeyEntry source)
    {
        foreach (ref ColdValue value in CollectionsMarshal.AsSpan(_values))
        {
            value = value.Entry == destination ? value with { Entry = source } : value;
        }
    }

    public void Clear()
    {
        if (!IsEmpty)
        {
            _keys.Clear();
            _elements.Clear();
            _keys.Capacity = Math.Min(_keys.Capacity, CapacityKept);
            _elements.Capacity = Math.Min(_elements.Capacity, CapacityKept);
            _elementPages.Clear();
            _values.Clear();
            _unleased.Clear();
            KeyPage = null;
            Fence = null;
            Obstacle = null;
            Survey = null;
            ForwardTo = null;
            Shards = 0;
            IsOfThread = IsOutOfReach = IsFractured = false;
        }

        _mayHaveAny = false;
    }

    /// <summary>Makes the request for a parked call, which from now on pins the collections that it asks parts of;
    /// the locks of the call's shards are held.</summary>
    public ColdRequest For(CallTicket ticket)
    {
        ticket.Supplies.Misses++;
        ticket.Supplies.ElementMisses += _elements.Count + _elementPages.Count > 0 ? 1 : 0;
        foreach (ColdElement element in _elements)
        {
            ticket.Supplies.Pin(element.Entry);
        }

        foreach (ElementPageRequest page in _elementPages)
        {
            ticket.Supplies.Pin(page);
        }

        return new ColdRequest(
            ticket.ResumeHere, ticket.Supplies, [.. _keys], KeyPage, [.. _elements], [.. _elementPages], [.. _values]);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool HasNothing() => Shards == 0 && Obstacle is null && !IsOfThread && HasNoData && !IsOfPeers;

    private T Set<T>(T need)
    {
        _mayHaveAny = true;
        return need;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Note<T>(List<T> misses, T miss, byte[] name)
    {
        _bytes = HasNoData ? 0 : _bytes;
        if (BytesMax is null || _bytes <= BytesMax())
        {
            misses.Add(Set(miss));
            _bytes += CallSupplies.ItemBytes + name.Length;
        }
    }
}
