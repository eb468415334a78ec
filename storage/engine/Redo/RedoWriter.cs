using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Divides the writes of a command into frames, as long as the disk has room to apply them as well.</summary>
internal sealed class RedoWriter(RedoFile file, int sliceBytes, DiskRoom room)
{
    private readonly OpenFrame _writes = new() { Kind = RedoFrameKind.Writes };
    private readonly OpenFrame _observed = new() { Kind = RedoFrameKind.Observed };
    private long _checkedAt;

    /// <inheritdoc cref="RedoFile.ExpectKeys"/>
    public void ExpectKeys(int count) => file.ExpectKeys(count);

    /// <summary>The frame for the next write of a key.</summary>
    /// <param name="key">The stored name.</param>
    /// <param name="deadline">The deadline of the collection that the write changes, if it does not replace the key.</param>
    public RedoOperations Writes(byte[] key, long deadline = Cell.NoDeadline)
    {
        RedoOperations operations = Continue(_writes, key);
        if (deadline != Cell.NoDeadline && operations.Written.IsEmpty)
        {
            operations.KeepLifetime(deadline);
        }

        return operations;
    }

    /// <summary>The frame for the next record that the delete of a key observes.</summary>
    public RedoOperations Observed(byte[] key) => Continue(_observed, key);

    /// <param name="key">The stored name.</param>
    /// <param name="digest">Its digest before it was observed; null if there are no peers.</param>
    public void Delete(byte[] key, ulong? digest)
    {
        Flush();
        Span<byte> content = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(content, digest ?? 0);
        file.Append(RedoFrameKind.Delete, key, digest is null ? [] : content);
    }

    /// <summary>Extends a key's deadline.</summary>
    /// <param name="key">The stored name.</param>
    /// <param name="old">The deadline that it has.</param>
    /// <param name="deadline">A later one.</param>
    /// <param name="restore">Writes the whole key, in case it has expired before the file is applied.</param>
    public void Prolong(byte[] key, long old, long deadline, Action restore)
    {
        Flush();
        var content = new RecordWriter();
        content.WriteInt64(old);
        content.WriteInt64(deadline);
        file.Append(RedoFrameKind.Prolong, key, content.Written);
        _writes.Kind = RedoFrameKind.Restore;
        restore();
        Flush();
        _writes.Kind = RedoFrameKind.Writes;
    }

    /// <summary>Appends a <see cref="RedoRange"/>.</summary>
    public void Range(byte[] key, ReadOnlySpan<byte> content)
    {
        Flush();
        file.Append(RedoFrameKind.Range, key, content);
    }

    public void Flush()
    {
        Flush(_writes);
        Flush(_observed);
    }

    private RedoOperations Continue(OpenFrame frame, byte[] key)
    {
        if (frame.Key != key || frame.Operations.Cost >= sliceBytes || frame.Operations.Count >= LargeKeyLimits.SliceRecordsMax)
        {
            Flush(frame);
            frame.Key = key;
        }

        return frame.Operations;
    }

    private void Flush(OpenFrame frame)
    {
        if (frame.Operations.Written.IsEmpty)
        {
            return;
        }

        file.Append(frame.Kind, frame.Key, frame.Operations.Written);
        frame.Operations.Clear();
        if (file.Length - _checkedAt >= Limits.BatchBytes)
        {
            bool fits = file.FreesSpace ? room.HasForRemovals(file.Length) : room.Grant(file.Length) > 0;
            _checkedAt = fits ? file.Length : throw new SliceRefusedException(RespErrors.DiskFull);
        }
    }

    private sealed class OpenFrame
    {
        public RedoFrameKind Kind { get; set; }

        public RedoOperations Operations { get; } = new();

        public byte[] Key { get; set; } = [];
    }
}
