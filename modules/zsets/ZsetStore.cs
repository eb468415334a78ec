using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Zsets;

/// <summary>Receives the members of a result.</summary>
internal interface IMemberSink
{
    /// <returns>False if no more members are wanted.</returns>
    bool TryAdd(ReadOnlySpan<byte> member, double score);
}

/// <summary>Replaces a key of any type with a result; an empty result leaves no key. The key may also be a source, so the result is
/// gathered first, except in a sliced run, whose reads do not see its writes.</summary>
internal sealed class ZsetStore : IMemberSink
{
    private readonly KeyspaceCall _keyspace;
    private readonly byte[] _name;
    private readonly KeyHandle _handle;
    private readonly KeyType? _before;
    private readonly ScoredMembers? _gathered;
    private WriteMeter _meter;
    private long _count;

    internal ZsetStore(in CommandCall call, ReadOnlySpan<byte> name)
    {
        Key key = call.Open(name);
        (_keyspace, _name, _handle, _before, _meter) = (call.Keyspace, name.ToArray(), key.Handle, key.Type, new WriteMeter(call.Keyspace));
        if (_keyspace.IsSliced)
        {
            key.Delete();
        }
        else
        {
            _gathered = new ScoredMembers();
        }
    }

    private Zset Destination => new(new Key(_keyspace, _name, _handle));

    public bool TryAdd(ReadOnlySpan<byte> member, double score)
    {
        _count++;
        if (_gathered is not null)
        {
            return _meter.TryAdd(member.Length) && _gathered.TryAdd(member, score);
        }

        Destination.Put(member, score);
        return true;
    }

    internal Reply Complete(string eventName)
    {
        if (_meter.IsDeferred)
        {
            return Reply.None;
        }

        if (_gathered is not null)
        {
            Zset destination = Destination;
            destination.Key.Delete();
            for (int i = 0; i < _gathered.Count; i++)
            {
                destination.Put(_gathered.MemberAt(i), _gathered.ScoreAt(i));
            }
        }

        if (_count > 0)
        {
            _keyspace.NotifyReplaced(_name, _before, ZsetRecord.Type);
            _keyspace.Notify(KeyspaceEvents.SortedSet, eventName, _name);
        }
        else if (_before is not null)
        {
            _keyspace.Notify(KeyspaceEvents.Generic, "del", _name);
        }

        return Reply.Integer(_count);
    }
}
