using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Propagation;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Brings every change into the backlogs while its shards are still entered, so each key's changes lie there in their order.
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
    private const string Flushed = "a database was flushed";

    /// <summary>Replaced only while all shards are entered.</summary>
    private Target[] _targets = [];

    /// <summary>Keys with deadlines up to here were left out of a snapshot, whatever the clock says by now.</summary>
    private long _withheldThrough;

    /// <summary>A snapshot is taken; all shards are entered.</summary>
    /// <param name="backlog">Gets what changes after it.</param>
    /// <param name="partitions">Those of the snapshot.</param>
    /// <param name="passed">See <see cref="KeyspaceSnapshot.Passed"/>.</param>
    public void Begin(ReplicationBacklog backlog, PartitionSet partitions, long passed)
    {
        _withheldThrough = Math.Max(_withheldThrough, passed);
        if (!Array.Exists(_targets, target => target.Backlog == backlog))
        {
            ChangeCommands[] commands = Array.ConvertAll(data.Shards, _ => new ChangeCommands(
                data, partitions, new KeyCommands(data, reader, newCall(), new ReplicaCommands(backlog.Placeholder))));
            _targets = [.. _targets.Where(static target => target.Backlog.Ending is null), new Target(backlog, partitions, commands)];
            (changes.Propagate, changes.PropagateFlush, data.HasReplicas) = (Tell, AppendFlush, true);
        }
    }

    /// <summary>Databases stand for other spaces of keys; all shards are entered.</summary>
    public void TellSwaps(int[] before, int[] after)
    {
        foreach (Target target in _targets)
        {
            if (target.AcceptsWholeDatabases("databases were swapped"))
            {
                AppendSwaps(target.Backlog, before, after);
            }
        }
    }

    private static void AppendSwaps(ReplicationBacklog backlog, int[] before, int[] after)
    {
        var swaps = new ReplicaCommands();
        int[] spaces = [.. before];
        for (int database = 0; database < spaces.Length && backlog.Ending is null; database++)
        {
            int other = Array.IndexOf(spaces, after[database], database);
            if (other < 0)
            {
                backlog.End("a database was swapped with one that this node does not show");
            }
            else if (other != database)
            {
                swaps.Begin("SWAPDB").Add(database).Add(other);
                spaces[other] = spaces[database];
            }
        }

        backlog.Append(swaps.End(), databases: null, isTransaction: swaps.Count > 1);
    }

    private void AppendFlush(int space)
    {
        foreach (Target target in _targets)
        {
            if (data.Databases.NumberOf(space) is >= 0 and int database && target.AcceptsWholeDatabases(Flushed))
            {
                target.Backlog.Append(new ReplicaCommands().Begin("FLUSHDB").End(), (database, database), isTransaction: false);
            }
        }
    }

    private void Tell(CallEffects effects, ChangeCause cause, EngineCall? call)
    {
        if (cause is ChangeCause.Replay or ChangeCause.Upkeep || (effects.Touched.Count == 0 && call?.Flushes.HasAny != true))
        {
            return;
        }

        bool isAnyOpen = false;
        foreach (Target target in _targets)
        {
            if (target.Backlog.Ending is null)
            {
                Append(target, effects, call);
                isAnyOpen = true;
            }
        }

        if (!isAnyOpen)
        {
            (changes.Propagate, data.HasReplicas) = (null, false);
        }
    }

    private void Append(Target target, CallEffects effects, EngineCall? call)
    {
        try
        {
            if (!context.Presence.AreHere(target.Partitions))
            {
                target.Backlog.End("partitions have moved to other nodes");
            }
            else if (call is not { Flushes.HasAny: true } || target.AcceptsWholeDatabases(Flushed))
            {
                long passed = context.Times.Read().Passed;
                ChangeCommands commands = target.Commands[effects.Touched.Count == 0 ? 0 : data.ShardOf(effects.Touched[0].Partition).Index];
                commands.Append(effects, call, Math.Max(passed, _withheldThrough), target.Backlog);
            }
        }
#pragma warning disable CA1031 // Modules are foreign code, and the change must be concluded whatever they throw.
        catch (Exception e)
        {
            target.Backlog.End($"a change cannot be replicated: {e.Message}");
        }
#pragma warning restore CA1031
    }

    /// <param name="Backlog">Gets the commands.</param>
    /// <param name="Partitions">Whose changes it gets.</param>
    /// <param name="Commands">One for each shard, used by who has entered it.</param>
    private sealed record Target(ReplicationBacklog Backlog, PartitionSet Partitions, ChangeCommands[] Commands)
    {
        /// <summary>Ends a backlog of only some partitions, where a command on a whole database would also hit the keys of other nodes' streams.</summary>
        public bool AcceptsWholeDatabases(string reason)
        {
            if (!Partitions.IsAll)
            {
                Backlog.End(reason);
            }

            return Backlog.Ending is null;
        }
    }
}
