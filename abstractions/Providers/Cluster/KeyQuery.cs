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

    /// <summary>If set, a module answers for the partitions instead, and no keys are listed.</summary>
    public ModuleQuery? Module { get; init; }
}

/// <summary>A query of <see cref="Hosting.IScatterGather"/>.</summary>
/// <param name="handler">Who answers it.</param>
/// <param name="request">Opaque bytes.</param>
/// <param name="cancellation">Ends it at the node that asks.</param>
public sealed class ModuleQuery(string handler, byte[] request, CancellationToken cancellation = default)
{
    /// <summary>Who answers it.</summary>
    public string Handler => handler;

    /// <summary>Opaque bytes.</summary>
    public byte[] Request => request;

    /// <summary>Ends it at the node that asks.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>The only node that may answer, or null for any replicas.</summary>
    public ushort? Node { get; init; }
}

/// <summary>The answer to a <see cref="KeyQuery"/>.</summary>
/// <param name="Count">Keys that were looked at, or counted.</param>
/// <param name="Next">The position before which no key is left out.</param>
/// <param name="Keys">Those before it that match, in order.</param>
public sealed record KeyListing(long Count, ulong Next, IReadOnlyList<ListedKey> Keys)
{
    /// <summary>The answers to a <see cref="ModuleQuery"/>.</summary>
    public IReadOnlyList<byte[]>? Answers { get; private init; }

    /// <summary>Why a <see cref="ModuleQuery"/> has none, as an error with its code.</summary>
    public string? Error { get; private init; }

    /// <summary>The result of a <see cref="ModuleQuery"/>.</summary>
    /// <param name="answers">One for each share.</param>
    public static KeyListing Answered(IReadOnlyList<byte[]> answers) => new(Count: 0, KeyQuery.End, []) { Answers = answers };

    /// <summary>The failure of a <see cref="ModuleQuery"/>.</summary>
    /// <param name="error">With its code.</param>
    public static KeyListing Failed(string error) => new(Count: 0, KeyQuery.End, []) { Error = error };
}

/// <summary>A key in a <see cref="KeyListing"/>.</summary>
/// <param name="Position">Its place in the order.</param>
/// <param name="TypeOrder">See <see cref="Records.KeyType.Order"/>.</param>
/// <param name="Name">What clients call it.</param>
public readonly record struct ListedKey(ulong Position, byte TypeOrder, byte[] Name);
