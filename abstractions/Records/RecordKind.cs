using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Records;

/// <summary>
/// A kind of record: the tag byte that stands in its storage key and how concurrent payloads meet. The tag reaches
/// disk and wire, so it is never reused; 128 and above are free for third parties.
/// </summary>
public sealed class RecordKind
{
    /// <summary>Defines a kind.</summary>
    /// <param name="tag">1 to 255; unique on a node.</param>
    /// <param name="name">For messages and the fingerprint that nodes compare.</param>
    /// <param name="merge">
    /// Null for a dotted cell, whose newest live dot is visible and whose counter slots add up (see <see cref="Cell"/>);
    /// else the join of two payloads, the record's dot being the newer of the two.
    /// </param>
    /// <param name="index">A second order in which elements of this kind can be walked, or null.</param>
    public RecordKind(byte tag, string name, MergeFunction? merge = null, RecordIndex? index = null)
    {
        (Tag, Name, Merge, Index) = (tag, name, merge, index);
        index?.Kind.Indexed = this;
    }

    /// <summary>The byte after the key's name in a storage key.</summary>
    public byte Tag { get; }

    /// <summary>For messages and the fingerprint.</summary>
    public string Name { get; }

    /// <summary>The join of payloads, or null for a dotted cell.</summary>
    public MergeFunction? Merge { get; }

    /// <summary>Raise it whenever <see cref="Merge"/> gives another result for the same payloads. Nodes with different versions would
    /// never converge, so they do not start to write the kind, and exchange no data once it is in use.</summary>
    public int MergeVersion { get; init; }

    /// <summary>The second order of its elements, or null.</summary>
    public RecordIndex? Index { get; }

    /// <summary>For the kind of an index, the kind of the elements that it lists; otherwise null.</summary>
    public RecordKind? Indexed { get; private set; }

    /// <summary>Whether ranges of it can be removed: it is ordered by name and, if it is an index, has a
    /// <see cref="RecordIndex.NameOffset"/>.</summary>
    public bool HasRanges => Order == ElementOrder.ByName && Indexed is null or { Index.NameOffset: not null };

    /// <summary>Tells amendments of an element (<see cref="Key.Amend"/>) from what makes one, or null when there are none.
    /// An amendment of what is gone is dropped wherever it arrives; joined with nothing it must give no amendment.
    /// </summary>
    public AmendmentTest? IsAmendment { get; init; }

    /// <summary>Reads the anchor of an element that was added only because its key existed, as by <c>RPUSHX</c>; null
    /// if the kind has no such elements. A concurrent delete of the key removes the element if it has seen the anchor.
    /// Removals of other elements do not.</summary>
    public AnchorReader? AnchorOf { get; init; }

    /// <summary>Writes the copy of a record for <see cref="Key.CopyTo"/>, or null when that says just what the record says.
    /// A copy may reach a node before the delete of what was in its place, and is merged with that; here it can say that it is
    /// the later one.</summary>
    public RecordCopy? Copy { get; init; }

    /// <summary>Whether its records count only beside a record of another, independent kind of the type, which has to be written first.
    /// Alone they do not make the key exist, so a delete wins over concurrent writes of this kind. The keyspace drops such leftovers.
    /// Not for the first kind of a type, and not for counters.</summary>
    public bool IsDependent { get; init; }

    /// <summary>The order its elements lie in; part of the format on disk.</summary>
    public ElementOrder Order { get; init; }

    /// <summary>The number of elements up to which a key keeps their insertion order (<see cref="Key.ScanInserted"/>); 0 if it
    /// does not. Only for kinds without a merge function, and at most about a thousand: each walk sorts them.</summary>
    public int InsertionOrderMax { get; init; }

    /// <summary>Whether elements are asked for by rank, or their ranks: then the keyspace keeps counts that make this cheap
    /// in collections larger than memory. Without, the first question about a collection counts all of it.</summary>
    public bool IsRanked { get; init; }

