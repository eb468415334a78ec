using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>A cursor over one or more <see cref="KeyChunk"/>s; a copy continues independently.</summary>
internal ref struct ChunkList
{
    private readonly KeyChunk _first;
    private ReadOnlySpan<ReadOnlyMemory<byte>> _others;
    private bool _isStarted;

    /// <param name="first">A chunk.</param>
    /// <param name="others">More chunks.</param>
    /// <exception cref="RecordFormatException">The first is no chunk.</exception>
    public ChunkList(ReadOnlySpan<byte> first, ReadOnlySpan<ReadOnlyMemory<byte>> others = default)
    {
        _first = KeyChunk.Read(first);
        _others = others;
        HasSeveral = !others.IsEmpty;
    }

    public bool HasSeveral { get; }

    /// <summary>A list with one chunk in place of the first few. This one has not been advanced.</summary>
    public readonly ChunkList Replace(int count, byte[] chunk) => new(chunk, _others[(count - 1)..]);

    /// <exception cref="RecordFormatException">The next is no chunk.</exception>
    public bool TryTake(out KeyChunk chunk)
    {
        if (_isStarted && _others.IsEmpty)
        {
            chunk = default;
            return false;
        }

        chunk = _isStarted ? KeyChunk.Read(_others[0].Span) : _first;
        _others = _isStarted ? _others[1..] : _others;
        _isStarted = true;
        return true;
    }
}
