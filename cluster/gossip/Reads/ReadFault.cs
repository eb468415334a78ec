namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Mistakes that tests plant, to show that they would find them.</summary>
internal enum ReadFault
{
    None,

    /// <summary>The wait for a key has no end.</summary>
    WaitForEver,

    /// <summary>A call with keys of several owners takes its copies as they are.</summary>
    SkipFence,

    /// <summary>A node grants a fence and goes on writing.</summary>
    WriteThroughFence,

    /// <summary>A fence is lifted before what its call wrote has arrived.</summary>
    LiftEarly,

    /// <summary>A copy is read whatever its client has written elsewhere.</summary>
    IgnoreMarks,

    /// <summary>A survey is answered whether its partitions are held or not.</summary>
    ListUnheld,

    /// <summary>A multi-key read accepts its keys as they are.</summary>
    SkipValidation,

    /// <summary>A lock or barrier involves only the replicas.</summary>
    IgnorePermits,

    /// <summary>A write permit is granted for a key that is locked without its holder.</summary>
    PermitWhileLocked,
}
