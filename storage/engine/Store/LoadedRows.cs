using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>The rows of one bulk load, and what they add to the counts and digests of their partitions. No key comes into memory for
/// them.</summary>
/// <remarks>It takes only whole keys for which a join has nothing to decide: plain records that no vector or delete here covers, and
/// that have not expired.</remarks>
internal sealed class LoadedRows
{
    private readonly KeyspaceData _data;
    private readonly CausalContext _context;
    private readonly WriteBatch _batch;
    private readonly KeyRows _rows;
    private readonly CallEffects _effects;
    private readonly PartitionTable _sums = new();
    private readonly RecordWriter _scratch = new();
    private readonly Stamp _acceptable;
    private readonly long _now;

    // The payload of a value is needed only until its row is written.
    private readonly byte[] _room = new byte[16 * 1024];

    /// <param name="data">The data.</param>
    /// <param name="context">What is applied.</param>
    /// <param name="tombstones">What records hold that no reader sees.</param>
    /// <param name="batch">Receives the rows.</param>
    public LoadedRows(KeyspaceData data, CausalContext context, Tombstones tombstones, WriteBatch batch)
    {
        (_data, _context, _batch) = (data, context, batch);
        (_acceptable, _now) = (context.LatestAcceptable, context.Times.Read().Now);
        _rows = new KeyRows(data.Types, data.ResidentElementsMax, batch);
        _effects = new CallEffects(data, tombstones, _sums);
    }

    /// <summary>The earliest deadline among them.</summary>
    public long FirstDeadline { get; private set; } = Cell.NoDeadline;

    /// <summary>Adds a key of which neither memory nor the store has anything.</summary>
    /// <param name="into">Its partition.</param>
    /// <param name="chunk">What the peer has of it.</param>
    /// <param name="hash">See <see cref="KeyEntry.Hash"/>.</param>
    /// <returns>False when it has to be joined.</returns>
    /// <exception cref="RecordFormatException">A record does not decode.</exception>
    public bool TryAdd(LoadedPartition into, in KeyChunk chunk, ulong hash)
    {
        if (chunk is not { From.IsEmpty: true, IsLast: true } || KeyspaceData.PartitionOf(chunk.Name) != into.Partition ||
            RemovalChunks.IsClear(chunk) || LargeValueRecord.Is(LargeValueRecord.ValueIn(_data.Types, chunk)) ||
            _data.StoredTombstones.MayHaveResets(into.Partition, chunk.Name))
        {
            return false;
        }

        var entry = new KeyEntry(chunk.Name.ToArray(), hash, into.Partition);
        if (!TryFill(entry, chunk, into) || !entry.HasContent ||
            entry.Elements is { } elements && (!entry.Value.IsEmpty || elements.Tree.Count > _data.ResidentElementsMax))
        {
            _effects.Undo();
            return false;
        }

        _effects.Reset();
        _rows.WriteWhole(entry, _data.Objects, _data.ValuePages);
        Count(entry);
        into.Hashes.Add(hash);
        return true;
    }

    /// <summary>Writes the slice rows of a partition of which all keys are added.</summary>
    /// <returns>What is added to each slice.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public (int Space, Slice Slice)[] Close(ushort partition, IStore store)
    {
        (int Space, Slice Slice)[] added = [.. _sums.SlicesOf(partition).Where(static one => one.Slice.Keys > 0)];
        foreach ((int space, Slice slice) in added)
        {
            SliceRows.Add(StorageKeys.Slice(space, partition), slice, store, _batch, _scratch);
        }

        return added;
    }

    /// <summary>Notes the writes of one origin in a record, if nothing here can concern them.</summary>
    private bool TryNote(Dot first, Dot last, Stamp cleared, LoadedPartition into)
    {
        bool isNew = first.Stamp > cleared && first.Origin != _context.Origin && !into.Applied.Covers(first);
        if (isNew)
        {
            into.Heard.Raise(first.Origin, last.Stamp);
        }

        return isNew;
    }

    private bool TryNoteEdited(in RecordState state, Stamp cleared, LoadedPartition into) =>
        state.Cell is { HasEdits: true, HasMarkers: false, Slots: [] } &&
        state.LiveDots().All(dot => TryNote(dot, dot, cleared, into));

    private bool TryFill(KeyEntry entry, in KeyChunk chunk, LoadedPartition into)
    {
        Stamp cleared = _context.Clears.NewestOf(entry.Partition, entry.Name);
        for (KeyChunk.Records records = chunk.Walk(); records.MoveNext();)
        {
            Stamp newest = RecordCheck.InChunk(_data.Types, _context.Origins, records, _scratch);
            RecordState state = RecordState.Read(records.Record, records.Suffix[0] == _data.Types.Single?.Kind.Tag ? _room : null);
            if (state.IsEmpty || state.Deadline <= _now || newest > _acceptable ||
                !(state.Cell is null ? TryNote(state.FirstDot, state.LastDot, cleared, into) : TryNoteEdited(state, cleared, into)))
            {
                return false;
            }

            _effects.Set(entry, records.Suffix, state);
        }

        return true;
    }

    private void Count(KeyEntry entry)
    {
        Slice slice = _sums.SliceOf(StoredName.SpaceOf(entry.Name), entry.Partition);
        slice.Keys++;
        slice.KeysWithDeadline += entry.Deadline != Cell.NoDeadline ? 1 : 0;
        FirstDeadline = Math.Min(FirstDeadline, entry.Attention);
        if (_data.Ledger is { } ledger)
        {
            lock (_data.ShardOf(entry.Partition).Lock)
            {
                ledger.Enter(entry, idleMilliseconds: 0);
            }
        }
    }
}

/// <summary>A partition in a bulk load.</summary>
/// <param name="Partition">Its number.</param>
/// <param name="Applied">What is applied there.</param>
internal sealed record LoadedPartition(ushort Partition, VersionVector Applied)
{
    /// <summary>Of the keys that were added.</summary>
    public List<ulong> Hashes { get; } = [];

    /// <summary>The newest writes that were heard of.</summary>
    public VersionVector Heard { get; } = new();

    /// <summary>See <see cref="LoadedRows.Close"/>.</summary>
    public (int Space, Slice Slice)[] Added { get; set; } = [];
}
