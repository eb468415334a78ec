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
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        foreach (ElementChange field in change.Elements.Where(static field => !field.IsRemoved))
        {
            commands.Extend("HSET", key).Add(field.Name).Add(CountedValue.Read(field.Value, scratch));
        }

        foreach (ElementChange field in change.Elements)
        {
            if (field.IsRemoved)
            {
                commands.Extend("HDEL", key).Add(field.Name);
            }
            else if (field.Deadline != Cell.NoDeadline)
            {
                commands.Begin("HPEXPIREAT", key).Add(field.Deadline).Add("FIELDS"u8).Add(1).Add(field.Name);
            }
        }

        return true;
    }
}
