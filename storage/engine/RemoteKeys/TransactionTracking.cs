using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Records replicated writes in <see cref="TransactionStamps"/>. The shards of their keys are locked.</summary>
internal static class TransactionTracking
{
    public static void AddEntry(KeyspaceData data, CausalContext context, in ReplicatedEntry entry)
    {
        if (!context.Cluster.UsesFences || !(entry.IsPartial || HasSeveralKeys(entry)))
        {
            return;
        }

        var write = new Dot(entry.Stamp, entry.Origin);
        for (JournalEntry.RecordEnumerator record = entry.Records; record.MoveNext();)
        {
            if (record.Partition == JournalEntry.EveryPartition)
            {
                context.Transactions.AddFlush(write);
            }
            else
            {
                context.Transactions.Add(record.Partition, data.HashOf(record.Partition, record.Name), write);
            }
        }
    }

    /// <summary>Anti-entropy repair does not say which writes were transactions, so all of them count.</summary>
    public static void AddRepaired(CausalContext context, KeyEntry key, in RecordState state)
    {
        if (context.Cluster.Fences?.Validation is not { } validation || !context.Presence.IsWhole(key.Partition))
        {
            return;
        }

        // A removal names neither its writer nor its time.
        IEnumerable<Dot> writes = !state.IsVisible ? validation.Writers.Select(writer => new Dot(context.Clock.Last, writer))
            : state.Cell is { } cell ? state.LiveDots().Concat(cell.Slots.Select(static slot => new Dot(slot.Updated, slot.Origin)))
            : [state.LastDot];
        foreach (Dot write in writes)
        {
            context.Transactions.Add(key.Partition, key.Hash, write);
        }
    }

    private static bool HasSeveralKeys(in ReplicatedEntry entry)
    {
        JournalEntry.RecordEnumerator record = entry.Records;
        ReadOnlySpan<byte> first = default;
        for (int i = 0; record.MoveNext(); i++)
        {
            first = i == 0 ? record.Name : first;
            if (record.Partition == JournalEntry.EveryPartition || !record.Name.SequenceEqual(first))
            {
                return true;
            }
        }

        return false;
    }
}
