using System.Runtime.CompilerServices;
using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Bounds the memory of a call that reads much. A parked call keeps all that was loaded for it, so that its next run makes progress.
/// Once that exceeds its allowance, the call reads the store itself, under its locks, and caches only what it read last.
/// </summary>
/// <remarks>Under the locks nothing is unloaded, and a checkpoint only writes what memory also has, so the store is current for
/// whatever memory lacks. The call runs like a long script: on a pool thread, with other calls parked behind it.</remarks>
internal sealed class DirectReads(EngineCall call, KeyspaceData data, ColdReader reader)
{
    /// <summary>Pages are searched linearly.</summary>
    private const int PagesMax = 16;

    /// <summary>Many commands miss twice whatever others do.</summary>
    private const int LostRacesMax = 2;

    private Cache? _cache;
    private HeapMeter _loaded = new(data.Room);

    public bool IsActive => _cache is not null;

    /// <summary>The bytes that may be loaded for a call before it reads directly.</summary>
    public long Allowance => Limits.WorkingBytes(data.Memory.BytesMax) / 4;

    /// <summary>See <see cref="ColdNeeds.BytesMax"/>. Misses beyond the allowance would not be loaded anyway.</summary>
    public long MissedBytesMax() => call.Session is null || _cache is not null ? long.MaxValue : Allowance;

    public void Begin(CallTicket? ticket)
    {
        _cache = null;
        if (ticket is { Supplies.ReadsDirectly: true })
        {
            _cache = new Cache();
        }
    }

    public void End() => _cache = null;

    /// <summary>Decides how a call gets what it has missed.</summary>
    /// <returns>True if it reads directly from now on, and can be retried at once.</returns>
    public bool TryStart(CallSupplies supplies)
    {
        supplies.IsInUse = true;
        bool starts = supplies.IsExhausted;
        supplies.ReadsDirectly |= starts;
        supplies.Allowance = supplies.ReadsDirectly ? call.WriteLimit : Allowance;
        return starts;
    }

    /// <summary>Whether a write should load what it has missed without releasing its locks. The consumers of a queue all load the same
    /// first element, which only one of them gets: without this, each pop would cost a read per consumer.</summary>
    public bool IsStarving(CallTicket ticket)
    {
        if (call.Needs is not { IsOfStore: true, Collection: { } entry })
        {
            return false;
        }

        // A long walk still gives way to others.
        ticket.Supplies.NoteMiss(entry);
        return ticket is { MustNotBlock: false, Supplies: { LostRaces: >= LostRacesMax, Misses: < CallPages.MissesMax, IsExhausted: false } };
    }

    /// <summary>Provides what a command of a script or transaction has missed, without parking the call.</summary>
    public void SupplyNow(CallTicket ticket)
    {
        if (TryStart(ticket.Supplies))
        {
            Begin(ticket);
        }
        else
        {
            reader.ReadAtOnce(call.Needs.For(ticket));
        }

        call.Needs.Clear();
    }

    public ElementPage ReadPage(ElementPageRequest request)
    {
        if (_cache!.Pages.Find(request.Elements, request.Bound, request.Reverse) is not { } page)
        {
            page = ReadRange(request);
            MakeRoom(Math.Max(page.CountBytes(), Allowance / PagesMax)).Pages.Add(request, page);
        }

        return page;
    }

    /// <summary>Forgets the page that was read last.</summary>
    public void Drop(KeyEntry entry, ElementPage page) => _cache!.Pages.Remove(entry.Elements!, page);

    public ElementPage ReadRange(ElementPageRequest request) => reader.Elements.Read(request);

    /// <returns>False if memory knows the element.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool TryReadElement(KeyEntry entry, ReadOnlySpan<byte> suffix, out RecordState state)
    {
        bool isUnknown = entry.Elements?.Knows(suffix) == false;
        state = isUnknown ? reader.Elements.Read(entry, suffix) : default;
        return isUnknown;
    }

    /// <summary>Reads a key that is not in memory. It is loaded only if it may be changed, by the command or by expiry.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public KeyEntry ReadKey(scoped in KeyIdentity key, bool isReadOnly)
    {
        byte[] name = key.Name.ToArray();
        if (isReadOnly && _cache!.Keys.TryGetValue(name, out KeyEntry? cached))
        {
            return cached;
        }

        if (isReadOnly && reader.CopyWithoutLoading(key.Partition, name) is { IsRetained: false } copy && copy.Attention > call.Now)
        {
            copy.LastUsedSeconds = (uint)(call.Now / 1000);
            _loaded.Add(copy.Cost);
            return MakeRoom(copy.Cost).Keys[name] = copy;
        }

        KeyEntry entry = reader.Load(new ColdKey(key.Hash, key.Partition, name).HeadOnly(), supplies: null, mayEvict: false);
        _loaded.Add(entry.Cost);
        return entry;
    }

    private Cache MakeRoom(long bytes)
    {
        _cache = _cache!.Bytes >= Allowance ? new Cache() : _cache;
        _cache.Bytes += bytes;
        return _cache;
    }

    private sealed class Cache
    {
        public readonly ElementPageCache Pages = new();
        public readonly Dictionary<byte[], KeyEntry> Keys = new(SuffixComparer.Instance);
        public long Bytes;
    }
}
