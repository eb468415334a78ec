namespace Marekvs.Storage.Engine;

/// <summary>What brought a change of keys about. It decides who is told.</summary>
internal enum ChangeCause
{
    /// <summary>A client's command, which tells itself what it did.</summary>
    Client,

    /// <summary>A peer's write was taken in: who waits, watches or listens is told where something live has changed.</summary>
    Peer,

    /// <summary>The journal is replayed, or what was there is put in place again: there is nobody to be told.</summary>
    Replay,

    /// <summary>A deadline has passed.</summary>
    Expiry,

    /// <summary>This node keeps the key no longer, but others do: nobody here would be told of its changes.</summary>
    Departure,

    /// <summary>A record was written down in another way and says the same.</summary>
    Upkeep,

    /// <summary>Records that a peer's flush deleted were removed. Tracking clients were notified with the flush.</summary>
    Sweep,
}
