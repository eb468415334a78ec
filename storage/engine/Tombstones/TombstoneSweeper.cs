using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Knows every record that holds what no reader sees, and forgets it when it has nothing left to say: tombstones of
/// removals that overtook what they remove once that has arrived, counters that were reset once every node knows of the
/// reset, deadlines without a value once they have passed everywhere, expired content once nobody can
/// renew it. Nothing is journaled, for that changes how a
/// record is written down, not what it says. Until then the key stays in memory: without content it could not be found in
/// the store. Across restarts the store lists such records.
/// </summary>
internal sealed class TombstoneSweeper(
    KeyspaceData data, CausalContext context, ColdReader reader, Tombstones tombstones, ChangeCommit changes)
{
    /// <summary>A round ends when so many records had to stay: the others will hardly do better.</summary>
    private const int KeptPerRoundMax = 2000;

    private readonly CallEffects _effects = new(data, tombstones);
    private readonly Preload _preload = new(data, reader);
    private readonly TombstoneSpill _spill = new(data, context);
    private StoredTombstoneSweeper? _stored;

    private RetainedContent Retained => field ??= new RetainedContent(data, context, changes, _effects);

    /// <summary>One round, in which no record has more than one turn.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void Sweep()
    {
        SweepTable();
        context.Backpressure.Review();
        (_stored ??= new StoredTombstoneSweeper(data, context.PurgeRule, reader, record => Prune(record))).Sweep();
    }

    /// <summary>A round between two entries of a replay, if there are too many. It leaves alone whatever depends on the time.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void SweepInReplay()
    {
        if (data.Tombstones.IsHalfFull)
        {
            SweepTable();
        }
    }

    private void SweepTable()
    {
        int kept = 0;
        for (int left = data.Tombstones.Count;
            left > 0 && kept < KeptPerRoundMax && data.Tombstones.TryTakeTurn(out Tombstone record);
            left--)
        {
            bool stays = true;
            try
            {
                stays = Prune(record);
                data.ShardOf(record.Entry.Partition).Queue.GiveWay();
            }
            finally
            {
                if (stays)
                {
                    data.Tombstones.Another(record);
                    kept++;
                }
            }
        }
    }

    /// <returns>Whether the record stays in the table.</returns>
    private bool Prune(Tombstone record)
    {
        Shard shard = data.ShardOf(record.Entry.Partition);
        lock (shard.Lock)
        {
            try
            {
                LoadUnlocked(shard, record);
                if (data.Unswept.IsStale(record.Entry) || (context.IsReplaying && Tombstones.IsMark(record.Suffix)) || Holds(record))
                {
                    return true;
                }

                data.Tombstones.Remove(record);
                return false;
            }
            finally
            {
                _preload.Release();
            }
        }
    }

    /// <summary>Loads a record of a paged collection, and releases the shard's lock meanwhile.</summary>
    private void LoadUnlocked(Shard shard, Tombstone record)
    {
        if (record.Entry.IsDropped || Tombstones.IsMark(record.Suffix) || record.Entry.Elements?.Knows(record.Suffix) != false)
        {
            return;
        }

        _preload.NeedRecord(record.Entry, record.Suffix);
        shard.Lock.Exit();
        try
        {
            _preload.Load();
        }
        finally
        {
            shard.Lock.Enter();
        }
    }

    /// <summary>Forgets what can be forgotten of a record.</summary>
    /// <returns>Whether it still holds tombstones.</returns>
    private bool Holds(Tombstone record)
    {
        (KeyEntry entry, byte[] suffix) = record;
        if (Tombstones.IsExpired(suffix))
        {
            return Retained.KeepsMark(record);
        }

        if (Tombstones.IsMark(suffix))
        {
            return KeepsIncoming(entry);
        }

        if (suffix[0] == StorageKeys.RegisterTag && entry is { IsDropped: false, IsOrphaned: true })
        {
            // After a start, nothing else has queued it.
            data.Garbage.Add(entry);
            return true;
        }

        RecordState state = tombstones.StateOf(record);
        if (!IsHidden(record, state))
        {
            return false;
        }

        Cell cell = state.ToCell();
        int before = cell.Size;
        context.PurgeRule.Prune(cell, entry);
        context.PurgeRule.PruneInReplay(cell, entry.Partition);
        if (!cell.IsVisible && !cell.IsHiding && !HasContent(record) && cell.EffectiveDeadline <= context.ReapedThroughOf(entry))
        {
            cell.KeepMarkers();
        }

        if (cell.Size == before && HasOwnEndedLife(record, state) && !Retained.KeepsRecord(record, state))
        {
            return false;
        }

        if (cell.Size == before)
        {
            return KeepsInMemory(record, cell);
        }

        RecordState left = RecordState.From(cell);
        _effects.Set(entry, suffix, left);
        changes.Conclude(_effects, ChangeCause.Upkeep);
        return IsHidden(record, left);
    }

    /// <summary>Moves what has to wait to the store, so that the table has room for what goes at once.</summary>
    /// <returns>Whether the record stays in the table.</returns>
    private bool KeepsInMemory(Tombstone record, Cell cell)
    {
        bool isRetained = !context.IsReplaying && context.PurgeRule.IsRetained(cell);
        if (cell.Slots.All(static slot => slot.IsPresent))
        {
            return !isRetained || !_spill.TryStoreFinal(record);
        }

        if (!(isRetained || data.Tombstones.IsHalfFull) || _spill.StoreResets(record) is not { } left)
        {
            return true;
        }

        _effects.Touch(record.Entry);
        changes.Conclude(_effects, ChangeCause.Upkeep);
        return IsHidden(record, left);
    }

    /// <summary>Discards the parts of values whose transfer has been abandoned.</summary>
    /// <returns>Whether the key still has some.</returns>
    private bool KeepsIncoming(KeyEntry entry)
    {
        if (entry.IsDropped || entry.Incoming is null)
        {
            return false;
        }

        long now = context.Times.ElapsedMilliseconds;
        if (entry.Incoming.UnlessFlushed(data.Unswept.LatestFlush) is { } incoming &&
            now - (incoming.IdleSince ??= now) < Limits.IncomingValueIdleMilliseconds &&
            !incoming.Values.Keys.All(dot => context.IsApplied(entry.Partition, dot)))
        {
            return true;
        }

        entry.Incoming = null;
        _effects.Touch(entry);
        changes.Conclude(_effects, ChangeCause.Upkeep);
        return false;
    }

    /// <summary>Whether a record holds what no reader sees.</summary>
    private bool IsHidden(Tombstone record, in RecordState state) => state.Cell is { HasMarkers: true } ||
        (state.IsHiding ? HasOwnEndedLife(record, state) : !state.IsEmpty && !state.IsVisible && !HasContent(record));

    /// <summary>What the cut of a collection hides is purged with its mark.</summary>
    private bool HasOwnEndedLife(Tombstone record, in RecordState state) =>
        state.IsHiding && (tombstones.IsValue(record.Suffix) || state.Cut > record.Entry.Cut);

    /// <summary>Whether a register has a collection to go with, or is retained until its deadline.</summary>
    private static bool HasContent(Tombstone record) =>
        record.Suffix[0] == StorageKeys.RegisterTag && record.Entry.HoldsLiveRecords;

    /// <summary>Lists the tombstones that the node had when it stopped.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void Resume(IStore store)
    {
        var supplies = new CallSupplies();
        foreach (TombstoneRow row in data.TombstoneRows.Load(store))
        {
            (ulong hash, byte[] name, byte[] suffix, _) = row.Key;
            if (row.IsListed || row.NeedsMigration)
            {
                reader.LoadUnswept(new ColdKey(hash, row.Key.Partition, name), supplies);
                data.Tombstones.List(new Tombstone(data.ShardOf(row.Key.Partition).Find(hash, name)!, suffix));
            }
            else
            {
                data.StoredTombstones.Keep(row);
            }
        }

        supplies.Release();
        var lives = new KeyLives(data, context, reader);
        foreach ((KeyEntry entry, _) in data.Tombstones.All().Where(static record => Tombstones.IsExpired(record.Suffix)))
        {
            lock (data.ShardOf(entry.Partition).Lock)
            {
                lives.Resume(entry, _effects);
                changes.Conclude(_effects, ChangeCause.Replay);
            }
        }
    }
}
