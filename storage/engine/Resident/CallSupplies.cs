namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// What the store's readers brought for one parked call, kept until the call ends, so that running again makes
/// progress. A reader may still be busy when its call is given up: what comes after <see cref="Release"/> is let go at
/// once.
/// </summary>
internal sealed class CallSupplies
{
    /// <summary>The memory of a request for one key, element or page, and of its pin.</summary>
    public const int ItemBytes = 256;

    private readonly Lock _lock = new();
    private readonly List<KeyEntry> _entries = [];
    private readonly List<ElementPin> _pins = [];
    private readonly List<Collection> _scanned = [];
    private (KeyEntry? Entry, long Version) _missed;
    private bool _isReleased;

    /// <summary>Whether a command has used them, so that the next one needs new ones.</summary>
    public bool IsInUse { get; set; }

    /// <summary>How often the store was read for the call.</summary>
    public int Misses { get; set; }

    /// <summary>How often the call was put aside for parts of collections.</summary>
    public int ElementMisses { get; set; }

    /// <summary>How often it has missed again in a collection that others had changed meanwhile.</summary>
    public int LostRaces { get; private set; }

    /// <summary>The memory of what was loaded for the call.</summary>
    public long Bytes { get; set; }

    /// <summary>The value of <see cref="Bytes"/> at which readers leave the rest of a request unread.</summary>
    public long Allowance { get; set; } = long.MaxValue;

    public bool IsExhausted => Bytes >= Allowance;

    /// <summary>Whether the call has exhausted its allowance, and reads the store itself.</summary>
    public bool ReadsDirectly { get; set; }

    /// <summary>Why reading failed; the call gets it instead of an answer.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Key rows for a walk over the keyspace.</summary>
    public KeyPageCache KeyPages { get; } = new();

    /// <summary>Elements for walks over paged collections.</summary>
    public ElementPageCache ElementPages { get; private set; } = new();

    /// <summary>Where draws from paged collections look for elements.</summary>
    public DrawWindowCache DrawWindows { get; } = new();

    /// <summary>Counts <see cref="LostRaces"/>; the lock of the key is held.</summary>
    public void NoteMiss(KeyEntry entry)
    {
        LostRaces += _missed.Entry == entry && _missed.Version != entry.Version ? 1 : 0;
        (_missed, IsInUse) = ((entry, entry.Version), true);
    }

    /// <summary>Keeps a key in memory until the call has run.</summary>
    public void Pin(KeyEntry entry)
    {
        lock (_lock)
        {
            if (!_isReleased && (_entries.Count == 0 || !ReferenceEquals(_entries[^1], entry)))
            {
                Interlocked.Increment(ref entry.Pins);
                _entries.Add(entry);
                IsInUse = true;
            }
        }
    }

    /// <summary>Keeps an element in memory, once it is there; the lock of its key is held.</summary>
    public void Pin(in ColdElement element)
    {
        Pin(element.Entry);
        lock (_lock)
        {
            if (!_isReleased)
            {
                _pins.Add(element.Elements.Pins.Add(element.Suffix));
            }
        }
    }

    /// <summary>Keeps what changes in a collection in memory, so that pages read from now on stay true.</summary>
    public void Pin(ElementPageRequest page)
    {
        Pin(page.Entry);
        lock (_lock)
        {
            if (!_isReleased)
            {
                Interlocked.Increment(ref page.Elements.Scans);
                _scanned.Add(page.Elements);
            }
        }
    }

    public void Add(KeyPage page)
    {
        lock (_lock)
        {
            if (!_isReleased)
            {
                KeyPages.Add(page);
                IsInUse = true;
            }
        }
    }

    public void Add(ElementPageRequest request, ElementPage page)
    {
        lock (_lock)
        {
            if (!_isReleased)
            {
                ElementPages.Add(request, page);
                Bytes += ItemBytes + page.CountBytes();
            }
        }
    }

    public void Fail(Exception failure)
    {
        lock (_lock)
        {
            Failure = failure;
            IsInUse = true;
        }
    }

    /// <summary>The call is over.</summary>
    public void Release()
    {
        lock (_lock)
        {
            _isReleased = true;
            Unpin();
        }
    }

    /// <summary>Lets go of what was loaded so far.</summary>
    public void Unpin()
    {
        lock (_lock)
        {
            foreach (KeyEntry entry in _entries)
            {
                Interlocked.Decrement(ref entry.Pins);
            }

            foreach (ElementPin pin in _pins)
            {
                pin.Release();
            }

            foreach (Collection elements in _scanned)
            {
                Interlocked.Decrement(ref elements.Scans);
            }

            // An idle reader thread may still refer to its last request.
            ElementPages = _scanned.Count > 0 ? new ElementPageCache() : ElementPages;
            _entries.Clear();
            _pins.Clear();
            _scanned.Clear();
            Bytes = 0;
        }
    }
}
