using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Backup.Stores;

namespace Marekvs.Modules.Backup.Format;

/// <summary>Stores records in numbered files.</summary>
internal sealed class BlockWriter(IObjectStore store, string prefix)
{
    private readonly List<Block> _blocks = [];

    /// <summary>Takes the next record.</summary>
    public RecordWriter Buffer { get; } = new(kept: 2 * Limits.BackupBlockBytes);

    public void EndRecord()
    {
        if (Buffer.Length >= Limits.BackupBlockBytes)
        {
            Store();
        }
    }

    public Block[] Complete()
    {
        if (Buffer.Length > 0)
        {
            Store();
        }

        return [.. _blocks];
    }

    private void Store()
    {
        byte[] file = SealedFile.Seal(Buffer.Written);
        _blocks.Add(new Block($"{prefix}-{_blocks.Count:d6}", file.Length, SealedFile.HashOf(file)));
        store.Put(_blocks[^1].Key, file);
        Buffer.Clear();
    }
}

/// <summary>Reads those records, with one checked file in memory.</summary>
/// <param name="store">Has the files.</param>
/// <param name="blocks">The files.</param>
/// <param name="fetched">Is told the size of each.</param>
internal sealed class BlockReader(IObjectStore store, Block[] blocks, Action<long>? fetched)
{
    private byte[] _content = [];
    private int _at;
    private int _next;

    /// <summary>The rest of the file with the next record; empty at the end.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public ReadOnlySpan<byte> Peek()
    {
        if (_at == _content.Length && _next < blocks.Length)
        {
            Fetch(blocks[_next++]);
        }

        return _content.AsSpan(_at);
    }

    public ArraySegment<byte> Take(int count)
    {
        ArraySegment<byte> record = Peek().Length >= count ? new(_content, _at, count) : throw new InvalidDataException("the backup's files do not match its index");
        _at += count;
        return record;
    }

    private void Fetch(Block block)
    {
        byte[] file = store.Get(block.Key);
        _content = SealedFile.HashOf(file) == block.Sha256
            ? SealedFile.Open(file, block.Key)
            : throw new InvalidDataException($"{block.Key} is damaged: it is not the file that the backup wrote");
        _at = 0;
        fetched?.Invoke(file.Length);
    }
}
