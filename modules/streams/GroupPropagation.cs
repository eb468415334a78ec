using Marekvs.Abstractions;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>Tells replicas of the changed groups of a stream: how far each has read, its consumers, and what is pending.
/// </summary>
/// <remarks>Records of a group may come before the group itself and outlive it, and pending entries their consumer. Redis has
/// no such thing, so what is there already is told when its group comes, and again when its consumer goes.</remarks>
internal readonly ref struct GroupPropagation
{
    private readonly Key _key;
    private readonly ReplicaCommands _commands;
    private readonly List<ChangedGroup> _groups = [];

    internal GroupPropagation(Key key, KeyChange change, ReplicaCommands commands)
    {
        _key = key;
        _commands = commands;
        foreach (IGrouping<byte[], ElementChange> records in change.Elements.Where(IsOfGroup).GroupBy(GroupOf, BytesComparer.Instance))
        {
            // One that is hidden with an ended life is found all the same.
            bool isShown = key.TryGet(StreamRecords.Group, records.Key, out _);
            var changed = new ChangedGroup(records.Key, isShown ? StreamGroup.Find(key, records.Key) : null, [.. records]);
            _groups.Add(changed);
            if (changed.Group is { } group)
            {
                FindPending(changed, group);
            }
        }
    }

    /// <summary>The entries that have to be there when the commands run.</summary>
    internal IEnumerable<StreamId> Claimed =>
        _groups.SelectMany(static group => group.Pending.Where(static entry => entry.Value is not null), static (_, entry) => entry.Key);

    internal void Write()
    {
        foreach (ChangedGroup changed in _groups)
        {
            if (changed.Group is { } group)
            {
                WriteProgress(changed, group);
                WriteConsumers(changed, group);
                WritePending(changed);
            }
            else if (changed.Of(StreamRecords.Group).Any())
            {
                Begin("DESTROY"u8, changed);
            }
        }
    }

    private static bool IsOfGroup(ElementChange element) => element.Kind == StreamRecords.Group ||
        element.Kind == StreamRecords.Cursor || element.Kind == StreamRecords.Consumer || element.Kind == StreamRecords.Pending;

    private static byte[] GroupOf(ElementChange element) =>
        (element.Kind == StreamRecords.Group ? element.Name : StreamRecords.GroupIn(element.Name)).ToArray();

    private void FindPending(ChangedGroup changed, StreamGroup group)
    {
        if (changed.IsNew)
        {
            for (ElementCursor walk = group.ScanPending(_key, StreamId.Zero); walk.MoveNext() && group.IsPending(walk);)
            {
                changed.Pending.TryAdd(StreamRecords.PendingId(walk.Element), walk.Value.Payload.ToArray());
            }

            return;
        }

        List<StreamId> ids = [.. changed.Of(StreamRecords.Pending).Select(static entry => StreamRecords.PendingId(entry.Name))];
        foreach (ElementChange consumer in changed.Of(StreamRecords.Consumer).Where(static consumer => consumer.IsRemoved))
        {
            ids.AddRange(StreamConsumer.New(group, consumer.Name[group.Prefix.Length..])
                .Pending(_key, StreamId.Zero, StreamId.Max, long.MaxValue).Select(static entry => entry.Id));
        }

        foreach (StreamId id in ids)
        {
            ElementCursor walk = group.ScanPending(_key, id);
            bool isPending = walk.MoveNext() && group.IsPending(walk) && StreamRecords.PendingId(walk.Element) == id;
            changed.Pending[id] = isPending ? walk.Value.Payload.ToArray() : null;
        }
    }

    private void WriteProgress(ChangedGroup changed, StreamGroup group)
    {
        if (changed.Of(StreamRecords.Group).Any() || changed.Of(StreamRecords.Cursor).Any())
        {
            Begin(changed.IsNew ? "CREATE"u8 : "SETID"u8, changed).Add(group.LastId).Add("ENTRIESREAD"u8).Add(group.EntriesRead);
        }
    }

    private void WriteConsumers(ChangedGroup changed, StreamGroup group)
    {
        if (changed.IsNew)
        {
            foreach (StreamConsumer consumer in group.Consumers(_key))
            {
                Begin("CREATECONSUMER"u8, changed).Add(consumer.Name);
            }

            return;
        }

        foreach (ElementChange consumer in changed.Of(StreamRecords.Consumer).Where(static it => it.IsAdded || it.IsRemoved))
        {
            Begin(consumer.IsAdded ? "CREATECONSUMER"u8 : "DELCONSUMER"u8, changed).Add(consumer.Name[group.Prefix.Length..]);
        }
    }

    private void WritePending(ChangedGroup changed)
    {
        // Released entries are claimed in the order in which they were released.
        foreach ((StreamId id, byte[]? payload) in changed.Pending.OrderBy(
            static entry => entry.Value is null ? 0 : PendingEntry.Decode(entry.Value).DeliveredAt))
        {
            if (payload is null)
            {
                _commands.Begin("XACK", _key).Add(changed.Name).Add(id);
                continue;
            }

            PendingEntry entry = PendingEntry.Decode(payload);
            ReplicaCommands command = entry.IsReleased
                ? _commands.Begin("XNACK", _key).Add(changed.Name).Add("FAIL"u8).Add("IDS"u8).Add(1).Add(id)
                : _commands.Begin("XCLAIM", _key).Add(changed.Name).Add(PendingEntry.ConsumerIn(payload)).Add(0).Add(id)
                    .Add("TIME"u8).Add(entry.DeliveredAt).Add("JUSTID"u8);
            command.Add("RETRYCOUNT"u8).Add((long)entry.Deliveries).Add("FORCE"u8);
        }
    }

    private ReplicaCommands Begin(ReadOnlySpan<byte> subcommand, ChangedGroup changed) =>
        _commands.Begin("XGROUP").Add(subcommand).Add(_key.Name).Add(changed.Name);

    /// <param name="Name">Its name.</param>
    /// <param name="Group">What it is now; null when there is none.</param>
    /// <param name="Records">Those of its records that differ.</param>
    private sealed record ChangedGroup(byte[] Name, StreamGroup? Group, ElementChange[] Records)
    {
        /// <summary>What is to be told of pending entries: their payloads, null for those that are pending no longer.</summary>
        public Dictionary<StreamId, byte[]?> Pending { get; } = [];

        public bool IsNew => Of(StreamRecords.Group).Any(static record => record.IsAdded);

        public IEnumerable<ElementChange> Of(RecordKind kind) => Records.Where(record => record.Kind == kind);
    }
}
