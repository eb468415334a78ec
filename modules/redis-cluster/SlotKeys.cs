using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Modules.RedisCluster;

/// <summary>Finds the keys of slots. Keys are ordered by partition, so only the partitions of the slots are scanned.</summary>
internal static class SlotKeys
{
    /// <summary>Keys that one step of a walk looks at, while others wait.</summary>
    public const int Step = 1000;

    /// <summary>Visits the keys that the call's database has in some slots.</summary>
    public static void Visit(IKeyspaceCalls calls, KeyspaceCall keyspace, SlotSet slots, Action<byte[]> visit, Func<bool>? hasEnough = null)
    {
        ulong cursor = 0;
        foreach (ushort partition in Enumerable.Range(0, Limits.Slots).Where(slots.Contains).Select(slot => KeyAddress.PartitionOfSlot((ushort)slot)))
        {
            for (cursor = Math.Max(cursor, calls.ScanCursorOf(partition)); cursor < calls.ScanCursorOf(partition + 1);)
            {
                if ((cursor = keyspace.ScanKeys(cursor, Step, Filter)) == 0 || hasEnough?.Invoke() == true)
                {
                    return;
                }
            }
        }

        void Filter(ReadOnlySpan<byte> name, KeyType type)
        {
            if (slots.Contains(KeyAddress.SlotOf(name)))
            {
                visit(name.ToArray());
            }
        }
    }

    /// <summary>Counts the keys of each slot in all databases, step by step, while clients are served.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public static async Task<long[]> CountAsync(IKeyspaceCalls keyspace)
    {
        long[] counts = new long[Limits.Slots];
        List<ushort> found = [];
        ulong cursor = 0;
        ulong next = 0;
        var step = new CommandSpec(
            "CLUSTER|SLOT-STATS", 1, CommandFlags.ReadOnly | CommandFlags.WholeKeyspace, KeySpec.None,
            (in CommandCall call) =>
            {
                found.Clear();
                next = call.Keyspace.ScanKeys(cursor, Step, (name, _) => found.Add(KeyAddress.SlotOf(name)));
                return Reply.Ok;
            });
        foreach (int database in Enumerable.Range(0, keyspace.Databases).Where(d => keyspace.CountKeys(d) > 0))
        {
            ICallSequence calls = keyspace.Begin(database);
            do
            {
                await Task.Yield();
                if (await calls.RunAsync(step, "CLUSTER"u8.ToArray()) is [(byte)'-', ..])
                {
                    throw new StorageException("the keys of the store could not be listed");
                }

                found.ForEach(slot => counts[slot]++);
                cursor = next;
            }
            while (cursor != 0);
        }

        return counts;
    }
}
