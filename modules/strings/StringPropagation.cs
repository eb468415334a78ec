using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings;

/// <summary>Tells replicas what a string is now; of a long one that was patched, the parts that differ.</summary>
internal static class StringPropagation
{
    internal static bool Write(Key key, KeyChange change, ReplicaCommands commands)
    {
        var text = StringView.Of(key, stackalloc byte[CountedValue.ScratchBytes], out _);
        if (change.Patches.Count == 0)
        {
            commands.Begin("SET", key).Add(text.Whole());
            if (key.Deadline != Cell.NoDeadline)
            {
                commands.Add("PXAT"u8).Add(key.Deadline);
            }
        }

        foreach (Range patch in change.Patches)
        {
            // It may be of a longer value that a concurrent one hides.
            int from = Math.Min(patch.Start.Value, text.Length);
            commands.Begin("SETRANGE", key).Add(from).Add(text.Slice(from, Math.Min(patch.End.Value, text.Length)));
        }

        return true;
    }
}
