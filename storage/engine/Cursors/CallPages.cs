using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>The parts of paged collections that were read for one call, and those that it still needs.</summary>
internal sealed class CallPages(KeyspaceData data, ColdReader reader, ColdNeeds needs, CallEffects effects, DirectReads direct)
{
    /// <summary>A call that was put aside so often, and may want other data in each run, reads the store itself.</summary>
    public const int MissesMax = 8;

    private const int MuchBytes = 256 * 1024;

    /// <summary>What one run may read without being parked. It holds its locks meanwhile.</summary>
    private const int AtOnceBytesMax = 128 * 1024;

    /// <summary>The least that a read counts towards that.</summary>
    private const int AtOnceBytesMin = 4096;

    private CallTicket? _ticket;
    private long _atOnceBytes;
    private bool _isReading;
    private bool _runsCommands;

    /// <summary>Whether walks read the store at once, since the call cannot be put aside.</summary>
    public bool ReadsAtOnce { get; set; }

    /// <summary>Whether the call has loaded more than a few short walks take.</summary>
    public bool HasLoadedMuch => _ticket?.Supplies.Bytes > MuchBytes;

    /// <summary>Whether full pages are likely to spare the call more runs.</summary>
    public bool WantsFullPages => HasLoadedMuch || _ticket?.Supplies.ElementMisses >= MissesMax - 2;

    /// <summary>Whether this run may have loaded elements, for which others have to be unloaded when it ends.</summary>
    public bool HasReadAtOnce => _atOnceBytes > 0;

    /// <summary>Another call begins.</summary>
    public void Begin(CallTicket? ticket, bool isReading, bool runsCommands)
    {
        (_isReading, _runsCommands, _atOnceBytes) = (isReading, runsCommands, 0);
        if (_ticket != ticket)
        {
            _ticket = ticket;
        }
    }

    /// <summary>The part of a paged collection that tells what the store has next from a bound on, or before it in
    /// reverse; noted as missing when the call does not have it.</summary>
    public ElementPage? Find(KeyEntry entry, byte tag, byte[] bound, bool reverse) => Find(
        entry, tag, bound, reverse,
        direct.IsActive ? ElementPageCache.BytesAtLeast : (int)Math.Min(direct.Allowance, Supplies.ElementPages.BytesFor(entry.Elements!)));

    /// <summary>As the other; what is missing is asked for up to a size, and forwards up to a suffix.</summary>
    public ElementPage? Find(KeyEntry entry, byte tag, byte[] bound, bool reverse, int bytes, int rows = int.MaxValue, byte[]? end = null)
    {
        Collection elements = entry.Elements!;
        ElementPage? page = direct.IsActive ? null : Supplies.ElementPages.Find(elements, bound, reverse);
        if (page is not null)
        {
            return page;
        }

        ElementPageRequest request =
            new ElementPageRequest(entry, elements, elements.Generation, elements.TrimVersion, tag, bound, reverse, bytes) { RowsMax = rows }.Until(end);
        if (direct.IsActive)
        {
            return direct.ReadPage(request);
        }

        if (ReadsAtOnce || (MissesInVain && _runsCommands && effects.Records > 0 && !Supplies.IsExhausted))
        {
            return reader.LoadPage(request, Supplies);
        }

        if (MayReadAtOnce(request.ExpectedBytes) && reader.AtOnce.TryRead(request) is { } read)
        {
            Supplies.Pin(request);
            Supplies.Add(request, read);
            return read;
        }

        needs.Add(request);
        return null;
    }

    /// <inheritdoc cref="KeyspaceData.IsMedium"/>
    public bool IsMedium(KeyEntry entry) => data.IsMedium(entry.Elements!);

    /// <inheritdoc cref="RunRules.Length"/>
    public int RunLength => data.Runs.Length;

    /// <summary>Looks for an element of a paged collection that memory does not know, or notes it as missing.</summary>
    /// <returns>Whether it has been loaded.</returns>
    public bool TryLoad(KeyEntry entry, ReadOnlySpan<byte> suffix)
    {
        Collection elements = entry.Elements!;
        if (MayReadAtOnce(elements.AverageBytes) && reader.AtOnce.TryRead(entry, suffix) is { } state)
        {
            if (state.IsEmpty && _isReading)
            {
                return false;
            }

            elements.Load(suffix, state);
            data.ShardOf(entry.Partition).Account(entry);
            return true;
        }

        if (!MissesInVain || reader.HasElement(entry, suffix))
        {
            needs.Add(new ColdElement(entry, elements, elements.Generation, suffix.ToArray()));
        }

        return false;
    }

