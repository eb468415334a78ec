using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Makes one command, or one transaction, of a change: its flush, then each key of the partitions, in its database.</summary>
internal sealed class ChangeCommands(KeyspaceData data, PartitionSet partitions, KeyCommands keys)
{
    private readonly RecordWriter _bytes = new() { Room = data.Room };
    private readonly ReplicaCommands _flush = new();
    private readonly ReplicaCommands _select = new();
    private readonly KeyDifference _difference = new(data.Types);
    private (int First, int Last)? _databases;
    private int _count;

    /// <param name="effects">The change, not yet concluded.</param>
    /// <param name="call">Who made it, if a call did.</param>
    /// <param name="passed">Replicas may have let go of keys with deadlines up to here.</param>
    /// <param name="backlog">Gets the commands.</param>
    public void Append(CallEffects effects, EngineCall? call, long passed, ReplicationBacklog backlog)
    {
        try
        {
            foreach (int? space in call is { Flushes.HasAny: true } ? call.Flushes.Spaces : [])
            {
                Add(_flush.Begin(space is null ? "FLUSHALL" : "FLUSHDB"), space is null ? call!.Database!.Value : data.Databases.NumberOf(space.Value));
            }

            AddKeys(effects, call?.Flushes, passed);
            if (_count > 0)
            {
                backlog.Append(_bytes.Written, _databases, isTransaction: _count > 1);
            }
        }
        finally
        {
            _bytes.Clear();
            _difference.Clear();
            (_databases, _count) = (null, 0);
        }
    }

    private void AddKeys(CallEffects effects, CallFlushes? flushes, long passed)
    {
        if (effects.Swaps is [({ IsHidden: false } source, { IsHidden: false } destination, _)])
        {
            AddRename(source, destination, IsSent(data.Types.TypeOf(destination), destination.Deadline, passed));
            return;
        }

        ILookup<KeyEntry, int>? steps = effects.Touched.Count > 1 || flushes is { HasAny: true } ? StepsByKey(effects) : null;
        foreach (KeyEntry entry in effects.Touched)
        {
            if (!partitions.Contains(entry.Partition))
            {
                continue;
            }

            int space = StoredName.SpaceOf(entry.Name);
            if (flushes?.HasEmptied(space) == true)
            {
                _difference.Clear();
            }
            else
            {
                _difference.Find(entry, effects, steps?[entry] ?? Enumerable.Range(0, effects.Steps.Count));
            }

            Add(keys.Write(entry, _difference, passed), data.Databases.NumberOf(space));
        }
    }

    private void AddRename(KeyEntry source, KeyEntry destination, bool isThere)
    {
        if (partitions.Contains(source.Partition) != partitions.Contains(destination.Partition))
        {
            throw new NotSupportedException("a large key was renamed to a partition that another node exports");
        }

        if (partitions.Contains(source.Partition))
        {
            ReplicaCommands rename = new ReplicaCommands().Begin(isThere ? "RENAME" : "DEL");
            Add(
                rename.Add(StoredName.ForClients(source.Name)).Add(StoredName.ForClients(destination.Name)),
                data.Databases.NumberOf(StoredName.SpaceOf(source.Name)));
        }
    }

    /// <summary>A replica may lack a key that has expired, or whose type cannot be sent.</summary>
    private static bool IsSent(KeyType? type, long deadline, long passed) => deadline > passed && type is not (null or { Rdb: null or { IsPrivate: true }, Propagate: null });

    private static ILookup<KeyEntry, int> StepsByKey(CallEffects effects) =>
        Enumerable.Range(0, effects.Steps.Count).ToLookup(step => effects.Steps[step].Entry);

    private void Add(ReplicaCommands commands, int database)
    {
        if (commands.Count > 0 && database >= 0)
        {
            if (_databases is (_, int last) && last != database)
            {
                _bytes.WriteBytes(_select.Begin("SELECT").Add(database).End());
                _select.Clear();
            }

            _databases = (_databases?.First ?? database, database);
            _bytes.WriteBytes(commands.End());
            _count += commands.Count;
        }

        commands.Clear();
    }
}
