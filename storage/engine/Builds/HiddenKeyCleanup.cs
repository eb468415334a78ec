using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Ends the life of hidden keys: it deletes abandoned results, and resets the counters of retired collections.</summary>
/// <remarks>Both can be repeated, so nothing is stored of their progress.</remarks>
internal sealed class HiddenKeyCleanup(BuildServices services)
{
    // The other nodes' results, with their version and since when they have had it.
    private Dictionary<KeyEntry, (long Version, long Since)> _seen = [];

    /// <summary>Loads the hidden keys that the store lists, before the journal is replayed.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public static void Load(KeyspaceData data, IStore store, ColdReader reader)
    {
        foreach ((byte[] row, _) in RowPages.Read(store, [StorageKeys.HiddenKeys], [StorageKeys.HiddenKeys + 1]))
        {
            byte[] name = row[1..];
            var key = new ColdKey(data.HashOf(name), KeyspaceData.PartitionOf(name), name);
            var pins = new CallSupplies();
            KeyEntry entry = reader.Load(key.HeadOnly(), pins);
            Shard shard = data.ShardOf(key.Partition);
            lock (shard.Lock)
            {
                // If a flush has dropped the key, the next checkpoint deletes its row.
                data.Hidden.Settle(entry);
                shard.MarkDirty(entry);
            }

            pins.Release();
        }
    }

    /// <summary>Finds the keys that are due. One thread calls it at a time.</summary>
    public List<KeyEntry> FindDue()
    {
        KeyEntry[] hidden = services.Data.Hidden.All;
        long now = services.Context.Times.ElapsedMilliseconds;
        if (hidden.Length + _seen.Count == 0)
        {
            return [];
        }

        _seen = hidden.ToDictionary(
            static entry => entry,
            entry => _seen.TryGetValue(entry, out var seen) && seen.Version == entry.Version ? seen : (entry.Version, now));
        return [.. hidden.Where(entry => IsDue(entry, now - _seen[entry].Since))];
    }

    /// <exception cref="StepRefusedException">A write was refused; a later run does the rest.</exception>
    public void Run(KeySteps steps, List<KeyEntry> due)
    {
        foreach (KeyEntry entry in due)
        {
            if (entry.Role == KeyRole.Retired)
            {
                ResetCounters(steps, entry);
            }
            else
            {
                steps.Write([entry.Name], static (call, key) => call.Delete(key), freesSpace: true);
            }
        }
    }

    private static IEnumerable<CounterSlot> ForeignSlots(in RecordState record, Origin own) =>
        record.HoldsCounter ? record.ToCell().Slots.Where(slot => slot.IsPresent && slot.Origin != own) : [];

    /// <summary>A node knows when it has abandoned a result. Another node's may have been abandoned with that node.</summary>
    private bool IsDue(KeyEntry entry, long idleMilliseconds) => entry.Role == KeyRole.Retired || (entry.HasContent &&
        (HiddenName.NodeOf(entry.Name) == services.Context.Origin.Node
            ? !services.Data.Reservations.Includes(StoredName.ForClients(entry.Name))
            : idleMilliseconds >= Limits.AbandonedResultMilliseconds && services.Context.Presence.IsHeld(entry.Partition)));

    private void ResetCounters(KeySteps steps, KeyEntry retired)
    {
        byte[] key = HiddenName.KeyOf(retired.Name);
        foreach (RecordKind kind in services.Data.Types.ElementKinds)
        {
            for (byte[]? next = retired.Elements?.CountOf(kind.Tag) > 0 ? [kind.Tag] : null; next is not null;)
            {
                byte[] first = next;
                steps.Write([key], (call, live) => next = ResetBatch(call, retired, live, kind, first), freesSpace: true);
            }
        }

        // This is not journaled. A replay that retires the collection again only repeats the resets.
        steps.Write([key], (call, _) => call.Effects.Drop(retired), freesSpace: true);
    }

    /// <returns>The suffix of the next element, or null after the last.</returns>
    private byte[]? ResetBatch(EngineCall call, KeyEntry retired, Key key, RecordKind kind, byte[] first)
    {
        if (retired.IsDropped)
        {
            return null;
        }

        call.CompletesDelete = true;
        RecordCursor walk = call.Elements.ScanFrom(retired, kind, first);
        for ((int count, long bytes) = (0, 0); walk.StepCounted(); count++)
        {
            if (count > 0 && services.IsFull(count, bytes))
            {
                return walk.Suffix;
            }

            bytes += key.Name.Length + walk.Suffix.Length + walk.State.Cost;
            if (ForeignSlots(walk.State, call.Origin).ToArray() is [_, ..] slots)
            {
                KeyEntry entry = EngineCall.Find(key) ?? call.Keys.ForWrite(key);
                call.Elements.Reset(entry, kind, ElementSuffix.NameIn(kind, walk.Suffix), slots);
            }
        }

        return null;
    }
}
