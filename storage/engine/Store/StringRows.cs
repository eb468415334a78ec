using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>The journal entry and the rows that setting new strings under one dot makes, and what they add to their slices.</summary>
internal sealed class StringRows(KeyspaceData data, KeyType type)
{
    private readonly RecordDigests _digests = new(data.Types);
    private readonly RecordWriter _key = new();
    private readonly RecordWriter _row = new();
    private readonly byte[] _payload = new byte[Limits.LoadedStringBytesMax];
    private readonly Slice?[] _slices = new Slice?[Limits.Partitions];

    /// <summary>The body of the entry.</summary>
    public RecordWriter Body { get; } = new(kept: int.MaxValue) { Room = data.Room };

    public WriteBatch Batch { get; } = new();

    /// <summary>One for each key.</summary>
    public List<ulong> Hashes { get; } = [];

    public long FirstDeadline { get; private set; } = Cell.NoDeadline;

    public IEnumerable<(ushort Partition, Slice Added)> Slices =>
        _slices.Index().Where(static one => one.Item is not null).Select(static one => ((ushort)one.Index, one.Item!));

    public void Add(in KeyIdentity key, in LoadedString text, Dot dot)
    {
        Hashes.Add(key.Hash);
        byte tag = type.Kind.Tag;
        int token = JournalEntry.BeginRecord(Body, key.Partition, key.Name, tag, element: default);
        int cellAt = Body.Length;
        CellCodec.WriteSimple(Body, dot, text.Deadline, text.Value);
        int cellLength = Body.Length - cellAt;
        JournalEntry.EndRecord(Body, token);

        ReadOnlySpan<byte> cell = Body.Written[^cellLength..];
        new HeadRow { TypeOrder = type.Order, Deadline = text.Deadline, Value = cell }.Write(_row);
        StorageKeys.WriteHead(_key, key.Hash, key.Name);
        Batch.Put(_key.Written, _row.Written);
        Slice slice = _slices[key.Partition] ??= new Slice { ChangedThrough = dot.Stamp };
        slice.Keys++;
        if (text.Deadline != Cell.NoDeadline)
        {
            DeadlineRow.Move(Batch, _key, key.Partition, key.Name, from: Cell.NoDeadline, text.Deadline);
            FirstDeadline = Math.Min(FirstDeadline, text.Deadline);
            slice.KeysWithDeadline++;
        }

        long seed = RecordDigests.SeedOf(key.Name);
        slice.Digest.Toggle((ulong)seed, _digests.Of(RecordDigests.AddressOf(seed, [tag]), tag, RecordState.Read(cell, _payload)));
    }

    /// <summary>Adds the slice rows, and sorts the batch.</summary>
    /// <param name="space">That of all keys.</param>
    /// <param name="store">It has all journal entries before this one.</param>
    /// <param name="sequence">The number of the entry.</param>
    /// <returns>False if a key was added twice.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public bool TryComplete(int space, IStore store, ulong sequence)
    {
        foreach ((ushort partition, Slice added) in Slices)
        {
            added.Sequence = sequence;
            SliceRows.Add(StorageKeys.Slice(space, partition), added, store, Batch, _row);
        }

        Batch.Sort();
        int distinct = 0;
        for (WriteBatch.RowEnumerator rows = Batch.GetEnumerator(); rows.MoveNext();)
        {
            distinct++;
        }

        return distinct == Batch.Count;
    }

    public void Clear()
    {
        Body.Clear();
        Batch.Clear();
        Hashes.Clear();
        Array.Clear(_slices);
        FirstDeadline = Cell.NoDeadline;
    }
}
