using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>
/// Tells replicas of a changed stream: new entries, then groups and producers, then removals and the head.
/// <para>
/// Redis appends entries only in the order of their ids. For one that comes late from another node the stream is rewound:
/// what follows it is deleted, the last id is set back, and all is appended again. And Redis lets only an entry be claimed
/// that is there: one that is not has a stand-in for the length of the transaction.
/// </para>
/// </summary>
internal readonly ref struct StreamPropagation
{
    /// <summary>The least id of an entry, and the least that XSETID takes as the largest deleted one.</summary>
    private static readonly StreamId Least = StreamId.Zero.Next;

    private readonly Key _key;
    private readonly ReplicaCommands _commands;
    private readonly StreamHead _head;
    private readonly StreamHead _headBefore;

    /// <summary>Ids that replicas lack, or under which they may have another node's entry.</summary>
    private readonly SortedSet<StreamId> _written = [];
    private readonly SortedSet<StreamId> _removed = [];
    private readonly int _added;

    private StreamPropagation(Key key, KeyChange change, ReplicaCommands commands)
    {
        _key = key;
        _commands = commands;
        _headBefore = _head = key.TryGet(StreamRecords.Head, default, out ElementValue head) ? StreamHead.Decode(head.Payload) : default;
        StreamId? oldest = null;
        foreach (ElementChange element in change.Elements)
        {
            if (element.Kind == StreamRecords.Head)
            {
                _headBefore = element.IsAdded ? default : StreamHead.Decode(element.PayloadBefore.Span);
            }
            else if (element.Kind == StreamRecords.Entry)
            {
                StreamId id = StreamRecords.IdOf(element.Name);
                bool isGone = element.IsRemoved && (id < (oldest ??= EntryWalk.End(key, newest: false)) || !Has(id));
                (isGone ? _removed : _written).Add(id);
                _added += element.IsAdded ? 1 : 0;
            }
        }
    }

    internal static bool Write(Key key, KeyChange change, ReplicaCommands commands) =>
        new StreamPropagation(key, change, commands).TryWrite(change);

    private static StreamId Larger(StreamId left, StreamId right) => left > right ? left : right;

    private bool Has(StreamId id) => EntryWalk.At(_key, id).MoveNext();

    private bool TryWrite(KeyChange change)
    {
        var groups = new GroupPropagation(_key, change, _commands);
        foreach (StreamId id in groups.Claimed)
        {
            if (!Has(id))
            {
                _written.Add(id);
                _removed.Add(id);
            }
        }

        bool isInOrder = true;
        if (_written.Count > 0 && !TryAppend(change.IsNew, out isInOrder))
        {
            return false;
        }

        if (_written.Count == 0 && change.IsNew)
        {
            _commands.Begin("XADD", _key).Add("MAXLEN"u8).Add(0).Add(Least).Add([]).Add([]);
            isInOrder = false;
        }

        groups.Write();
        WriteProducers(change);
        Remove();
        if (!isInOrder || _removed.Count > 0 || _head with { Generation = 0 } != _headBefore with { Generation = 0 })
        {
            WriteHead();
        }

        return true;
    }

    private bool TryAppend(bool isNew, out bool isInOrder)
    {
        StreamId first = _written.Min;
        SortedDictionary<StreamId, byte[]?> tail = [];
        int walked = 0;
        isInOrder = false;
        for (EntryWalk walk = EntryWalk.Forward(_key, first, StreamId.Max); walk.MoveNext(); walked++)
        {
            if (walked - _added > Limits.RewoundEntriesMax)
            {
                return false;
            }

            // Of two with one id the first counts, as in a dump.
            tail.TryAdd(walk.Id, walk.Payload.ToArray());
        }

        foreach (StreamId standIn in _written)
        {
            tail.TryAdd(standIn, null);
        }

        isInOrder = isNew || (walked == _added && first > Larger(_removed.Max, Larger(_headBefore.LastId, _headBefore.DeletedId)));
        if (!isInOrder)
        {
            if (first == Least)
            {
                return false;
            }

            Delete(tail.Keys.Union(_removed.GetViewBetween(first, StreamId.Max)));
            ForgetDeleted();
            _commands.Begin("XSETID", _key).Add(first.Previous);
        }

        foreach ((StreamId id, byte[]? fields) in tail)
        {
            Append(id, fields);
        }

        return true;
    }

    private void Append(StreamId id, byte[]? fields)
    {
        _commands.Begin("XADD", _key).Add(id);
        if (fields is null)
        {
            _commands.Add([]).Add([]);
            return;
        }

        var reader = new RecordReader(fields);
        for (int left = reader.ReadLength(); left > 0; left--)
        {
            _commands.Add(reader.ReadBytes(reader.ReadLength()));
        }
    }

    private void WriteProducers(KeyChange change)
    {
        if (change.Elements.FirstOrDefault(static element => element.Kind == StreamRecords.Window) is { IsRemoved: false } set)
        {
            ProducerWindow window = ProducerWindow.Decode(set.Payload.Span);
            ProducerWindow before = set.IsAdded ? default : ProducerWindow.Decode(set.PayloadBefore.Span);
            if ((window.Seconds, window.IdsMax) != (before.Seconds, before.IdsMax))
            {
                _commands.Begin("XCFGSET", _key).Add("IDMP-DURATION"u8).Add(window.Seconds).Add("IDMP-MAXSIZE"u8).Add(window.IdsMax);
            }
        }

        foreach (ElementChange receipt in change.Elements.Where(static element => element.Kind == StreamRecords.Receipt))
        {
            if (receipt.IsAdded && StreamId.FromBytes(receipt.Payload.Span) is var id && Has(id))
            {
                _commands.Begin("XIDMPRECORD", _key)
                    .Add(StreamRecords.ProducerIn(receipt.Name)).Add(StreamRecords.IdempotentIdIn(receipt.Name)).Add(id);
            }
        }
    }

    /// <summary>A trim frees more than XDEL and counts as no deletion, but it stops at what a rewind has left behind.</summary>
    private void Remove()
    {
        if (_removed.Count == 0)
        {
            return;
        }

        StreamId oldest = EntryWalk.End(_key, newest: false);
        if (oldest == StreamId.Zero)
        {
            _commands.Begin("XTRIM", _key).Add("MAXLEN"u8).Add(0);
            return;
        }

        if (_removed.Min < oldest)
        {
            _commands.Begin("XTRIM", _key).Add("MINID"u8).Add(oldest);
        }

        Delete(_removed);
    }

    private void Delete(IEnumerable<StreamId> ids)
    {
        foreach (StreamId id in ids)
        {
            _commands.Extend("XDEL", _key).Add(id);
        }
    }

    /// <summary>The last id cannot be set below the largest deleted one.</summary>
    private void ForgetDeleted() => _commands.Begin("XSETID", _key).Add(StreamId.Max).Add("MAXDELETEDID"u8).Add(Least);

    private void WriteHead()
    {
        StreamId last = Larger(EntryWalk.End(_key, newest: true), Larger(_head.LastId, _head.DeletedId));
        if (Larger(_removed.Max, _headBefore.DeletedId) > last)
        {
            ForgetDeleted();
            last = Larger(last, Least);
        }

        long added = Math.Max(0, _head.Removed) + _key.CountOf(StreamRecords.Entry);
        _commands.Begin("XSETID", _key).Add(last).Add("ENTRIESADDED"u8).Add(added).Add("MAXDELETEDID"u8).Add(_head.DeletedId);
    }
}

/// <summary>Ids as arguments of commands.</summary>
internal static class IdArguments
{
    internal static ReplicaCommands Add(this ReplicaCommands commands, StreamId id) =>
        commands.Add(id.Format(stackalloc byte[StreamId.TextBytesMax]));
}
