using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Lets a command write remote keys without fetching them. It runs on whatever this node has of each key, and an
/// <see cref="OverwriteRecord"/> makes the owners remove what it replaces.</summary>
internal sealed class CallBlindWrites(
    KeyspaceData data, CausalContext context, CallDeltas deltas, CallEffects effects, ValueVerbs values, ColdNeeds needs, CallNotices notices)
{
    private readonly List<KeyName> _keys = [];
    private readonly RecordWriter _overwrite = new();

    // Null unless the running command is a blind write.
    private IBlindWrites? _cluster;
    private bool _replacesKeys;

    // So many of the keys have their record already.
    private int _completed;

    // The state of the call when the command opened its first remote key.
    private Stamp _before;
    private (int Bytes, int Records) _body;

    /// <summary>Whether a command needs no copy of its keys. Some notifications depend on what a write has replaced.</summary>
    public bool Allows(CommandSpec command, CommandArgs args) =>
        context.Cluster is { UsesLocks: false, Leases.BlindWrites: not null } && command.IsBlindWrite(args) &&
        !notices.AreWanted(command.OnlyDeletes
            ? KeyspaceEvents.Generic
            : KeyspaceEvents.New | KeyspaceEvents.Overwritten | KeyspaceEvents.TypeChanged);

    /// <summary>Begins a command of a client or transaction; not one of a script, which may act on the reply.</summary>
    public void BeginCommand(CommandSpec command, CommandArgs args, bool isOfClient)
    {
        if (isOfClient && Allows(command, args))
        {
            _cluster = context.Cluster.Leases!.BlindWrites;
            _replacesKeys = (command.UseOf(args, 0) & (KeyUse.OW | KeyUse.RM)) != 0;
        }
        else
        {
            Reset();
        }
    }

    public void Reset()
    {
        if (_cluster is not null)
        {
            _cluster = null;
            _keys.Clear();
            _overwrite.Clear();
            _completed = 0;
        }
    }

    /// <summary>Admits a remote key that is not cached.</summary>
    /// <returns>False if it has to be fetched.</returns>
    public bool TryOpen(scoped in KeyIdentity key)
    {
        if (_cluster?.MayWrite(key.Name) != true)
        {
            return false;
        }

        if (_keys.Count == 0)
        {
            (_before, _body) = (new Stamp(deltas.Dot.Stamp.Value - 1), (effects.Body.Length, effects.Records));
            effects.EndKey();
        }
        else if (_replacesKeys && _completed == _keys.Count - 1 && Find(_keys[^1]) is { IsTouched: true } previous)
        {
            // At once, so that an owner can free each old value before it loads the next.
            WriteHorizons();
            deltas.Overwrite(previous, _overwrite.Written);
            _completed++;
        }

        _keys.Add(new KeyName(key.Partition, key.Name.ToArray()));
        return true;
    }

    /// <summary>Whether a key is the one that was admitted last.</summary>
    public bool HasJustOpened(ReadOnlySpan<byte> name) => _keys is [.., var last] && name.SequenceEqual(last.Name);

    /// <summary>Leaves a tombstone in an admitted key, which keeps reads from bypassing the delete.</summary>
    public void Delete(KeyEntry entry, RecordKind valueKind)
    {
        VersionVector own = context.Presence.PastMissingOf(entry.Partition, entry.Name, context.Origin) ?? new VersionVector();
        own.Raise(context.Origin, deltas.Dot.Stamp);
        values.RemoveThrough(entry, valueKind, own);
    }

    /// <summary>Completes the writes to the admitted keys. A key is fetched after all if a stale copy has misled the command.</summary>
    public void EndCommand()
    {
        if (_keys.Count > 0 && needs.IsEmpty)
        {
            WriteHorizons();
            int horizons = _overwrite.Length;
            for (int i = 0; i < _keys.Count; i++)
            {
                KeyName key = _keys[i];
                _overwrite.Truncate(horizons);
                KeyEntry? entry = Find(key);
                if (entry is not { IsTouched: true } || !(_replacesKeys || TryListElements(key)))
                {
                    needs.Add(key);
                    continue;
                }

                if (_replacesKeys ? i >= _completed : _overwrite.Length > horizons)
                {
                    deltas.Overwrite(entry, _overwrite.Written);
                }

                NoteAfterCommit(_cluster!, key, deltas.Dot);
            }
        }

        Reset();
    }

    private KeyEntry? Find(KeyName key) => data.ShardOf(key.Partition).Table.Find(data.HashOf(key.Name), key.Name);

    /// <summary>All keys of a command get the same.</summary>
    private void WriteHorizons()
    {
        if (_overwrite.Length == 0)
        {
            OverwriteRecord.WriteHorizons(_overwrite, _before, context.Horizon.Take(context.Cluster.Leases!, new Dot(_before, context.Origin)));
        }
    }

    private void NoteAfterCommit(IBlindWrites cluster, KeyName key, Dot write) => notices.Add(() => cluster.NoteWritten(key, write));

    /// <summary>Lists the elements that the command has written. Those that merge, such as list elements, replace nothing.</summary>
    /// <returns>False if it wrote none, as after WRONGTYPE, or if it deleted a copy that seemed expired.</returns>
    private bool TryListElements(KeyName key)
    {
        bool hasAny = false;
        var records = new JournalEntry.RecordEnumerator(effects.Body.Written[_body.Bytes..], (uint)(effects.Records - _body.Records));
        while (records.MoveNext())
        {
            if (!records.Name.SequenceEqual(key.Name))
            {
                continue;
            }

            if (data.Types.KindOf(records.Tag) is not { } kind || kind == data.Types.Single?.Kind)
            {
                return false;
            }

            hasAny = true;
            if (kind.Merge is null)
            {
                OverwriteRecord.WriteElement(_overwrite, records.Tag, records.Element);
            }
        }

        return hasAny;
    }
}
