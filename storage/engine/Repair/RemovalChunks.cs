using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What a node knows to be removed where neither its applied vector nor its digest says so: records with tombstones, and
/// deletes of keys that something may still arrive for. Whoever takes over the vector has to be told these too, or would
/// claim to have seen removals that it cannot carry out when what they remove arrives.
/// <para>
/// A record is told by a <see cref="KeyChunk"/> that holds nothing else. A delete is told by a chunk of one record with
/// the suffix <c>0x01 | of everything u8</c> and the content <c>stamp u64 | ClearVector</c>; that of everything has no
/// name, and is told apart from those of partitions. A range tombstone has the suffix <c>0x01 0x02 | range</c>.
/// </para>
/// </summary>
/// <remarks>Equal digests say nothing of removals. A node that adopted the vector without them would claim removals
/// that it cannot carry out.</remarks>
internal sealed class RemovalChunks(KeyspaceData data, CausalContext context, ColdReader reader)
{
    private const byte OfRange = 2;

    private readonly KeyRange _ranges = new(data, reader);

    /// <summary>Whether there is any in a partition; the lock of its shard is held.</summary>
    public bool HasIn(ushort partition) =>
        data.Tombstones.HasIn(partition) || data.StoredTombstones.HasIn(partition) || context.Clears.HasIn(partition);

    /// <summary>Those of a partition that are in memory; the lock of its shard is held.</summary>
    public List<byte[]> In(ushort partition)
    {
        var chunks = new List<byte[]>();
        var writer = new RecordWriter();
        foreach (PendingClear clear in context.Clears.In(partition).Where(static clear => clear.IsJoin))
        {
            chunks.Add(Write(clear));
        }

        foreach ((KeyEntry entry, byte[] suffix) in data.Tombstones.In(partition))
        {
            byte[] after = [.. suffix, 0];
            List<StoredElement> record = entry.IsDropped || Tombstones.IsMark(suffix) ? [] : _ranges.Read(entry, suffix, after);
            if (record.Count > 0)
            {
                writer.Clear();
                KeyChunk.Write(writer, entry.Name, suffix, after, record, WriteRecord);
                chunks.Add(writer.ToArray());
            }
        }

        return chunks;
    }

    /// <summary>See <see cref="Abstractions.Cluster.IPartitionStore.ReadStoredRemovals"/>.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> ReadStored(ushort partition) =>
        context.Clears.StoredIn(partition).Select(static clear => (ReadOnlyMemory<byte>)Write(clear)).Concat(ReadStoredRecords(partition));

    private IEnumerable<ReadOnlyMemory<byte>> ReadStoredRecords(ushort partition)
    {
        var chunk = new RecordWriter();
        var preload = new Preload(data, reader);
        foreach (TombstoneRow row in data.StoredTombstones.In(partition).Where(static row => !row.IsOfExpiredKey))
        {
            try
            {
                while (!TryWrite(row, preload, chunk))
                {
                    preload.Load();
                }
            }
            finally
            {
                preload.Release();
            }

            if (chunk.Length > 0)
            {
                yield return chunk.WrittenMemory;
            }
        }
    }

    /// <summary>Whether a chunk tells of a delete, and not of records.</summary>
    public static bool IsClear(in KeyChunk chunk)
    {
        KeyChunk.Records only = chunk.Walk();
        return chunk.Count == 1 && only.MoveNext() && only.Suffix is [JournalEntry.ClearTag, ..];
    }

    /// <summary>Reads a delete out of a chunk.</summary>
    /// <returns>It, or null when the chunk tells of records.</returns>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public static PendingClear? ClearIn(ushort partition, in KeyChunk chunk)
    {
        KeyChunk.Records only = chunk.Walk();
        if (!IsClear(chunk) || !only.MoveNext())
        {
            return null;
        }

        bool isOfEverything = only.Suffix is [_, 1];
        RecordFormat.Require(isOfEverything ? chunk.Name.IsEmpty : only.Suffix is [_, 0] or [_, OfRange, ..], "a delete names no valid key");
        var content = new RecordReader(only.Record);
        var stamp = new Stamp(content.ReadUInt64());
        ClearVector vector = ClearVector.Read(content.ReadRest());
        return only.Suffix is [_, OfRange, .. var range]
            ? PendingClear.OfRange(partition, chunk.Name.ToArray(), RangeTombstone.Read(range, vector.Common), stamp)
            : new PendingClear(isOfEverything ? JournalEntry.EveryPartition : partition, chunk.Name.ToArray(), vector, stamp);
    }

    /// <summary>Deletes of everything.</summary>
    public List<byte[]> OfEverything() => context.Clears.IsEmpty
        ? []
        : [.. context.Clears.In(JournalEntry.EveryPartition).Select(Write)];

    public static byte[] Write(PendingClear clear)
    {
        var writer = new RecordWriter();
        KeyChunk.WriteHead(writer, clear.Name, from: [], to: null, records: 1);
        byte[] scope = clear.Range is { } range ? [OfRange, .. range.ToElement()] : [clear.IsOfEverything ? (byte)1 : (byte)0];
        int token = KeyChunk.BeginRecord(writer, [JournalEntry.ClearTag, .. scope]);
        writer.WriteUInt64(clear.Stamp.Value);
        clear.Vector.Write(writer);
        KeyChunk.EndRecord(writer, token);
        return writer.ToArray();
    }

    /// <summary>Writes a whole record, with its reset if it has one: the peer would take anything missing for deleted.</summary>
    /// <returns>False if something has to be loaded first.</returns>
    private bool TryWrite(TombstoneRow row, Preload preload, RecordWriter chunk)
    {
        (ushort partition, byte[] name, byte[] suffix) = (row.Key.Partition, row.Key.Name, row.Key.Suffix);
        lock (data.ShardOf(partition).Lock)
        {
            KeyEntry? entry = preload.NeedKey(partition, name);
            if (entry is not null)
            {
                preload.Pin(entry);
                preload.NeedTombstone(entry, suffix);
            }

            if (!preload.IsComplete)
            {
                return false;
            }

            byte[] after = [.. suffix, 0];
            RecordState rest = entry is not null && data.RangeSweeps.Filter(name, _ranges.Read(entry, suffix, after)) is [var found]
                ? found.State
                : default;
            chunk.Clear();
            if (row.AddTo(rest) is { IsEmpty: false } record)
            {
                KeyChunk.Write(chunk, name, suffix, after, [new StoredElement(suffix, record)], WriteRecord);
            }

            return true;
        }
    }

    /// <summary>What is live of a large value is sent with the keys that differ.</summary>
    private void WriteRecord(StoredElement record, RecordWriter chunk)
    {
        if (record.Suffix[0] == data.Types.Single?.Kind.Tag && LargeValueRecord.IsNeeded(data, record.State))
        {
            LargeValueRecord.WriteTombstones(chunk, record.State);
        }
        else
        {
            record.State.Write(chunk);
        }
    }
}
