using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Applies one entry of a peer atomically: it locks the shards of all its keys, appends it to this node's journal under the origin
/// that wrote it, and joins it record by record. Each thread uses an instance of its own, and shares the <see cref="ApplyLock"/>.
/// </summary>
internal sealed class EntryApplier(
    KeyspaceData data, CausalContext context, ShardLocks locks, JournalLog journal, ColdReader reader, Tombstones tombstones,
    ChangeCommit changes, PartitionWatches watches, MemoryWaits waits, ApplyLock applyLock, PublishGate gate, ILogger logger)
{
    /// <summary>A low estimate of the memory that joining a record takes beyond its bytes.</summary>
    private const int JoinedRecordBytes = 16;

    private readonly RecordJoins _joins = new(data, context, reader, tombstones, changes);
    private readonly LoanPool _loans = new(data.Types);
    private readonly RecordWriter _scratch = new();
    private Stamp _deferred;

    // The publication of the entry, and whether it has a record that only its writer can apply.
    private PublishRecord? _publication;
    private bool _isLocal;

    /// <summary>The data that the last entry lacked.</summary>
    public Preload Preload => _joins.Preload;

    /// <summary>Where the entries' batch starts in the journal of their sender.</summary>
    public long BatchStart { get; set; }

    /// <summary>Whether the entries are <see cref="EntryParts"/>.</summary>
    public bool AppliesParts { get; set; }

    /// <summary>Whether the last entry has to be split.</summary>
    public bool IsOverBudget { get; private set; }

    /// <summary>Loads what an entry lacked; no lock is held.</summary>
    public void Load(in ReplicatedEntry entry, bool canBeSplit)
    {
        long before = Preload.LoadedBytes;
        Preload.Load(canBeSplit ? new EntryBudget(data, entry, AppliesParts) : null);
        waits.NoteLoaded(Preload.LoadedBytes - before);
    }

    /// <summary>Splits an entry that <see cref="IsOverBudget"/>, and logs that.</summary>
    public EntryParts Split(ushort sender, ReadOnlyMemory<byte> entry)
    {
        logger.LogInformation("A write of node {Node} ({Bytes} bytes) needs too much memory, and is applied in parts", sender, entry.Length);
        return new EntryParts(data, entry);
    }

    /// <summary>Prefetches the first key of each of the next entries into the processor's cache.</summary>
    /// <returns>The length of those entries.</returns>
    public int LookAhead(ReadOnlySpan<byte> entries)
    {
        var keys = new KeysAhead(data, areWritten: true);
        int length = 0;
        for (int i = 0; i < KeysAhead.Together && length < entries.Length; i++)
        {
            ReplicatedEntry entry = ReplicatedEntry.Read(entries[length..]);
            length += entry.Length;
            keys.Add(entry.FirstKey);
        }

        keys.Fetch();
        return length;
    }

    /// <param name="sender">The origin of the stream.</param>
    /// <param name="entry">The entry.</param>
    /// <param name="latest">The newest acceptable timestamp.</param>
    /// <param name="mayWait">Whether this thread may wait for locks and the journal's disk, and scan the store under them.</param>
    /// <param name="isSkipped">Whether all of it was applied before, so that nothing is done.</param>
    /// <returns>Null if nothing has happened, because it has to wait, <see cref="Preload"/> is incomplete or it <see cref="IsOverBudget"/>.</returns>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public ApplyOutcome? TryApply(Origin sender, in ReplicatedEntry entry, Stamp latest, bool mayWait, out bool isSkipped)
    {
        isSkipped = IsOverBudget = false;
        if (entry.Stamp > latest || entry.Closed > latest)
        {
            return ApplyOutcome.TooEarly;
        }

        RecordFormat.Require(entry.Origin.Node == sender.Node, "a node sent another node's write");
        ulong mask = Check(entry, out Stamp newest);
        if (newest > latest)
        {
            return ApplyOutcome.TooEarly;
        }

        _joins.Effects.Streamed = Stamp.Max(entry.Stamp, newest);
        isSkipped = mask == 0;
        if (isSkipped)
        {
            if (entry.Stamp > context.Applied.StreamedOf(entry.Origin))
            {
                // Repair brought this write, so it is in no journal entry of its origin.
                context.Relayable.Exclude(entry.Origin, entry.Stamp);
            }

            // Repair may have overtaken it during the preload, which must not count for the next entry.
            Preload.Release();
            return ApplyOutcome.Applied;
        }

        if (_isLocal || Preload.IsOverBudget || (!AppliesParts && EntryBudget.IsExceededBy(data, entry)))
        {
            // A publication cannot be split from the deletes before it.
            Preload.Release();
            IsOverBudget = _publication is null && !_isLocal;
            return IsOverBudget ? null : OutcomeOf(gate.LeaveToRepair(entry, BatchStart));
        }

        ApplyOutcome? outcome = HasMemoryFor(entry) ? TryApply(entry, mask, mayWait) : ApplyOutcome.NoRoom;
        if (entry.Count >= LargeKeyLimits.BatchRecordsMax / 2)
        {
            // The batches of a large result follow each other.
            locks.First(mask).Queue.GiveWay();
        }

        return outcome;
    }

    /// <summary>Whether an entry of a <see cref="RunPlan"/> is new, and can be joined without reading the store. Its shard is locked.</summary>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public bool CanJoinAtOnce(in ReplicatedEntry entry, Stamp latest)
    {
        AppliesParts = false;
        bool canJoin = entry.Stamp <= latest && entry.Closed <= latest && Check(entry, out Stamp newest) != 0 && newest <= entry.Stamp &&
            !EntryBudget.IsExceededBy(data, entry) && HasMemoryFor(entry) && !DeclareNeeds(entry) && Preload.IsUnused &&
            !context.Backpressure.Holds(new Dot(entry.Stamp, entry.Origin), entry.Records);
        Preload.Release();
        return canJoin;
    }

    /// <summary>Joins such an entry once it is journaled. Its shard has stayed locked, and nothing was unloaded.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="shard">Its shard.</param>
    /// <param name="closed">What the vector will cover before the shard is unlocked.</param>
    public void JoinInRun(in ReplicatedEntry entry, Shard shard, Stamp closed)
    {
        ulong mask = 1UL << shard.Index;
        using Lending loans = data.Packing.BeginWrite(mask, _loans);
        _joins.Effects.Streamed = entry.Stamp;
        JoinJournaled(entry, mask, closed, mayEvict: false);
    }

    private static ApplyOutcome OutcomeOf(GateVerdict verdict) => verdict == GateVerdict.Skip ? ApplyOutcome.Applied : ApplyOutcome.OutOfPlace;

    private ApplyOutcome? TryApply(in ReplicatedEntry entry, ulong mask, bool mayWait)
    {
        context.Clock.Observe(entry.Stamp);
        using var section = new ApplySection(locks, applyLock);
        if (!section.TryEnter(mask, mayWait))
        {
            return null;
        }

        bool mayScan = DeclareNeeds(entry);
        if (!Preload.IsComplete || (mayScan && !mayWait))
        {
            return null;
        }

        // An entry in parts would start again from its first.
        if (!AppliesParts && context.Backpressure.Holds(new Dot(entry.Stamp, entry.Origin), entry.Records))
        {
            return ApplyOutcome.NoRoom;
        }

        if (_publication is { } record && gate.Decide(record, entry, BatchStart, Preload) is not GateVerdict.Apply and var verdict)
        {
            Preload.Release();
            return OutcomeOf(verdict);
        }

        if (mayScan)
        {
            section.BeginScan();
        }

        if (AppliesParts)
        {
            context.Relayable.Exclude(entry.Origin, entry.Stamp);
        }

        context.Relayable.Add(entry.Origin, entry.Stamp, journal);
        if (entry.AppendTo(journal, mayWait) is < 0 and long failure)
        {
            return failure == JournalLog.WouldWait ? null : ApplyOutcome.NoRoom;
        }

        // Flushes, publications and scans keep entries of their own.
        using Lending loans = data.Packing.BeginWrite(mayScan ? 0 : mask, _loans);
        JoinJournaled(entry, mask, entry.Closed, mayEvict: true);

        // Before anybody can see what was joined and delete it: a delete says what it saw by the vector.
        context.Applied.RaiseStream(entry.Origin, entry.Closed);
        Preload.Release();
        return ApplyOutcome.Applied;
    }

    private void JoinJournaled(in ReplicatedEntry entry, ulong mask, Stamp closed, bool mayEvict)
    {
        try
        {
            Join(entry, closed);
            changes.Conclude(_joins.Effects, ChangeCause.Peer, writer: entry.Origin.Node, mayEvict: mayEvict);
        }
        catch (OutOfMemoryException e)
        {
            RecordJoins.Abort(e);
        }
        catch (StorageException)
        {
            // The vector does not cover the entry, so it is sent again. Its changes so far must not outlive the locks.
            context.HalfAppliedBefore = journal.End;
            changes.Conclude(_joins.Effects, ChangeCause.Peer, writer: entry.Origin.Node);
            throw;
        }

        waits.NoteJoined(mask);
    }

    /// <summary>A join cannot be undone, so a large entry waits at its sender until there is memory for it.</summary>
    private bool HasMemoryFor(in ReplicatedEntry entry)
    {
        long bytes = entry.Length + ((long)entry.Count * JoinedRecordBytes) + (Preload.Replaced?.NeededBytes ?? 0);
        if (bytes < HeapRoom.AskFrom || data.Room.Has(bytes))
        {
            return true;
        }

        if (entry.Stamp > _deferred)
        {
            _deferred = entry.Stamp;
            logger.LogWarning(
                "Replication from node {Node} is paused: no memory for a write of {Bytes} bytes", entry.Origin.Node, entry.Length);
        }

        return false;
    }

    /// <summary>Decodes everything before anything is done.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="newest">The newest stamp anywhere in it.</param>
    /// <returns>The shards to enter; 0 when all of the entry is applied already.</returns>
    /// <exception cref="RecordFormatException">Something does not decode.</exception>
    private ulong Check(in ReplicatedEntry entry, out Stamp newest)
    {
        context.Origins.Admit(entry.Origin);
        ulong mask = 0;
        newest = Stamp.Zero;
        bool isNew = false;
        (_publication, _isLocal) = (null, false);
        JournalEntry.RecordEnumerator records = entry.Records;
        while (records.MoveNext())
        {
            if (records.Partition == JournalEntry.EveryPartition)
            {
                if (records.Tag != JournalEntry.ClearTag)
                {
                    throw new RecordFormatException("only a flush may span all partitions");
                }

                newest = Stamp.Max(newest, RecordCheck.ClearEverything(context.Origins, records.Delta));
                mask = locks.All;
                isNew |= entry.Stamp > context.Applied.BaseOf(entry.Origin);
                continue;
            }

            if (!records.RepeatsKey && KeyspaceData.PartitionOf(records.Name) != records.Partition)
            {
                throw new RecordFormatException("a record is in the wrong partition");
            }

            _isLocal |= records.Tag == JournalEntry.LegacyRenameTag ||
                (records.Tag == RangeTombstone.Tag && RangeTombstone.Read(records).WithCounters);
            newest = Stamp.Max(newest, records.Tag switch
            {
                JournalEntry.LegacyRenameTag => entry.Stamp,
                PublishRecord.Tag => CheckPublication(entry, records),
                _ => RecordCheck.Delta(data.Types, context.Origins, records.Tag, records.Element, records.Delta),
            });

            mask |= 1UL << data.ShardOf(records.Partition).Index;
            isNew |= !context.IsApplied(records.Partition, new Dot(entry.Stamp, entry.Origin));
        }

        return isNew || context.Faults.HasFlag(ReplicationFault.ApplyTwice) ? mask : 0;
    }

    /// <returns>The newest stamp in it.</returns>
    private Stamp CheckPublication(in ReplicatedEntry entry, in JournalEntry.RecordEnumerator record)
    {
        RecordFormat.Require(_publication is null, "an entry has two publications");
        _publication = PublishRecord.Read(record, entry.Origin);
        context.Origins.Admit(_publication.Deleted);
        return Stamp.Max(_publication.Dot.Stamp, _publication.Deleted.Newest);
    }

    /// <returns>Whether joining may read more of the store than can be preloaded.</returns>
    private bool DeclareNeeds(in ReplicatedEntry entry)
    {
        bool mayScan = Preload.Replaced is not null || _publication is not null;
        long resetBytes = 0;
        JournalEntry.RecordEnumerator records = entry.Records;
        while (records.MoveNext())
        {
            if (records.Partition == JournalEntry.EveryPartition)
            {
                mayScan = true;
                continue;
            }

            bool isCell = records.Tag is not (JournalEntry.ClearTag or RangeTombstone.Tag or PublishRecord.Tag);
            KeyEntry? key = Preload.NeedKey(records.Partition, records.Name, unpacks: !isCell);
            if (records.Tag == PublishRecord.Tag)
            {
                Preload.NeedKey(records.Partition, records.Element);
                continue;
            }

            // The gate looks at the keys before the join.
            if (entry.Count > 1 && _publication is null && Preload.IsLastMissing(records.Name))
            {
                Preload.NoteRemovals(RemovedBy(records));
            }

            mayScan |= data.Types.KindOf(records.Tag) is not null && data.StoredTombstones.MayAffect(records.Partition, records.Name, records.Delta);
            mayScan |= context.Clears.StoredVectorOf(records.Partition) is { } stored &&
                (stored.Covers(new Dot(entry.Stamp, entry.Origin)) ||
                    Anchors.IsIn(data.Types.KindOf(records.Tag), records.Delta));
            if (key is { Value.HasPages: true } && records.Tag == data.Types.Single?.Kind.Tag)
            {
                Preload.NeedPages(key, records.Delta);

                // Redis replicas are sent what the string then says.
                mayScan |= _joins.HasReplicas && (key.Value.HasEdits || CellCodec.HasEdits(records.Delta));
            }

            if (AppliesParts && key is not null && OverwriteRecord.IsOfElements(records))
            {
                DeclareNames(key, new OverwriteRecord(records.Element));
            }
            else if (records.Tag == JournalEntry.ClearTag)
            {
                mayScan |= key is not null && !JournalEntry.IsMoment(records, out _) && !OverwriteRecord.IsOfElements(records) &&
                    DeclareDelete(key, records, ref resetBytes);
            }
            else if (key is { Elements.IsPaged: true } && records.Tag != RangeTombstone.Tag)
            {
                mayScan |= _joins.MayExpireKey(records) || _joins.MayScan(key);
                Preload.NeedRecord(key, _joins.SuffixOf(records));
            }
        }

        return mayScan;
    }

    /// <summary>The records of these elements may have been in earlier parts.</summary>
    private void DeclareNames(KeyEntry key, in OverwriteRecord overwrite)
    {
        for (var names = new RecordReader(overwrite.Elements); names.Remaining > 0;)
        {
            OverwriteJoins.ReadSuffix(data.Types, ref names, _scratch);
            Preload.NeedRecord(key, _scratch.ToArray());
        }
    }

    /// <summary>A blind write leaves it to the owners to reset counters. They sweep the keys whose resets exceed the working memory.</summary>
    /// <returns>Whether joining it may take long.</returns>
    private bool DeclareDelete(KeyEntry key, in JournalEntry.RecordEnumerator record, ref long resetBytes)
    {
        bool resets = key.Elements is { HasCounters: true } && OverwriteRecord.Is(record.Tag, record.Element);
        resetBytes += resets ? LargeKeyLimits.ResetCostOf(key) : 0;
        bool sweeps = resets && resetBytes > data.Memory.WorkingBytes;
        if (!sweeps && !Preload.NeedsScan(key))
        {
            return false;
        }

        VersionVector delete = VectorOfDelete(record);
        Preload.NeedSurvivors(key, delete, sweeps ? record.Element.ToArray() : null, CoversAll(key, delete));
        return true;
    }

    /// <summary>Whether a delete certainly leaves nothing of a collection. Counters and tombstones can outlive it.</summary>
    private bool CoversAll(KeyEntry key, VersionVector delete) =>
        key.Elements is { HasCounters: false } && !data.Tombstones.HasIn(key.Partition) && !data.StoredTombstones.MayHaveInRecords(key.Hash) &&
        data.Partitions.Find(StoredName.SpaceOf(key.Name), key.Partition) is { } slice &&
        SliceCoverage.IsCovered(context, key.Partition, slice.WrittenThrough, slice.ChangedThrough, delete);

    private VersionVector VectorOfDelete(in JournalEntry.RecordEnumerator record) =>
        OverwriteRecord.Is(record.Tag, record.Element) && !OverwriteRecord.IsOfElements(record)
            ? OverwriteJoins.Settled(context, record.Partition, new OverwriteRecord(record.Element))
            : VersionVector.Read(record.Delta, out _);

    /// <summary>The newest write of each origin that a record removes from its whole key.</summary>
    private IEnumerable<Dot> RemovedBy(in JournalEntry.RecordEnumerator record) =>
        record.Tag == JournalEntry.ClearTag ? VectorOfDelete(record).Entries.Select(static seen => new Dot(seen.Value, seen.Key))
        : record.Tag == data.Types.Single?.Kind.Tag && !CellCodec.IsPatch(record.Delta) ? CellCodec.Read(record.Delta).Dots.Select(static dot => dot.Dot)
        : [];

    private void Join(in ReplicatedEntry entry, Stamp closed)
    {
        var dot = new Dot(entry.Stamp, entry.Origin);
        TransactionTracking.AddEntry(data, context, entry);
        _joins.BeginEntry(writer: dot);
        JournalEntry.RecordEnumerator records = entry.Records;
        while (records.MoveNext())
        {
            if (records.Partition == JournalEntry.EveryPartition)
            {
                _joins.ClearEverything(ClearVector.Read(records.Delta), entry.Stamp);
            }
            else if (!context.IsApplied(records.Partition, dot) ||
                context.Faults.HasFlag(ReplicationFault.ApplyTwice))
            {
                if (Preload.Replaced?.Load(records) == true)
                {
                    // The locks stay held, so clients still see the entry as one change.
                    changes.Conclude(_joins.Effects, ChangeCause.Peer, writer: entry.Origin.Node, mayEvict: false);
                }

                _joins.Mention(records, dot, isOpen: entry.Stamp > closed);
                KeyEntry key = data.Resident.GetOrAdd(records.Partition, records.Name);
                if (records.Tag == PublishRecord.Tag)
                {
                    _joins.Publish(_publication!, data.Resident.GetOrAdd(records.Partition, records.Element), key);
                    watches.NoteAll(records.Partition, dot);
                    continue;
                }

                bool isCell = records.Tag is not (JournalEntry.ClearTag or RangeTombstone.Tag);
                if (isCell && watches.IsWatched(records.Partition, dot))
                {
                    JoinWatched(key, records, dot);
                }
                else
                {
                    _joins.Join(key, records, entry.Stamp, isReplay: false);
                }

                if (context.Faults.HasFlag(ReplicationFault.AttributeToRecord) && isCell)
                {
                    _joins.Adopt(CellCodec.Read(records.Delta).Dots.Select(d => KeyValuePair.Create(d.Origin, d.Stamp)));
                }
            }
        }
    }

    /// <summary>Joins a record that a peer has seen with whose partition this node's is being compared. If nothing live is left,
    /// there is nothing that the peer may have seen deleted.</summary>
    private void JoinWatched(KeyEntry key, in JournalEntry.RecordEnumerator record, Dot dot)
    {
        byte[] suffix = _joins.SuffixOf(record);
        byte[] before = Digested(key, suffix);
        _joins.Join(key, record, dot.Stamp, isReplay: false);
        if (Digested(key, suffix) is [_, ..] after && !after.AsSpan().SequenceEqual(before))
        {
            watches.Note(record.Partition, dot, key.Name, suffix);
        }
    }

    private byte[] Digested(KeyEntry key, byte[] suffix)
    {
        _scratch.Clear();
        tombstones.StateOf(new Tombstone(key, suffix)).WriteDigestInput(_scratch);
        return _scratch.ToArray();
    }
}
