using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What a call runs: one command, or those of a transaction. <see cref="CallRunner"/> brings it through the call's life;
/// an implementation only says which keys it needs and what it does with them.
/// </summary>
internal interface ICallWork
{
    /// <summary>What its row says, if it is one command.</summary>
    CommandFlags Flags { get; }

    /// <summary>Whether it may write.</summary>
    bool Writes { get; }

    /// <summary>Whether it runs commands by <see cref="Abstractions.Records.KeyspaceCall.TryRun"/>.</summary>
    bool RunsCommands { get; }

    /// <summary>See <see cref="CommandSpec.OnlyDeletes"/>.</summary>
    bool OnlyDeletes { get; }

    /// <summary>See <see cref="WriteRefusals.FreesSpace"/>.</summary>
    bool FreesSpace { get; }

    /// <summary>Whether it can be repeated after failing at any point. See <see cref="CommandSpec.CanRunAgain"/>.</summary>
    bool CanRunAgain { get; }

    /// <summary>Whether a glance at keys that are held elsewhere is enough.</summary>
    GlanceUse GlanceUse { get; }

    /// <summary>Why it may not write now, although it wants to: an error with its code, else empty.</summary>
    ReadOnlySpan<byte> FindRefusal(WriteRefusals refusals, CallTicket ticket);

    /// <summary>The shards of its keys.</summary>
    /// <param name="locks">Finds them.</param>
    /// <param name="indexes">Scratch.</param>
    /// <param name="ahead">Takes the keys too.</param>
    ulong FindShards(ShardLocks locks, List<int> indexes, ref KeysAhead ahead);

    /// <summary>See <see cref="ShardLocks.HoldBack"/>.</summary>
    bool HoldBack(ShardLocks locks, ulong mask, EngineCall call, CallTicket ticket);

    /// <summary>Notes all keys at once that other nodes have to be asked for.</summary>
    void RequireLeases(EngineCall call, List<int> indexes);

    /// <summary>Runs it; the locks of its shards are held.</summary>
    Reply Run(EngineCall call, ISession session, RespWriter writer, CallRetry retry);

    /// <summary>Lists those who wait for its keys, of whom it wants to be one.</summary>
    void FindQueues(KeyspaceData data, EngineCall call, List<int> indexes, List<WaitQueue> queues);

    /// <summary>Lets a session that tracks its reads note what was read.</summary>
    void Track(ISession session);
}
