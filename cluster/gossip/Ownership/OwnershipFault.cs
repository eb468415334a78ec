namespace Marekvs.Cluster.Gossip.Ownership;

/// <summary>Mistakes that tests plant, to see that they would be noticed.</summary>
internal enum OwnershipFault
{
    None,

    /// <summary>Each look at a partition that is handed over reads its removals.</summary>
    ReadRemovals,

    /// <summary>A node has joined when it is at the ends of the journals, whatever they have left out.</summary>
    JoinByJournal,

    /// <summary>An empty node says that it holds everything until it knows the members.</summary>
    ClaimAll,

    /// <summary>Whoever holds a partition is asked for its keys, however far behind it is.</summary>
    AskAnyHolder,

    /// <summary>A partition is complete when it is like that of one holder.</summary>
    TrustOneDonor,

    /// <summary>What vectors say of an origin that writes no more stays as it happens to be.</summary>
    NeverLevel,

    /// <summary>A partition is brought in again while a crash would repeat its sweep.</summary>
    RetakeAtOnce,

    /// <summary>A node goes on counting in a partition that lacks what it had counted there.</summary>
    CountAnew,

    /// <summary>A node says that it has left though it has not handed over.</summary>
    LeaveEarly,

    /// <summary>A partition is taken for empty while those who have it are down.</summary>
    BeginAnew,

    /// <summary>Vectors are not levelled without the members that have left.</summary>
    AwaitLeft,
}
