namespace Marekvs.Host.Routing;

/// <summary>What has come of this node's claim to lead for all.</summary>
internal enum LeadClaim
{
    /// <summary>It leads.</summary>
    Won,

    /// <summary>Another node leads; or none does, since one of an earlier version is connected.</summary>
    Lost,

    /// <summary>A connected node has not let go yet: what needs the lead must run nowhere.</summary>
    Open,
}