    /// <summary>Loads an element of a page that the call has, for <see cref="Abstractions.Records.ElementCursor.Retain"/>.</summary>
    public void Retain(Collection elements, byte[] suffix, in RecordState state)
    {
        // After a miss, memory may hold writes over stored elements that were taken for absent.
        if (!_isReading && needs.IsEmpty && !elements.Knows(suffix))
        {
            elements.Load(suffix, state);
        }
    }

    /// <summary>Keeps a page in its collection. It is counted now, because a read never commits the key.</summary>
    public void Adopt(KeyEntry entry, ElementPage page)
    {
        entry.Elements!.Adopt(page);
        data.ShardOf(entry.Partition).Account(entry);
    }

    /// <summary>Loads the elements that a call which <see cref="ReadsAtOnce"/> has missed.</summary>
    /// <returns>Whether there were any, so that it has to run again.</returns>
    public bool LoadMissing()
    {
        if (needs.IsEmpty)
        {
            return false;
        }

        ColdElement[] missing = needs.For(_ticket!).Elements;
        Invariant.That(missing.Length > 0, "a call that cannot be parked reads nothing but elements of its key");
        foreach (ColdElement element in missing.Where(static element => !element.Elements.Knows(element.Suffix)))
        {
            Supplies.Pin(element);
            reader.LoadElement(element.Entry, element.Suffix);
        }

        return true;
    }

    /// <summary>Lets go of a page the call needs no more.</summary>
    /// <remarks>A write that has missed often keeps it. Its removals can join the runs that it has divided, so it would load and drop
    /// the same page forever.</remarks>
    public void Drop(KeyEntry entry, ElementPage page)
    {
        if (direct.IsActive)
        {
            direct.Drop(entry, page);
        }
        else if (!MissesInVain)
        {
            Supplies.ElementPages.Remove(entry.Elements!, page);
            Supplies.Bytes -= CallSupplies.ItemBytes + page.CountBytes();
        }
    }

    /// <summary>The runs of a kind of elements in a paged collection.</summary>
    public ElementRuns RunsOf(KeyEntry entry, byte tag) =>
        entry.Elements!.Runs.Of(tag, data.Runs, entry.Elements.CountOf(tag));

    /// <summary>Has the call wait for a <see cref="RunDivision"/>.</summary>
    /// <returns>False if it has to divide the run itself.</returns>
    public bool TryAwaitDivision(KeyEntry entry, ElementRuns runs, byte[] low, int pageBytes)
    {
        if (ReadsAtOnce || _ticket!.Division?.Restarts >= MissesMax)
        {
            return false;
        }

        Collection elements = entry.Elements!;
        var first = new ElementPageRequest(entry, elements, elements.Generation, elements.TrimVersion, runs.Tag, low, Reverse: false, pageBytes);
        needs.Obstacle = _ticket.Division = new RunDivision(data, reader, first, runs, previous: _ticket.Division, direct.IsActive);
        return true;
    }

    /// <summary>A collection was divided further, which the store should know.</summary>
    public void KeepRuns(KeyEntry entry) => data.ShardOf(entry.Partition).MarkDirty(entry);

    /// <summary>The range of the store that the call asked for with <see cref="RequestRange"/>, if it was given.</summary>
    public ElementPage? FindRange(KeyEntry entry, byte tag, byte[] low, byte[] high, int bytesMax) =>
        Supplies.ElementPages.FindRange(entry.Elements!, low, high) ??
        (direct.IsActive ? direct.ReadRange(RangeRequest(entry, tag, low, high, bytesMax)) : null);

    /// <summary>Notes a range of the store as missing.</summary>
    public void RequestRange(KeyEntry entry, byte tag, byte[] low, byte[] high, int bytesMax) =>
        needs.Add(RangeRequest(entry, tag, low, high, bytesMax));

    /// <summary>Where the call draws from a paged collection.</summary>
    public DrawWindows DrawWindowsOf(Collection elements, Random random) => Supplies.DrawWindows.Of(elements, random);

    private static ElementPageRequest RangeRequest(KeyEntry entry, byte tag, byte[] low, byte[] high, int bytesMax) =>
        new(entry, entry.Elements!, entry.Elements!.Generation, entry.Elements.TrimVersion, tag, low, Reverse: false, bytesMax, high);

    /// <remarks>After a miss, memory may hold writes over stored elements that were taken for absent.</remarks>
    private bool MayReadAtOnce(long bytes) =>
        _ticket is not null && needs.IsEmpty && !direct.IsActive && (_atOnceBytes += Math.Max(AtOnceBytesMin, bytes)) <= AtOnceBytesMax;

    private CallSupplies Supplies => _ticket!.Supplies;

    /// <summary>Whether to put the call aside once more may not help: what it writes to a list or a stream is named after the
    /// time, so each run may miss something else.</summary>
    private bool MissesInVain => _ticket?.Supplies.ElementMisses >= MissesMax && (_runsCommands || !_isReading) && needs.IsEmpty;
}
