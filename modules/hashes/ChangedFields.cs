using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Hashes;

/// <summary>The fields to which a command has done something, for its notification. Their names are kept only while
/// subkey channels are enabled.</summary>
internal ref struct ChangedFields
{
    private readonly KeyspaceCall _call;
    private readonly ReadOnlySpan<byte> _key;
    private readonly List<byte[]>? _names;

    internal ChangedFields(scoped in CommandCall call, Key key)
    {
        _call = call.Keyspace;
        _key = key.Name;
        _names = _call.Notifies(KeyspaceEvents.Subkeys) ? [] : null;
    }

    internal int Count { get; private set; }

    /// <summary>Tells of the one field that follows the key of a command.</summary>
    internal static void NotifyOne(in CommandCall call, Key key, string eventName)
    {
        var changed = new ChangedFields(call, key);
        changed.Add(call.Args[2]);
        changed.Notify(eventName);
    }

    internal void Add(scoped ReadOnlySpan<byte> field)
    {
        Count++;
        _names?.Add(field.ToArray());
    }

    /// <summary>Tells of them, if there are any.</summary>
    internal readonly void Notify(string eventName)
    {
        if (Count == 0)
        {
            return;
        }

        _call.Notify(KeyspaceEvents.Hash, eventName, _key);
        if (_names is not null)
        {
            _call.NotifySubkeys(KeyspaceEvents.Hash, eventName, _key, _names);
        }
    }

    /// <summary>Tells that they were removed, and that the hash is gone if they were the last.</summary>
    internal readonly void NotifyRemoved(Key key)
    {
        Notify("hdel");
        if (Count > 0 && !key.Exists)
        {
            _call.Notify(KeyspaceEvents.Generic, "del", _key);
        }
    }

    /// <summary>Tells that they were given a deadline; one that is past has removed them.</summary>
    internal readonly void NotifyDeadline(Key key, long deadline)
    {
        if (_call.EndsAtOnce(deadline))
        {
            NotifyRemoved(key);
        }
        else
        {
            Notify(deadline == Cell.NoDeadline ? "hpersist" : "hexpire");
        }
    }
}
