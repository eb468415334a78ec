using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Creates the small strings of an import without bringing them into memory.
/// <code>
/// checkpoint > lock all shards > one journal entry, as MSET writes it > sync > one batch of rows and slices > memory counts them
/// </code>
/// </summary>
/// <remarks>The entry is a small part of the work, and with it a crash, a backup, the archive and later peers need no case of their
/// own. It directly follows the watermark, so no replayed move or delete meets rows that are newer than itself.</remarks>
internal sealed class StringLoader(
    KeyspaceData data, CausalContext context, IStore store, JournalLog journal, CheckpointRounds rounds, ShardLocks locks,
    WriteRefusals refusals, Notifications notifications, Tombstones tombstones, ChangeCommit changes) : IStringLoader
{
    /// <summary>A load takes at most one in so many bytes of the bound of memory.</summary>
    private const int MemoryShare = 4;

    // Consecutive loads share their buffers, which the garbage collector takes back after the import.
    private readonly WeakReference<StringRows?> _idleRows = new(null);
    private readonly RecordWriter _name = new();

    public bool TryLoad(int database, ReadOnlyMemory<byte> strings, CancellationToken cancellation) =>
        context.Cluster.IsAlone && store.CanLoad && data.Types.Single is { Name: "string" } type &&
        rounds.Between(() => TryLoadAlone(type, database, strings.Span), cancellation);

    private static bool TryReadLive(scoped ref RecordReader reader, Dot dot, out LoadedString text)
    {
        for (text = default; reader.Remaining > 0;)
        {
            if ((text = LoadedString.Read(ref reader)).Deadline > dot.Stamp.UnixMilliseconds)
            {
                return true;
            }
        }

        return false;
    }

    private bool TryLoadAlone(KeyType type, int database, ReadOnlySpan<byte> strings)
    {
        if (!refusals.Find(freesSpace: false).IsEmpty || journal.IsTight)
        {
            return false;
        }

        rounds.Run(watermark: null);
        StringRows rows = _idleRows.TryGetTarget(out StringRows? idle) ? idle : new StringRows(data, type);
        _idleRows.SetTarget(rows);
        locks.Enter(locks.All);
        locks.BeginLong(locks.All);
        try
        {
            int space = data.Databases.Spaces[database];
            return IsUndisturbed(type) && !IsObserved(space) && TryWrite(type, space, strings, rows);
        }
        finally
        {
            locks.LeaveLong(locks.All);
            rows.Clear();
        }
    }

    private bool IsUndisturbed(KeyType type) =>
        journal.End == (long)store.Watermark && refusals.Find(freesSpace: false).IsEmpty && data.Kinds.RefusalOf(type.Kind.Tag) is null &&
        !data.Purge.IsPending && data.Unswept.IsEmpty && data.Reservations.IsEmpty;

    /// <summary>Whether <see cref="ChangeCommit"/> would tell anybody of a new string.</summary>
    private bool IsObserved(int space) =>
        changes.Propagate is not null || data.HasReplicas || data.Ledger is not null ||
        notifications.Enabled != 0 || notifications.Observer.IsWatching || notifications.Peers.ReportsWrites ||
        Array.Exists(data.Shards, static shard => shard.Watches.Count + shard.Waiters.Count > 0) ||
        data.Subscriptions?.All.Any(one => one.Kind is null && one.Follows(space)) == true;

    private bool TryWrite(KeyType type, int space, ReadOnlySpan<byte> strings, StringRows rows)
    {
        Shard first = data.Shards[0];
        Dot dot = context.BeginWrite(first, context.Times.Read().Now);
        try
        {
            if (!TryFill(rows, space, strings, dot))
            {
                return false;
            }

            if (rows.Hashes.Count == 0)
            {
                return true;
            }

            if (!rows.TryComplete(space, store, journal.Sequence + 1) ||
                journal.TryAppend(rows.Body.Written, rows.Hashes.Count, dot.Stamp, context.ClosedStamp(first), dot.Origin) < 0)
            {
                return false;
            }
        }
        finally
        {
            context.EndWrite(first);
        }

        try
        {
            if (TryStore(rows.Batch))
            {
                Count(rows, space);
            }
            else
            {
                KeepInMemory(type, space, strings, dot);
            }
        }
        catch (OutOfMemoryException e)
        {
            RecordJoins.Abort(e);
        }

        return true;
    }

    private bool TryFill(StringRows rows, int space, ReadOnlySpan<byte> strings, Dot dot)
    {
        var limit = new WriteLimit(data) { Max = Math.Min(data.LargeKeys.WriteLimit, data.Memory.BytesMax / MemoryShare) };
        for (var reader = new RecordReader(strings); TryReadLive(ref reader, dot, out LoadedString text);)
        {
            KeyIdentity key = Identify(space, text.Name);
            if (!text.IsSmall || Exists(space, key) || limit.Exceeds(rows.Hashes.Count, rows.Body.Length))
            {
                return false;
            }

            rows.Add(key, text, dot);
        }

        return true;
    }

    private KeyIdentity Identify(int space, ReadOnlySpan<byte> name)
    {
        if (StoredName.IsPlain(space, name))
        {
            return data.Identify(name);
        }

        _name.Clear();
        StoredName.Write(space, name, _name.Reserve(StoredName.PrefixBytes + name.Length));
        return data.Identify(_name.Written);
    }

    private bool Exists(int space, in KeyIdentity key)
    {
        Shard shard = data.ShardOf(key.Partition);
        return shard.Has(key.Hash, key.Name) ||
            (shard.MayHaveCold(key.Hash, key.Name) && store.Get(StorageKeys.Head(space, key.Hash, key.Name)) is not null);
    }

    /// <remarks>A lasting failure is reported by the next checkpoint.</remarks>
    private bool TryStore(WriteBatch batch)
    {
        try
        {
            journal.Sync();
            journal.Room.ReleaseBallastForCheckpoint(batch.ByteCount);
            store.Commit(batch);
            return true;
        }
        catch (Exception e) when (e is StorageException or IOException or OutOfMemoryException)
        {
            return false;
        }
    }

    private void Count(StringRows rows, int space)
    {
        foreach ((ushort partition, Slice added) in rows.Slices)
        {
            data.AddStored(space, partition, added);
        }

        foreach (ulong hash in rows.Hashes)
        {
            data.ShardOf(KeyHash.PartitionOf(hash)).NoteStored(hash);
        }

        Array.ForEach(data.Shards, static shard => shard.StoreVersion++);
        data.StoredDeadlines.NoteCheckpoint(rows.FirstDeadline);
    }

    /// <summary>The entry is in the journal, so the keys exist although the store has refused them.</summary>
    private void KeepInMemory(KeyType type, int space, ReadOnlySpan<byte> strings, Dot dot)
    {
        var effects = new CallEffects(data, tombstones);
        for (var reader = new RecordReader(strings); TryReadLive(ref reader, dot, out LoadedString text);)
        {
            KeyIdentity key = Identify(space, text.Name);
            effects.SetValue(data.Resident.GetOrAdd(key.Partition, key.Name), type.Kind.Tag, dot, text.Value, text.Deadline);
            changes.Conclude(effects, ChangeCause.Replay);
        }
    }
}
