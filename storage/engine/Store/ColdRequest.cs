namespace Marekvs.Storage.Engine;

/// <summary>What the store is to be asked for one parked call.</summary>
/// <param name="Resume">Lets the call run again.</param>
/// <param name="Supplies">Keep what is brought in memory.</param>
/// <param name="Keys">Keys.</param>
/// <param name="KeyPage">A part of the key space.</param>
/// <param name="Elements">Elements of collections larger than memory.</param>
/// <param name="ElementPages">Runs of such elements.</param>
/// <param name="Values">Paged values, or parts of them.</param>
internal sealed record ColdRequest(
    Action Resume,
    CallSupplies Supplies,
    ColdKey[] Keys,
    KeyPageRequest? KeyPage,
    ColdElement[] Elements,
    ElementPageRequest[] ElementPages,
    ColdValue[] Values);

/// <summary>A key a call needs that may be in the store.</summary>
internal readonly record struct ColdKey(ulong Hash, ushort Partition, byte[] Name)
{
    /// <summary>Whether a paged value stays on disk even if it is short enough to be loaded with its key.</summary>
    public bool SkipsValue { get; init; }

    /// <summary>Whether a collection is paged even if it is small enough to be loaded with its key.</summary>
    public bool SkipsElements { get; init; }

    /// <summary>The same key, for a write that has to hold very many.</summary>
    public ColdKey HeadOnly() => this with { SkipsValue = true, SkipsElements = true };
}

/// <summary>A run of head rows a call needs from the store.</summary>
internal sealed record KeyPageRequest(int Space, ulong From, int Rows, ulong Last = KeyHash.Last, long NameBytes = Abstractions.Limits.ScanBatchBytes)
{
    /// <summary>The ranges of hashes that have keys, in order. A scan between them would step over all deleted rows.</summary>
    public IReadOnlyList<(ulong From, ulong To)> Occupied { get; init; } = [(From, Last + 1)];

    /// <summary>The store's version when <see cref="Occupied"/> was determined. The page is outdated as soon as that is.</summary>
    public long? StoreVersion { get; init; }
}

/// <summary>An element of a paged collection that may be in the store.</summary>
internal readonly record struct ColdElement(KeyEntry Entry, Collection Elements, int Generation, byte[] Suffix);

/// <summary>A run of stored elements of one kind: from <paramref name="Bound"/> on, or, in reverse, all that lie
/// before it; up to about <paramref name="Bytes"/>, and not beyond <paramref name="End"/> if that is given.</summary>
internal sealed record ElementPageRequest(
    KeyEntry Entry,
    Collection Elements,
    int Generation,
    int TrimVersion,
    byte Tag,
    byte[] Bound,
    bool Reverse,
    int Bytes,
    byte[]? End = null)
{
    /// <summary>The page also ends after so many rows.</summary>
    public int RowsMax { get; init; } = int.MaxValue;

    /// <summary>Whether it belongs to a forward pass that will not read its rows again, and so bypasses the store's cache.</summary>
    public bool IsReadOnce { get; init; }

    /// <summary>Where the page of a walk ends at the latest: the store need not be read further.</summary>
    public byte[]? Limit { get; private init; } = End ?? Elements.ResidentRanges.NextAfter(Tag, Bound, Reverse);

    /// <summary>The first suffix that it may cover.</summary>
    public byte[] Low => Reverse ? Limit ?? [Tag] : Bound;

    /// <summary>The suffix behind the last that it may cover.</summary>
    public byte[] High => Reverse ? Bound : Limit ?? [(byte)(Tag + 1)];

    /// <summary>About how much it reads.</summary>
    public long ExpectedBytes => Math.Min(Math.Min(Bytes, Elements.PayloadBytes), RowsMax * Elements.AverageBytes);

    /// <summary>The same forward request, for a walk that needs nothing from a suffix on.</summary>
    public ElementPageRequest Until(byte[]? end) => end is null || Limit?.AsSpan().SequenceCompareTo(end) < 0 ? this : this with { Limit = end };
}
