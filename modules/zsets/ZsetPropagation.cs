using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Zsets;

/// <summary>Tells replicas of members and their scores. Removals come last: a sorted set that is empty in between loses its
/// time to live.</summary>
internal static class ZsetPropagation
{
    internal static bool Write(Key key, KeyChange change, ReplicaCommands commands)
    {
        foreach (ElementChange member in change.Elements.Where(static member => !member.IsRemoved))
        {
            commands.Extend("ZADD", key).Add(Encoding.ASCII.GetBytes(RedisNumber.Format(Score.Of(member.Value)))).Add(member.Name);
        }

        foreach (ElementChange member in change.Elements.Where(static member => member.IsRemoved))
        {
            commands.Extend("ZREM", key).Add(member.Name);
        }

        return true;
    }
}
