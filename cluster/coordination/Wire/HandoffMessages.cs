using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Coordination;

/// <summary>A request of the handoff protocol.</summary>
internal abstract record HandoffRequest(Role Role)
{
    /// <summary>For a regional role, the sender's <see cref="HandoffProtocol.Generation"/>.</summary>
    public uint Generation { get; init; }

    /// <summary>For a cross-region role, its <see cref="Destination.Home"/>.</summary>
    public string? Home { get; init; }
}

/// <summary>Asks whether the peer supports a global coordinator.</summary>
internal sealed record ProbeRequest() : HandoffRequest(Role.GlobalCoordinator);

/// <summary>Only delivers the sender's generation.</summary>
internal sealed record AdoptRequest() : HandoffRequest(Role.GlobalCoordinator);

/// <summary>Asks the peer to accept the claimant as coordinator, and to drain its own calls on the partitions.</summary>
internal sealed record ClaimRequest(Role Role, ushort Claimant, PartitionSet Partitions) : HandoffRequest(Role);

/// <summary>Asks which coordinator the peer has for a partition.</summary>
internal sealed record LocateRequest(Role Role, ushort Partition) : HandoffRequest(Role);

/// <summary>Asks the peer to confirm that it has these global prefixes, and to drain its calls.</summary>
internal sealed record PrefixRequest(string Prefixes) : HandoffRequest(Role.CrossRegionCoordinator);

internal enum HandoffAnswer
{
    /// <summary>A refusal, or no reply at all.</summary>
    No,

    Yes,

    /// <summary>The peer is connected, but its settings rule out the request.</summary>
    Unsupported,
}

/// <param name="Answer">The answer.</param>
/// <param name="Coordinator">The coordinator in the peer's view, if it names one.</param>
internal readonly record struct HandoffReply(HandoffAnswer Answer, ushort? Coordinator = null);

/// <summary>
/// Encodes the handoff protocol as <see cref="PeerQuestion"/>s. Each ends with one more word: the generation u32 or, for
/// <c>@cross</c>, the home region.
/// <code>
/// probe   @lead can                                     -> 1
/// adopt   @lead agree                                   -> 1
/// claim   @lead yield claimant u16                      -> 1, or 0 and the coordinator u16
/// claim   @owner|@cross yield claimant u16, partitions  -> 1 or 0
/// locate  @owner|@cross whose partition u16             -> the coordinator u16
/// prefix  @cross prefixes text                          -> 1 or 0
/// </code>
/// </summary>
internal static class HandoffMessages
{
    /// <summary>Indexed by <see cref="Role"/>.</summary>
    private static readonly string[] Names = ["@owner", "@lead", "@cross"];

    public static string NameOf(Role role) => Names[(int)role];

    public static RoutedCommand Write(HandoffRequest request)
    {
        byte[][] words = request switch
        {
            ClaimRequest { Role: Role.GlobalCoordinator } claim => [[.. "yield"u8], PeerQuestion.ToBytes(claim.Claimant)],
            ClaimRequest claim => [[.. "yield"u8], PeerQuestion.ToBytes(claim.Claimant), Write(claim.Partitions)],
            LocateRequest locate => [[.. "whose"u8], PeerQuestion.ToBytes(locate.Partition)],
            PrefixRequest prefix => [[.. "prefixes"u8], Encoding.UTF8.GetBytes(prefix.Prefixes)],
            AdoptRequest => [[.. "agree"u8]],
            _ => [[.. "can"u8]],
        };
        byte[] generation = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(generation, request.Generation);
        return PeerQuestion.Of(
            NameOf(request is LocateRequest { Role: Role.GlobalCoordinator } ? Role.PartitionCoordinator : request.Role),
            [.. words, request.Role == Role.CrossRegionCoordinator ? Encoding.Latin1.GetBytes(request.Home ?? "") : generation]);
    }

    /// <returns>Null if it does not decode.</returns>
    public static HandoffRequest? TryRead(Role role, IReadOnlyList<byte[]> words)
    {
        string verb = words.Count > 0 ? Encoding.Latin1.GetString(words[0]) : "";
        ushort? number = words.Count > 1 ? PeerQuestion.ToNumber(words[1]) : null;
        HandoffRequest? request = (role == Role.GlobalCoordinator, verb, words.Count, number) switch
        {
            (true, "can", 2, _) => new ProbeRequest(),
            (true, "agree", 2, _) => new AdoptRequest(),
            (true, "yield", 3, { } claimant) => new ClaimRequest(role, claimant, PartitionSet.All),
            (false, "yield", 4, { } claimant) when TryRead(words[2]) is { } partitions => new ClaimRequest(role, claimant, partitions),
            (false, "whose", 3, < Limits.Partitions and { } partition) => new LocateRequest(role, partition),
            (false, "prefixes", 3, _) => new PrefixRequest(Encoding.UTF8.GetString(words[1])),
            _ => null,
        };
        return request is null ? null
            : role == Role.CrossRegionCoordinator ? request with { Home = ReadHome(words[^1]) }
            : words[^1].Length == sizeof(uint) ? request with { Generation = BinaryPrimitives.ReadUInt32LittleEndian(words[^1]) }
            : null;
    }

    public static string? ReadHome(ReadOnlySpan<byte> name) => name.IsEmpty ? null : Encoding.Latin1.GetString(name);

    public static byte[]? Write(HandoffReply reply) => reply switch
    {
        (HandoffAnswer.Yes, { } coordinator) => PeerQuestion.ToBytes(coordinator),
        (HandoffAnswer.Yes, null) => [1],
        (HandoffAnswer.No, { } coordinator) => [0, .. PeerQuestion.ToBytes(coordinator)],
        (HandoffAnswer.No, null) => [0],
        _ => null,
    };

    public static HandoffReply Read(RoutedReply reply, bool isConnected) => (reply.End, reply.Bytes) switch
    {
        (RoutedEnd.Answered, [1]) => new(HandoffAnswer.Yes),
        (RoutedEnd.Answered, [_, _]) => new(HandoffAnswer.Yes, PeerQuestion.ToNumber(reply.Bytes)),
        (RoutedEnd.Answered, [0, .. var coordinator]) => new(HandoffAnswer.No, PeerQuestion.ToNumber(coordinator)),
        (RoutedEnd.NotRun, _) when isConnected => new(HandoffAnswer.Unsupported),
        _ => new(HandoffAnswer.No),
    };

    private static byte[] Write(PartitionSet partitions)
    {
        var writer = new RecordWriter();
        partitions.Write(writer);
        return writer.ToArray();
    }

    private static PartitionSet? TryRead(byte[] bytes)
    {
        try
        {
            var reader = new RecordReader(bytes);
            return PartitionSet.Read(ref reader);
        }
        catch (RecordFormatException)
        {
            return null;
        }
    }
}
