using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>The key types and record kinds the modules brought.</summary>
public sealed class KeyTypeCatalog
{
    private const byte ReservedTags = 31;

    private readonly List<KeyType> _types = [];
    private readonly RecordKind?[] _kinds = new RecordKind?[256];
    private readonly KeyType?[] _typeOfTag = new KeyType?[256];
    private readonly bool[] _isDerived = new bool[256];
    private readonly bool[] _isDependent = new bool[256];
    private readonly bool[] _isContent = [.. Enumerable.Range(0, 256).Select(static tag => tag is not (StorageKeys.ElementDeadlineTag or StorageKeys.RunTag))];

    /// <summary>Creates an empty catalog.</summary>
    public KeyTypeCatalog() =>
        _isDerived[StorageKeys.ElementDeadlineTag] = _isDerived[StorageKeys.RunTag] = true;

    /// <summary>The types, in the order in which one masks another.</summary>
    public IReadOnlyList<KeyType> Types => _types;

    /// <summary>The types other than <see cref="Single"/>, in that order.</summary>
    internal KeyType[] Collections { get; private set; } = [];

    /// <summary>
    /// A hash of everything about types and kinds that decides what a record means. Nodes with different ones would
    /// merge what one of them does not understand.
    /// </summary>
    public ulong Fingerprint => FingerprintOf(_ => true);

    /// <summary>The kinds of records that are journaled, by their tags.</summary>
    internal IEnumerable<KnownRecordKind> Kinds => _types
        .SelectMany(type => type.Kinds, (type, kind) =>
            new KnownRecordKind(kind.Tag, kind.Name, (ushort)HashOf(Describe(type, kind)), IsInUse: false))
        .OrderBy(kind => kind.Tag);

    /// <summary>The record kinds of <see cref="Collections"/>.</summary>
    internal RecordKind[] ElementKinds { get; private set; } = [];

    /// <summary>The tags of kinds that are asked for ranks.</summary>
    internal IEnumerable<byte> RankedTags => _kinds.OfType<RecordKind>().Where(kind => kind.IsRanked).Select(kind => kind.Tag);

    /// <summary>The one type whose keys are single records, or null.</summary>
    public KeyType? Single { get; private set; }

    /// <summary>Adds a type.</summary>
    /// <param name="type">The type.</param>
    /// <returns>Null, or in words what it collides with; nothing was added then.</returns>
    public string? TryAdd(KeyType type)
    {
        ArgumentNullException.ThrowIfNull(type);
        KeyType? rival = _types.Find(t => t.Name == type.Name || t.Order == type.Order);
        if (rival is not null)
        {
            return $"key type \"{type.Name}\" (order {type.Order}) collides with \"{rival.Name}\" (order {rival.Order})";
        }

        if (type.IsSingle && Single is not null)
        {
            return $"key type \"{type.Name}\" is a single record, but \"{Single.Name}\" already is; use an element with an empty name";
        }

        RecordKind[] indexes = [.. type.Kinds.Where(kind => kind.Index is not null).Select(kind => kind.Index!.Kind)];
        if (type.IsSingle && indexes.Length > 0)
        {
            return $"key type \"{type.Name}\" is a single record, which has no order to index";
        }

        if (type.Kind.IsDependent)
        {
            return $"record kind \"{type.Kind.Name}\" is the first of its type, and cannot be dependent";
        }

        foreach (RecordKind kind in type.Kinds.Concat(indexes))
        {
            if (IsReserved(kind.Tag))
            {
                return $"record kind \"{kind.Name}\" uses tag {kind.Tag}, which is reserved";
            }

            if (_kinds[kind.Tag] is RecordKind other)
            {
                return $"record kind \"{kind.Name}\" uses tag {kind.Tag}, which \"{other.Name}\" has";
            }
        }

        if (type.IsSingle)
        {
            Single = type;
        }

        foreach (RecordKind kind in type.Kinds)
        {
            _kinds[kind.Tag] = kind;
            _typeOfTag[kind.Tag] = type;
            (_isDependent[kind.Tag], _isContent[kind.Tag]) = (kind.IsDependent, !kind.IsDependent);
        }

        foreach (RecordKind index in indexes)
        {
            _kinds[index.Tag] = index;
            _typeOfTag[index.Tag] = type;
            (_isDerived[index.Tag], _isContent[index.Tag]) = (true, false);
        }

        _types.Add(type);
        _types.Sort((left, right) => left.Order.CompareTo(right.Order));
        Collections = [.. _types.Where(t => !t.IsSingle)];
        ElementKinds = [.. Collections.SelectMany(t => t.Kinds)];
        return null;
    }

    /// <summary>The hash of some of the kinds.</summary>
    /// <param name="isIncluded">Tells them by their tags.</param>
    internal ulong FingerprintOf(Predicate<byte> isIncluded) => HashOf(string.Join('\n', _types
        .SelectMany(type => type.Kinds.Where(kind => isIncluded(kind.Tag)), Describe)
        .Order(StringComparer.Ordinal)));

    /// <summary>Whether a tag is the engine's own.</summary>
    internal static bool IsReserved(byte tag) => tag is <= ReservedTags or StorageKeys.RegisterTag or byte.MaxValue;

    /// <summary>The kind with a tag, or null.</summary>
    internal RecordKind? KindOf(byte tag) => _kinds[tag];

    /// <summary>Whether records under a tag are derived from others: index entries, element deadlines, runs.</summary>
    internal bool IsDerived(byte tag) => _isDerived[tag];

    /// <summary>See <see cref="RecordKind.IsDependent"/>.</summary>
    internal bool IsDependent(byte tag) => _isDependent[tag];

    /// <summary>Whether a record under a tag makes its key exist.</summary>
    internal bool IsContent(byte tag) => _isContent[tag];

    /// <summary><see cref="IsContent"/> for each tag.</summary>
    internal ReadOnlySpan<bool> ContentTags => _isContent;

    /// <summary><see cref="IsDependent"/> for each tag.</summary>
    internal ReadOnlySpan<bool> DependentTags => _isDependent;

    /// <summary>The type a kind belongs to, or null.</summary>
    internal KeyType? TypeOf(byte tag) => _typeOfTag[tag];

    /// <summary>Which type a collection shows that has an element with a tag besides those of some type.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal KeyType? Shown(KeyType? other, byte tag) =>
        IsContent(tag) && _typeOfTag[tag] is { } type && (other is null || type.Order < other.Order) ? type : other;

    /// <summary>The type with an order, or null.</summary>
    internal KeyType? TypeOfOrder(byte order) => _types.Find(type => type.Order == order);

    private static string Describe(KeyType type, RecordKind kind) =>
        $"{type.Name}/{type.Order}/{type.IsSingle}/{kind.Tag}/{kind.Name}/{kind.Order}/{kind.Merge is null}" +
        (kind.MergeVersion == 0 ? "" : $"/{kind.MergeVersion}");

    private static ulong HashOf(string text) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text));
}
