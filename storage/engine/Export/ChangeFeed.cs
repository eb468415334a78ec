using Marekvs.Abstractions.Propagation;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Export;

/// <summary>
/// Brings every change into the backlog while its shards are still entered, so each key's changes lie there in their order.
/// A change has happened by then: where it cannot be told, the backlog ends and replicas copy all data anew.
/// </summary>
/// <param name="data">The data.</param>
/// <param name="context">Knows the time, and what this node keeps.</param>
/// <param name="changes">Where every change ends.</param>
/// <param name="reader">Reads the store.</param>
/// <param name="newCall">Makes a call through which modules read keys.</param>
internal sealed class ChangeFeed(
    KeyspaceData data, CausalContext context, ChangeCommit changes, ColdReader reader, Func<EngineCall> newCall)
{
    private ReplicationBacklog? _backlog;

    /// <summary>One for each shard, used by who has entered it.</summary>
    private ChangeCommands[] _commands = [];

    /// <summary>Keys with deadlines up to here were left out of a snapshot, whatever the clock says by now.</summary>
    private long _withheldThrough;

    /// <summary>A snapshot is taken; all shards are entered.</summary>
    /// <param name="backlog">Gets what changes after it.</param>
    /// <param name="passed">See <see cref="KeyspaceSnapshot.Passed"/>.</param>
    public void Begin(ReplicationBacklog backlog, long passed)
    {
        _withheldThrough = Math.Max(_withheldThrough, passed);
        if (backlog != _backlog)
        {
            _backlog = backlog;
            _commands = Array.ConvertAll(data.Shards, _ => new ChangeCommands(
                data, new KeyCommands(data.Types, reader, newCall(), new ReplicaCommands(backlog.Placeholder))));
            (changes.Propagate, changes.PropagateFlush) = (Tell, AppendFlush);
        }
    }

    /// <summary>Databases stand for other spaces of keys; all shards are entered.</summary>
    public void TellSwaps(int[] before, int[] after)
    {
        var swaps = new ReplicaCommands();
        int[] spaces = [.. before];
        for (int database = 0; database < spaces.Length && _backlog is { Ending: null }; database++)
        {
            int other = Array.IndexOf(spaces, after[database], database);
            if (other < 0)
            {
                _backlog.End("a database was swapped with one that this node does not show");
            }
            else if (other != database)
            {
                swaps.Begin("SWAPDB").Add(database).Add(other);
                spaces[other] = spaces[database];
            }
        }

        _backlog?.Append(swaps.End(), databases: null, isTransaction: swaps.Count > 1);
    }

    private void AppendFlush(int space)
    {
        if (_backlog is { Ending: null } && data.Databases.NumberOf(space) is >= 0 and int database)
        {
            _backlog.Append(new ReplicaCommands().Begin("FLUSHDB").End(), (database, database), isTransaction: false);
        }
    }

    private void Tell(CallEffects effects, ChangeCause cause, EngineCall? call)
    {
        if (cause is ChangeCause.Replay or ChangeCause.Upkeep || (effects.Touched.Count == 0 && call?.Flushes.HasAny != true))
        {
            return;
        }

        ReplicationBacklog backlog = _backlog!;
        if (!context.Presence.HasAll)
        {
            backlog.End("this node has switched to sharding");
        }

        if (backlog.Ending is not null)
        {
            changes.Propagate = null;
            return;
        }

        try
        {
            long passed = context.Times.Read().Passed;
            ChangeCommands commands = _commands[effects.Touched.Count == 0 ? 0 : data.ShardOf(effects.Touched[0].Partition).Index];
            commands.Append(effects, call, Math.Max(passed, _withheldThrough), backlog);
        }
#pragma warning disable CA1031 // Modules are foreign code, and the change must be concluded whatever they throw.
        catch (Exception e)
        {
            backlog.End($"a change cannot be replicated: {e.Message}");
        }
#pragma warning restore CA1031
    }
}
