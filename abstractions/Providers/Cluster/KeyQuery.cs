namespace Marekvs.Abstractions.Cluster;

/// <summary>Asks which keys there are in some partitions, or how many.</summary>
/// <remarks>Keys are listed in an order that is the same on all nodes. A position in it is the number of a partition,
/// followed by 32 bits of a hash of the name.</remarks>
/// <param name="Space">See <see cref="Records.StoredName"/>.</param>
/// <param name="Partitions">Where to look.</param>
/// <param name="From">The first position.</param>
/// <param name="Limit">About how many keys a node looks at; 0 counts all and lists none.</param>
/// <param name="Pattern">What names must match.</param>
public sealed record KeyQuery(int Space, PartitionSet Partitions, ulong From, long Limit, byte[] Pattern)
{
    /// <summary>The positions of one partition.</summary>
    public const ulong PartitionWidth = 1UL << 32;

    /// <summary>The position behind all keys.</summary>
    public const ulong End = Limits.Partitions * PartitionWidth;
}

/// <summary>The answer to a <see cref="KeyQuery"/>.</summary>
/// <param name="Count">Keys that were looked at, or counted.</param>
/// <param name="Next">The position before which no key is left out.</param>
/// <param name="Keys">Those before it that match, in order.</param>
public sealed record KeyListing(long Count, ulong Next, IReadOnlyList<ListedKey> Keys);

/// <summary>A key in a <see cref="KeyListing"/>.</summary>
/// <param name="Position">Its place in the order.</param>
/// <param name="TypeOrder">See <see cref="Records.KeyType.Order"/>.</param>
/// <param name="Name">What clients call it.</param>
public readonly record struct ListedKey(ulong Position, byte TypeOrder, byte[] Name);
