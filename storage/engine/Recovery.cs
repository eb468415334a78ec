using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Takes entries of the journal into memory again: every delta is joined into what is there, which changes nothing
/// when the store already had it. <see cref="StoredWrites"/> are skipped.
/// </summary>
internal sealed class Recovery(
    KeyspaceData data, CausalContext context, ColdReader reader, Tombstones tombstones, ChangeCommit changes,
    PartitionHoldings holdings, IncarnationStarts starts)
{
    private readonly RecordJoins _joins = new(data, context, reader, tombstones, changes);
    private readonly LoanPool _loans = new(data.Types);
    private readonly StoredWrites _stored = new(data.Partitions);

    // The number of the last entry with a move.
    private long _lastMoved;

    // The memory of the keys that the current entry has loaded. They stay until the next checkpoint.
    private long _loadedBytes;

    /// <summary>Entries taken in.</summary>
    public long Entries { get; private set; }

    /// <summary>Reads what the store has counted and summed up for each partition.</summary>
    /// <param name="store">The store.</param>
    /// <param name="lastEntry">The journal's last sequence number.</param>
    /// <returns>Whether slices name later entries, as after <c>--repair-journal</c>. A checkpoint must correct them before those numbers are reused.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public bool LoadPartitions(IStore store, ulong lastEntry)
    {
        bool isStoreAhead = false;
        foreach ((int space, ushort partition, Slice slice) in SliceRows.ReadAll(store))
        {
            if (slice.Sequence > lastEntry)
            {
                (slice.Sequence, isStoreAhead) = (lastEntry, true);
                data.ShardOf(partition).QueuePartition(partition);
            }

            data.AddStored(space, partition, slice);
        }

        return isStoreAhead;
    }

    /// <summary>Ends the replay.</summary>
    public void End()
    {
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            data.Partitions.BoundByClock(partition);
        }

        context.IsReplaying = false;
    }

    /// <param name="entry">An entry.</param>
    /// <param name="at">The position it begins at.</param>
    /// <exception cref="JournalException">An entry holds what this node's modules do not know, or does not decode.
    /// </exception>
    public void Apply(ReadOnlySpan<byte> entry, long at)
    {
        Entries++;
        _loadedBytes = 0;
        Stamp stamp = JournalEntry.StampOf(entry);
        Origin origin = JournalEntry.OriginOf(entry);

        // The applied vector rises to the closed stamp. A later write below it would count as already deleted.
        context.Clock.Observe(Stamp.Max(stamp, JournalEntry.ClosedOf(entry)));
        if (origin.Node == context.Origin.Node && origin > context.Origin)
        {
            // One of this node, under a later incarnation than the checkpoint knew.
            context.Origin = origin;
            starts.Add(origin.Incarnation, at);
        }

        _joins.BeginEntry(isOfComparison: origin == default);
        try
        {
            JournalEntry.RecordEnumerator records = JournalEntry.Records(entry);
            while (records.MoveNext())
            {
                Apply(records, new Dot(stamp, origin), isOpen: stamp > JournalEntry.ClosedOf(entry), _stored.Skips(records, JournalEntry.Sequence(entry)));
            }
        }
        catch (RecordFormatException e)
        {
            throw new JournalException(
                $"Journal entry {JournalEntry.Sequence(entry)} is intact but does not decode ({e.Message}). It was written by another " +
                "version of the program or with other modules; start with those.", e);
        }

        if (origin != default)
        {
            context.Applied.RaiseStream(origin, JournalEntry.ClosedOf(entry));
        }
    }

    private void Apply(in JournalEntry.RecordEnumerator record, Dot dot, bool isOpen, bool isStored)
    {
        switch (record.Tag)
        {
            case JournalEntry.GapTag:
                var gap = new RecordReader(record.Delta);
                context.Applied.OpenGap(new Origin(gap.ReadUInt32()), new Stamp(gap.ReadUInt64()));
                return;
            case JournalEntry.HoldingTag:
                holdings.Replay(record.Partition, HoldingChange.Read(record.Delta));
                return;
            case JournalEntry.MoveTag or JournalEntry.ValueMoveTag:
                Move(record, dot.Origin);
                return;
            case JournalEntry.AdoptedTag:
                Adopt(record.Delta);
                return;
            case JournalEntry.ClearTag when record.Partition == JournalEntry.EveryPartition:
                Flush(ClearVector.Read(record.Delta), dot);
                return;
        }

        bool isOwn = dot.Origin == default || dot.Origin.Node == context.Origin.Node;
        if (!isOwn && context.IsApplied(record.Partition, dot))
        {
            // Anti-entropy had brought it before its entry came, and it was left out then too.
            return;
        }

        if (dot.Origin.Node != context.Origin.Node)
        {
            _joins.Mention(record, dot, isOpen);
        }

        if (record.Tag is PublishRecord.Tag or JournalEntry.LegacyRenameTag)
        {
            Move(record, dot.Origin);
            return;
        }

        Shard shard = data.ShardOf(record.Partition);
        lock (shard.Lock)
        {
            using Lending loans = data.Packing.BeginWrite(1UL << shard.Index, _loans);
            KeyEntry entry = Find(shard, record);
            if (dot.Origin.Node == context.Origin.Node && !context.Faults.HasFlag(ReplicationFault.ForgetCopyWrites))
            {
                // A copy stays until its owners have this.
                entry.WrittenThrough = Stamp.Max(entry.WrittenThrough, dot.Stamp);
            }

            if (isOwn && record.Tag == JournalEntry.ClearTag && record.Element.SequenceEqual(JournalEntry.Retires) && entry.Elements is not null)
            {
                Invariant.That(data.Moves.TryAddReplicated(entry.Partition, isOfPeer: false), "no checkpoint runs beside a replay");
                CollectionDeletes.Retire(data, _joins.Effects, entry, new Dot(VersionVector.Read(record.Delta, out _)[dot.Origin], dot.Origin));
            }

            if (isStored)
            {
                _joins.Effects.Touch(entry);
            }
            else
            {
                Join(entry, record, dot.Stamp, isOwn);
            }

            changes.Conclude(_joins.Effects, ChangeCause.Replay);
        }
    }

    private void Join(KeyEntry entry, in JournalEntry.RecordEnumerator record, Stamp stamp, bool isOwn)
    {
        try
        {
            _joins.Join(entry, record, stamp, isReplay: isOwn);
        }
        catch (StorageException) when (entry.IsDamaged)
        {
            // Its elements are lost anyway, and only a running node can delete it.
        }
    }

    private void Flush(ClearVector clear, Dot dot)
    {
        var locks = new ShardLocks(data.Shards);
        locks.Enter(locks.All);
        _joins.ClearEverything(clear, dot.Stamp, isOwn: dot.Origin.Node == context.Origin.Node);
        locks.Leave(locks.All);
    }

    /// <summary>The store has nothing of a move that is replayed: see <see cref="HeadMoves"/>.</summary>
    private void Move(in JournalEntry.RecordEnumerator record, Origin writer)
    {
        if (record.Tag == JournalEntry.LegacyRenameTag && _lastMoved != Entries)
        {
            // A sweep may take a checkpoint, which must not fall between two moves of one entry.
            _lastMoved = Entries;
            data.RangeSweeps.FinishAll();
        }

        var supplies = new CallSupplies();
        (KeyEntry source, KeyEntry destination) = (Load(record.Name), Load(record.Element));
        var locks = new ShardLocks(data.Shards);
        locks.Enter(locks.All);
        try
        {
            bool isAnnounced = record.Tag is PublishRecord.Tag or JournalEntry.LegacyRenameTag
                ? data.Moves.TryAddReplicated(record.Partition, isOfPeer: false)
                : data.Moves.TryAdd(source.Partition, destination.Partition);
            Invariant.That(isAnnounced, "no checkpoint runs beside a replay");
            switch (record.Tag)
            {
                case PublishRecord.Tag:
                    _joins.Publish(PublishRecord.Read(record, writer), result: destination, key: source);
                    break;
                case JournalEntry.LegacyRenameTag:
                    new LegacyRename(data, context, tombstones, _joins.Effects).Apply(record, writer, source, destination);
                    break;
                case JournalEntry.ValueMoveTag:
                    ValueMove.Apply(data, _joins.Effects, source, destination, RecordState.Read(record.Delta).Dot);
                    break;
                default:
                    HeadMove.Apply(data, _joins.Effects, source, destination);
                    HeadMove.Commit(data.RangeSweeps, context.Clears, destination.Elements!, source, destination);
                    break;
            }

            changes.Conclude(_joins.Effects, ChangeCause.Replay);
        }
        finally
        {
            locks.Leave(locks.All);
            supplies.Release();
        }

        KeyEntry Load(ReadOnlySpan<byte> name) => reader.Load(new ColdKey(data.HashOf(name), KeyspaceData.PartitionOf(name), name.ToArray()), supplies);
    }

    private void Adopt(ReadOnlySpan<byte> delta)
    {
        var reader = new RecordReader(delta);
        VersionVector vector = PartitionVectors.ReadVector(ref reader, delta);
        for (int n = reader.ReadUInt16(); n > 0; n--)
        {
            context.Applied.RaisePartition(reader.ReadUInt16(), vector, context.Origin);
        }
    }

    private KeyEntry Find(Shard shard, in JournalEntry.RecordEnumerator record)
    {
        ulong hash = data.HashOf(record.Partition, record.Name);

        // A slice without cold keys can still have uncounted heads, left by an interrupted checkpoint.
        if (!shard.HasColdKeys || !shard.StoredFilter.MayContain(hash) || shard.Find(hash, record.Name) is not null)
        {
            return data.Resident.GetOrAdd(record.Partition, record.Name);
        }

        // Kept while it is taken in, for making room for it could drop it again.
        var supplies = new CallSupplies();
        byte[] name = record.Name.ToArray();
        var key = new ColdKey(hash, record.Partition, name);
        _loadedBytes += reader.Load(_loadedBytes > data.Memory.WorkingBytes ? key.HeadOnly() : data.Memory.ForCommand(key), supplies).AccountedCost;
        supplies.Release();
        return shard.Find(hash, name)!;
    }
}
