using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>Forgets all keys in one step, however many the store has: it is purged by the next checkpoint.</summary>
internal static class Emptying
{
    /// <param name="data">The data; all shards are entered, and no tombstone is listed.</param>
    /// <param name="readmit">Puts in place again what stays. It is given the keys that were awake.</param>
    public static void Run(KeyspaceData data, Action<List<KeyEntry>> readmit)
    {
        data.Partitions.Clear();
        data.Databases.Clear();
        data.Ledger?.Clear();
        var awake = new List<KeyEntry>();
        foreach (Shard shard in data.Shards)
        {
            awake.AddRange(shard.Table.LiveEntries());
            shard.Clear();
        }

        foreach (KeyEntry entry in awake)
        {
            entry.IsDropped = true;
            entry.Version++;
        }

        readmit(awake);
        foreach (Shard shard in data.Shards)
        {
            shard.Waiters.OfferLoss(name => shard.Table.Find(data.HashOf(name), name) is not { HasContent: true });
            shard.Watches.ChangeExisting();
        }

        data.Purge.Request(refilled: [.. Enumerable.Range(0, Limits.Partitions).Where(p => data.Partitions.IsQueued[p]).Select(static p => (ushort)p)]);
        data.Checkpoints.Ask();
    }
}
