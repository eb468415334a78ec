using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What a resident collection no longer had at some moment since the store was last told. An element that came back
/// stays here: the store is told of removals first.
/// </summary>
/// <remarks>The suffixes lie one behind the other, each after its length: as objects, all that a queue hands out between
/// two checkpoints would grow old in the heap.</remarks>
internal sealed class RemovedElements
{
    /// <summary>A part of so many bytes is followed by a new one.</summary>
    private const int PartBytes = 32 * 1024;

    /// <summary>Later parts are on the large object heap, where young collections do not have to promote them.</summary>
    private const int LargePartBytes = 128 * 1024;

    private const int SmallParts = 8;

    private readonly List<RecordWriter> _parts = [new(64)];
    private byte[] _tags = [];

    public int Count { get; private set; }

    /// <summary>The tags of their kinds.</summary>
    public ReadOnlySpan<byte> Tags => _tags;

    /// <summary>The suffixes, oldest first.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> All
    {
        get
        {
            foreach (RecordWriter part in _parts)
            {
                for (int at = 0, length; at < part.Length; at += length)
                {
                    length = (int)Varints.Read(part.Written, ref at);
                    yield return part.WrittenMemory.Slice(at, length);
                }
            }
        }
    }

    public void Add(ReadOnlySpan<byte> suffix)
    {
        if (!Tags.Contains(suffix[0]))
        {
            _tags = [.. _tags, suffix[0]];
        }

        if (_parts[^1].Length + suffix.Length + sizeof(int) > BytesOfPart(_parts.Count - 1))
        {
            _parts.Add(new RecordWriter(BytesOfPart(_parts.Count)));
        }

        _parts[^1].WriteLength(suffix.Length);
        _parts[^1].WriteBytes(suffix);
        Count++;
    }

    private static int BytesOfPart(int index) => index < SmallParts ? PartBytes : LargePartBytes;
}
