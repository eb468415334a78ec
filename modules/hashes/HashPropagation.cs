using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Hashes;

/// <summary>Tells replicas of changed fields. Removals come last: a hash that is empty in between loses its time to live.
/// </summary>
internal static class HashPropagation
{
    internal static bool Write(Key key, KeyChange change, ReplicaCommands commands)
    {
        ElementCursor? ordered = change.Elements.Any(IsPlaced) ? key.ScanInserted(HashRecord.Kind) : null;
        foreach (ElementChange field in change.Elements.Where(field => !field.IsRemoved && (ordered is null || !IsPlaced(field))))
        {
            Set(key, field.Name, field.Value, commands);
        }

        if (ordered is not null)
        {
            Append(key, ordered, change, commands);
        }

        foreach (ElementChange field in change.Elements.Where(static field => field.IsRemoved))
        {
            commands.Extend("HDEL", key).Add(field.Name);
        }

        return true;
    }

    private static bool IsPlaced(ElementChange field) => field.IsAdded || field.IsMoved;

    /// <summary>Sends the first field that has a new place, and all that follow it: Redis only inserts at the end.</summary>
    private static void Append(Key key, ElementCursor ordered, KeyChange change, ReplicaCommands commands)
    {
        var placed = change.Elements.Where(IsPlaced).ToDictionary(static field => field.Name.ToArray(), BytesComparer.Instance);
        var byName = placed.GetAlternateLookup<ReadOnlySpan<byte>>();
        for (bool isFirst = true, isAppending = false; ordered.MoveNext(); isFirst = false)
        {
            isAppending |= byName.TryGetValue(ordered.Element, out ElementChange? field);
            if (!isAppending)
            {
                continue;
            }

            if (!isFirst && field is not { IsAdded: true })
            {
                commands.Begin("HDEL", key).Add(ordered.Element);
            }

            Set(key, ordered.Element, ordered.Value, commands);
        }
    }

    private static void Set(Key key, ReadOnlySpan<byte> field, in ElementValue value, ReplicaCommands commands)
    {
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        commands.Extend("HSET", key).Add(field).Add(CountedValue.Read(value, scratch));
        if (value.Deadline != Cell.NoDeadline)
        {
            commands.Begin("HPEXPIREAT", key).Add(value.Deadline).Add("FIELDS"u8).Add(1).Add(field);
        }
    }
}
