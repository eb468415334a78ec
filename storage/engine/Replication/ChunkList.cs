using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>A cursor over one or more <see cref="KeyChunk"/>s; a copy continues independently.</summary>
internal ref struct ChunkList
{
    private readonly KeyChunk _first;
    private RecordReader _others;
    private bool _isStarted;

    /// <param name="first">A chunk.</param>
    /// <param name="others">More chunks, each preceded by its length.</param>
    /// <exception cref="RecordFormatException">The first is no chunk.</exception>
    public ChunkList(ReadOnlySpan<byte> first, ReadOnlySpan<byte> others = default)
    {
        _first = KeyChunk.Read(first);
        _others = new RecordReader(others);
        HasSeveral = !others.IsEmpty;
    }

    public bool HasSeveral { get; }

    /// <exception cref="RecordFormatException">The next is no chunk.</exception>
    public bool TryTake(out KeyChunk chunk)
    {
        if (_isStarted && _others.Remaining == 0)
        {
            chunk = default;
            return false;
        }

        chunk = _isStarted ? KeyChunk.Read(_others.ReadBytes(_others.ReadLength())) : _first;
        _isStarted = true;
        return true;
    }
}
