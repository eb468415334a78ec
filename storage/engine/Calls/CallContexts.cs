namespace Marekvs.Storage.Engine;

/// <summary>
/// The <see cref="EngineCall"/>s of a keyspace. A command writes some dozen cache lines of its context, so each socket thread keeps to
/// one of its own, whichever shard it enters.
/// </summary>
/// <param name="calls">As many as there are shards. That is enough, since a running call holds a shard.</param>
internal sealed class CallContexts(EngineCall[] calls)
{
    /// <summary>Takes a free context until <see cref="EngineCall.Release"/>. The caller holds a shard.</summary>
    /// <param name="thread">See <see cref="CallTicket.SocketThread"/>.</param>
    public EngineCall Take(int thread)
    {
        int at = thread < calls.Length ? thread : thread % calls.Length;
        while (!calls[at].TryTake())
        {
            at = (at + 1) % calls.Length;
        }

        return calls[at];
    }
}
