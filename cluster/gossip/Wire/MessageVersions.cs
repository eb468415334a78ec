namespace Marekvs.Cluster.Gossip.Wire;

/// <summary>
/// Which version of the protocol brought which kinds of messages. Whoever adds a kind raises <see cref="Own"/> and
/// adds a row; nodes of earlier versions are not sent it, and its protocol does without their answer.
/// </summary>
internal static class MessageVersions
{
    /// <summary>What this node speaks. Nodes of the first version say 0.</summary>
    public const byte Own = 13;

    /// <summary>The first version that takes the key list of a repair in pages.</summary>
    public const byte PagedKeyLists = 13;

    /// <summary>The first version that acknowledges large replies to forwarded commands.</summary>
    public const byte ReplyAcknowledgements = 12;

    /// <summary>The version that added the responder's clock to repair records.</summary>
    public const byte RepairClock = 9;

    /// <summary>The version that extended existing messages by write permits, barriers and read validation.</summary>
    public const byte WritePermits = 8;

    /// <summary>The first version with regions, pings, compressed streams, and idle streams between sharded nodes.</summary>
    public const byte Regions = 8;

    private static readonly Dictionary<MessageKind, byte> Added = new()
    {
        [MessageKind.FullHolding] = Regions,
        [MessageKind.RepairRequest] = Regions,
        [MessageKind.RepairDone] = Regions,
        [MessageKind.Update] = 2,
        [MessageKind.Updated] = 2,
        [MessageKind.Hurry] = 2,
        [MessageKind.Fence] = 2,
        [MessageKind.Fenced] = 2,
        [MessageKind.Lift] = 2,
        [MessageKind.AtRest] = 2,
        [MessageKind.Survey] = 3,
        [MessageKind.Surveyed] = 3,
        [MessageKind.EventInterest] = 3,
        [MessageKind.Events] = 3,
        [MessageKind.Glance] = 4,
        [MessageKind.Glanced] = 4,
        [MessageKind.TooLarge] = 8,
        [MessageKind.LargeKeys] = 8,
        [MessageKind.RoutedRequestAfter] = 5,
        [MessageKind.Pause] = 6,
        [MessageKind.Met] = 7,
        [MessageKind.Usage] = 8,
        [MessageKind.ModuleSurvey] = 10,
        [MessageKind.RoutedKeepAlive] = 11,
    };

    /// <summary>The version that brought a kind.</summary>
    public static byte Of(MessageKind kind) => Added.GetValueOrDefault(kind);
}
