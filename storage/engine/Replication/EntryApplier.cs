using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>
/// Takes in what peers wrote. An entry is one unit: all locks of its keys are entered, it is appended to this node's
/// journal under the origin that wrote it, and then joined, record by record.
/// </summary>
internal sealed class EntryApplier(
    KeyspaceData data, CausalContext context, ShardLocks locks, JournalLog journal, ColdReader reader, Tombstones tombstones,
    ChangeCommit changes, StreamCursors cursors, PartitionWatches watches, OvertakenStreams overtaken, MemoryWaits waits, Lock peerLock,
    ILogger logger)
    : IStreamTarget
{
    /// <summary>A low estimate of the memory that joining a record takes beyond its bytes.</summary>
    private const int JoinedRecordBytes = 16;

    private readonly RecordJoins _joins = new(data, context, reader, tombstones, changes);
    private readonly RecordWriter _scratch = new();
    private readonly Dictionary<ushort, PartitionSet> _brought = [];
    private readonly List<ColdKey> _missing = [];
    private Stamp _deferred;

    public JournalCursor CursorOf(ushort node) => cursors.Of(node);

    public JournalCursor KeptCursorOf(ushort node) => cursors.DurableOf(node);

    public void Forget(ushort node)
    {
        lock (peerLock)
        {
            cursors.Remove(node);
            _brought.Remove(node);
        }
    }

    public bool Begin(Origin origin, JournalCursor at, Stamp floor, StreamFilter filter)
    {
        lock (peerLock)
        {
            if (origin.Node == 0 || origin.Node == context.Origin.Node || at.Journal == Guid.Empty || at.Position < 0)
            {
                throw new RecordFormatException("invalid start of a replication stream");
            }

            context.Origins.Admit(origin);

            bool isFloorKnown = filter.Floor != Stamp.Latest;
            if (Stamp.Max(floor, isFloorKnown ? filter.Floor : Stamp.Zero) > context.LatestAcceptable)
            {
                throw new RecordFormatException("a stream begins in the far future");
            }

            if (!context.Applied.Attached.IsWithin(filter.Partitions))
            {
                return false;
            }

            if (floor > context.Applied.BaseOf(origin) &&
                !context.Faults.HasFlag(ReplicationFault.IgnoreGap))
            {
                _scratch.Clear();
                int token = JournalEntry.BeginRecord(
                    _scratch, JournalEntry.EveryPartition, default, JournalEntry.GapTag, default);
                _scratch.WriteUInt32(origin.Value);
                _scratch.WriteUInt64(floor.Value);
                JournalEntry.EndRecord(_scratch, token);
                if (journal.TryAppend(_scratch.Written, 1, Stamp.Zero, Stamp.Zero, default) < 0)
                {
                    return false;
                }

                context.Applied.OpenGap(origin, floor);
                overtaken.Lose(origin);
            }

            context.Applied.Begin(origin, filter, _brought.GetValueOrDefault(origin.Node, PartitionSet.None), floor);
            _brought[origin.Node] = filter.Partitions;
            cursors.Set(origin.Node, at);
            return true;
        }
    }

    public ApplyOutcome Apply(Origin origin, JournalRange range, ReadOnlySpan<byte> entries)
    {
        lock (peerLock)
        {
            JournalCursor cursor = cursors.Of(origin.Node);
            if (cursor.Journal == Guid.Empty || cursor.Incarnation != origin.Incarnation ||
                range.From != cursor.Position || range.To < range.From)
            {
                return ApplyOutcome.OutOfPlace;
            }

            Stamp latest = context.LatestAcceptable;
            if (range.Closed > latest)
            {
                return ApplyOutcome.TooEarly;
            }

            for (int i = 0; !entries.IsEmpty; i++)
            {
                if (i % KeysAhead.Together == 0)
                {
                    LookAhead(entries);
                }

                ReplicatedEntry entry = ReplicatedEntry.Read(entries);
                entries = entries[entry.Length..];
                if (entry.Stamp > latest || entry.Closed > latest)
                {
                    return ApplyOutcome.TooEarly;
                }

                if (entry.Origin.Node != origin.Node)
                {
                    throw new RecordFormatException("a node sent another node's write");
                }

                ulong mask = Check(entry, out Stamp newest);
                if (newest > latest)
                {
                    return ApplyOutcome.TooEarly;
                }

                if (!Apply(entry, mask))
                {
                    return ApplyOutcome.NoRoom;
                }
            }

            if (!context.Faults.HasFlag(ReplicationFault.SkipClosedStamp))
            {
                context.Applied.RaiseStream(origin, range.Closed);
            }

            context.Clock.Observe(range.Closed);
            cursors.Set(origin.Node, cursor with { Position = range.To });
            return ApplyOutcome.Applied;
        }
    }

    /// <summary>Has the keys of the next entries fetched from memory; of one with many keys the first.</summary>
    private void LookAhead(ReadOnlySpan<byte> entries)
    {
        var keys = new KeysAhead(data, areWritten: true);
        for (int i = 0; i < KeysAhead.Together && !entries.IsEmpty; i++)
        {
            ReplicatedEntry entry = ReplicatedEntry.Read(entries);
            entries = entries[entry.Length..];
            JournalEntry.RecordEnumerator records = entry.Records;
            if (records.MoveNext())
            {
                keys.Add(records.Name);
            }
        }

        keys.Fetch();
    }

    private bool Apply(in ReplicatedEntry entry, ulong mask)
    {
        if (mask == 0)
        {
            // All of it is applied; only what it closes is new.
            overtaken.Skipped?.Invoke(entry);
            context.Applied.RaiseStream(entry.Origin, entry.Closed);
            return true;
        }

        if (!HasMemoryFor(entry))
        {
            return false;
        }

        context.Clock.Observe(entry.Stamp);
        CallSupplies? supplies = null;
        locks.Enter(mask);
        try
        {
            data.Resident.Stage(mask, entry.Stamp.UnixMilliseconds);
            while (FindMissing(entry))
            {
                locks.Leave(mask);
                try
                {
                    supplies ??= new CallSupplies();
                    foreach (ColdKey key in _missing)
                    {
                        reader.Load(key, supplies);
                    }
                }
                finally
                {
                    locks.Enter(mask);
                }
            }

            if (journal.TryAppend(entry.Body, entry.Count, entry.Stamp, entry.Closed, entry.Origin) < 0)
            {
                return false;
            }

            try
            {
                Join(entry);
                changes.Conclude(_joins.Effects, ChangeCause.Peer, writer: entry.Origin.Node);
            }
            catch (OutOfMemoryException e)
            {
                RecordJoins.Abort(e);
            }

            waits.NoteJoined(locks.First(mask));

            // Before anybody can see what was joined and delete it: a delete says what it saw by the vector.
            context.Applied.RaiseStream(entry.Origin, entry.Closed);
            return true;
        }
        finally
        {
            locks.Leave(mask);
            supplies?.Release();
        }
    }

    /// <summary>A join cannot be undone, so a large entry waits at its sender until there is memory for it.</summary>
    private bool HasMemoryFor(in ReplicatedEntry entry)
    {
        long bytes = entry.Length + ((long)entry.Count * JoinedRecordBytes);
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

            if (KeyspaceData.PartitionOf(records.Name) != records.Partition)
            {
                throw new RecordFormatException("a record is in the wrong partition");
            }

            newest = Stamp.Max(
                newest, RecordCheck.Delta(data.Types, context.Origins, records.Tag, records.Element, records.Delta));
            mask |= locks.Of(records.Name);
            isNew |= !context.IsApplied(records.Partition, new Dot(entry.Stamp, entry.Origin));
        }

        return isNew || context.Faults.HasFlag(ReplicationFault.ApplyTwice) ? mask : 0;
    }

    private bool FindMissing(in ReplicatedEntry entry)
    {
        _missing.Clear();
        JournalEntry.RecordEnumerator records = entry.Records;
        while (records.MoveNext())
        {
            if (records.Partition == JournalEntry.EveryPartition)
            {
                continue;
            }

            Shard shard = data.ShardOf(records.Partition);
            ulong hash = data.HashOf(records.Name);
            if (shard.Find(hash, records.Name) is null && shard.MayHaveCold(hash))
            {
                _missing.Add(new ColdKey(hash, records.Partition, records.Name.ToArray()));
            }
        }

        return _missing.Count > 0;
    }

    private void Join(in ReplicatedEntry entry)
    {
        var dot = new Dot(entry.Stamp, entry.Origin);
        _joins.BeginEntry();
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
                _joins.Mention(records, dot, isOpen: entry.Stamp > entry.Closed);
                KeyEntry key = data.Resident.GetOrAdd(records.Partition, records.Name);
                if (records.Tag != JournalEntry.ClearTag && watches.IsWatched(records.Partition, dot))
                {
                    JoinWatched(key, records, dot);
                }
                else
                {
                    _joins.Join(key, records, entry.Stamp, isReplay: false);
                }

                if (context.Faults.HasFlag(ReplicationFault.AttributeToRecord) && records.Tag != JournalEntry.ClearTag)
                {
                    _joins.Adopt(CellCodec.Read(records.Delta).Dots.Select(d => KeyValuePair.Create(d.Origin, d.Stamp)));
                }
            }
        }
    }

    /// <summary>Joins a record that a peer has seen with whose partition this node's is being compared.</summary>
    private void JoinWatched(KeyEntry key, in JournalEntry.RecordEnumerator record, Dot dot)
    {
        byte[] suffix = _joins.SuffixOf(record);
        byte[] before = Digested(key, suffix);
        _joins.Join(key, record, dot.Stamp, isReplay: false);
        if (!Digested(key, suffix).AsSpan().SequenceEqual(before))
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
