namespace Marekvs.Cluster.Coordination;

/// <summary>The errors of forwarded calls.</summary>
internal static class RoutingErrors
{
    /// <summary>CLIENT UNBLOCK ERROR ended the wait.</summary>
    public static ReadOnlySpan<byte> Unblocked => "UNBLOCKED client unblocked via CLIENT UNBLOCK"u8;

    /// <summary>No client library retries on this code.</summary>
    public static ReadOnlySpan<byte> InDoubt =>
        "INDOUBT the node that was to run this command was lost before it answered: the command may have been executed or not"u8;

    /// <summary>Client libraries may retry on this code.</summary>
    public static ReadOnlySpan<byte> HandoffTimedOut =>
        "TRYAGAIN the nodes have yet to agree on which of them runs this command: it was not executed"u8;

    public static ReadOnlySpan<byte> SeveralHomes => "ERR the keys of this command have different home regions in routing.global"u8;

    public static byte[] AsReply(ReadOnlySpan<byte> error) => [(byte)'-', .. error, .. "\r\n"u8];
}