    /// <summary>Whether elements mostly come and are read in the order of their names, as those of a queue: then the middle of
    /// a long collection takes less memory, and longer to read at random.</summary>
    public bool IsQueued { get; init; }

    /// <summary>Whether a key has few records of this kind, and nearly every command scans them. A read-only scan from the beginning
    /// then leaves them in memory, also in a collection that is paged.</summary>
    public bool IsScannedOften { get; init; }

    /// <summary>Whether the first and the last record of this kind are stored with their key too, if they are short. A command that needs
    /// only those then reads no more of a collection on disk.</summary>
    public bool KeepsEnds { get; init; }

    /// <summary>Tells what the module could have written from what it could not, or null when it writes anything. What
    /// comes from peers is asked before it is taken in; handlers and indexes read only what passed.</summary>
    public RecordTest? Test { get; init; }

    /// <summary>Describes its records to the conflict log; null if their conflicts are not recorded.</summary>
    public ConflictForm? Conflicts { get; init; }
}

/// <summary>Tells whether a module could have written an element.</summary>
/// <param name="element">The element's name; empty for a single record.</param>
/// <param name="payload">The payload of a live dot.</param>
/// <exception cref="Crdt.RecordFormatException">Says no as well as false does.</exception>
public delegate bool RecordTest(ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload);

/// <summary>Writes the copy of a record; a deadline of the record is not copied with it.</summary>
/// <param name="source">The key that has the record.</param>
/// <param name="element">The element's name; empty for a single record.</param>
/// <param name="payload">What is visible of it.</param>
/// <param name="destination">The key that receives the copy.</param>
public delegate void RecordCopy(Key source, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, Key destination);

/// <summary>Tells whether a payload amends an element that another one made.</summary>
/// <param name="payload">A payload that was written.</param>
public delegate bool AmendmentTest(ReadOnlySpan<byte> payload);

/// <summary>Reads an element's anchor: the dot, or else the anchor, of an element that its writer saw in the key.
/// </summary>
/// <param name="payload">The element's payload.</param>
/// <returns>Null if the element has none.</returns>
public delegate Dot? AnchorReader(ReadOnlySpan<byte> payload);

/// <summary>
/// A second order of the elements of a kind, such as members by score. The keyspace keeps one index entry per visible
/// element, derived on every node from the element alone: it is neither journaled nor replicated, and it is there
/// whichever way the element came. A module walks, counts and ranks index entries as elements of <see cref="Kind"/>;
/// writing them is the keyspace's business.
/// </summary>
/// <remarks>A second order of elements lives in the same tree and the same rows and is updated wherever an element
/// changes, on every node by itself: sorted sets by score, fields by deadline, pending entries by consumer. Neither
/// the journal nor peers see it.</remarks>
/// <param name="tag">1 to 255; unique on a node, as the tag of any kind.</param>
/// <param name="name">For messages.</param>
/// <param name="writeEntry">Names the entry of an element.</param>
/// <param name="isRanked">See <see cref="RecordKind.IsRanked"/>.</param>
public sealed class RecordIndex(byte tag, string name, IndexFunction writeEntry, bool isRanked = false)
{
    /// <summary>The kind index entries are read under; they have no payload.</summary>
    public RecordKind Kind { get; } = new(tag, name) { IsRanked = isRanked };

    /// <summary>Names the entry of an element.</summary>
    public IndexFunction WriteEntry { get; } = writeEntry;

    /// <summary>The length of the prefix, if every entry is a prefix of one length followed by the element's name.</summary>
    public int? NameOffset { get; init; }
}

/// <summary>
/// Names the index entry of an element: bytes whose order is the order wanted, different for different elements
/// (end with the element's name, say).
/// </summary>
/// <param name="element">The element's name.</param>
/// <param name="value">What a reader sees of it.</param>
/// <param name="entry">Receives the name of the entry.</param>
public delegate void IndexFunction(ReadOnlySpan<byte> element, in ElementValue value, RecordWriter entry);
