using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Export;

/// <summary>Makes one command, or one transaction, of a change: its flush, then key after key, each in its database.</summary>
internal sealed class ChangeCommands(KeyspaceData data, Presence presence, KeyCommands keys)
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
            if (call is { Flushes.IsOfAll: true })
            {
                Add(_flush.Begin("FLUSHALL"), call.Database!.Value);
                AddKeys(effects, call.Flushes.IsInPlace ? effects.Touched : [], passed, isFlushed: static _ => true);
            }
            else if (call?.Flushes.Space is int space && TouchesAll(effects, space))
            {
                Add(_flush.Begin("FLUSHDB"), data.Databases.NumberOf(space));
                AddKeys(effects, effects.Touched, passed, isFlushed: space.Equals);
            }
            else
            {
                AddKeys(effects, effects.Touched, passed, isFlushed: static _ => false);
            }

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

    /// <summary>Whether a flush stands: a script that is killed takes its own back.</summary>
    private bool TouchesAll(CallEffects effects, int space) =>
        effects.Touched.Count(entry => entry.IsCounted && StoredName.SpaceOf(entry.Name) == space) == presence.Count(data, space).Keys;

    private void AddKeys(CallEffects effects, List<KeyEntry> entries, long passed, Predicate<int> isFlushed)
    {
        ILookup<KeyEntry, int>? steps = entries.Count > 1 ? StepsByKey(effects) : null;
        foreach (KeyEntry entry in entries)
        {
            int space = StoredName.SpaceOf(entry.Name);
            if (isFlushed(space))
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
