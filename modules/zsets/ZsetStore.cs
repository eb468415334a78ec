using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Zsets;

/// <summary>Replaces a key of any type with a sorted set, and replies. An empty result leaves no key.</summary>
internal sealed class ZsetStore
{
    private readonly KeyspaceCall _keyspace;
    private readonly byte[] _name;
    private readonly KeyType? _before;
    private readonly ResultBuilder _result;
    private long _count;

    internal ZsetStore(in CommandCall call, ReadOnlySpan<byte> name)
    {
        Key key = call.Open(name);
        (_keyspace, _name, _before, _result) = (call.Keyspace, name.ToArray(), key.Type, key.Replace());
    }

    /// <inheritdoc cref="ResultBuilder.Expect"/>
    internal void Expect(long records, long bytes = 0) => _result.Expect(records, bytes);

    internal void Add(ReadOnlySpan<byte> member, double score)
    {
        Span<byte> payload = stackalloc byte[Score.Length];
        Score.Write(payload, score);
        _result.Put(ZsetRecord.Kind, member, payload);
        _count++;
    }

    internal Reply Complete(string eventName)
    {
        _result.Publish();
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
