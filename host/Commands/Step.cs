namespace Marekvs.Host.Commands;

/// <summary>How a session goes on after a command.</summary>
internal enum Step
{
    /// <summary>The reply is written: on to the next command.</summary>
    Next,

    /// <summary>The keyspace put the call aside: wait for the session's ticket, then run it again.</summary>
    Parked,

    /// <summary>It runs at another node: wait for the reply, then let the dispatcher take it.</summary>
    Away,

    /// <summary>CLIENT PAUSE holds the command: dispatch it again when the pause is over.</summary>
    Held,

    /// <summary>There is no memory for the reply of a read: dispatch it again when it has its turn.</summary>
    Deferred,

    /// <summary>Other nodes do not know of an earlier subscription yet: send its confirmation, then dispatch the command again.</summary>
    AfterSend,

    /// <summary>Replies have piled up, or one comes later: send them, then go on.</summary>
    Send,

    /// <summary>Others are due to have the thread: let them, then go on.</summary>
    Rest,

    /// <summary>Send the replies and close.</summary>
    Close,
}
