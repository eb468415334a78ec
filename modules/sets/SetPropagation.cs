using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Sets;

/// <summary>Tells replicas of members. Removals come last: a set that is empty in between loses its time to live.</summary>
internal static class SetPropagation
{
    internal static bool Write(Key key, KeyChange change, ReplicaCommands commands)
    {
        foreach (ElementChange member in change.Elements.Where(static member => member.IsAdded))
        {
            commands.Extend("SADD", key).Add(member.Name);
        }

        foreach (ElementChange member in change.Elements.Where(static member => member.IsRemoved))
        {
            commands.Extend("SREM", key).Add(member.Name);
        }

        return true;
    }
}
