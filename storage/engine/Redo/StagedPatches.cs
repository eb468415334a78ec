using System.Buffers.Binary;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The blocks of a long value that a <see cref="StagedKey"/> has changed.</summary>
/// <param name="nodes">Holds them.</param>
/// <param name="length">The length of the value without them.</param>
/// <param name="readBase">Reads that value from an offset up to a limit; it may stop earlier.</param>
internal sealed class StagedPatches(ScratchNodes nodes, int length, Func<int, int, ReadOnlySpan<byte>> readBase)
{
    private const int BlockBytes = 1024;

    private readonly ScratchTree _blocks = new(nodes);
    private readonly int _baseLength = length;

    public int Length { get; private set; } = length;

    /// <summary>The changed blocks from the one with some byte on. None exceeds the value's end.</summary>
    public IEnumerable<(int Offset, ReadOnlyMemory<byte> Bytes)> Blocks(int first = 0) =>
        from row in _blocks.Walk(NameOf(first - (first % BlockBytes)), reverse: false)
        let offset = BinaryPrimitives.ReadInt32BigEndian(row.Key.Span)
        select (offset, row.Value[..Math.Min(BlockBytes, Length - offset)]);

    public byte[] Read(int offset, int count)
    {
        byte[] part = new byte[count];
        for (int at = offset, end = Math.Min(offset + count, _baseLength); at < end;)
        {
            ReadOnlySpan<byte> bytes = readBase(at, end);
            bytes.CopyTo(part.AsSpan(at - offset));
            at += bytes.Length;
        }

        foreach ((int start, ReadOnlyMemory<byte> block) in Blocks(offset).TakeWhile(block => block.Offset < offset + count))
        {
            int skipped = Math.Max(0, offset - start);
            block.Span[skipped..Math.Min(block.Length, offset + count - start)].CopyTo(part.AsSpan(start + skipped - offset));
        }

        return part;
    }

    public void Write(int offset, ReadOnlySpan<byte> bytes)
    {
        Length = Math.Max(Length, offset + bytes.Length);
        while (!bytes.IsEmpty)
        {
            (int skipped, int start) = (offset % BlockBytes, offset - (offset % BlockBytes));
            int count = Math.Min(bytes.Length, BlockBytes - skipped);
            byte[] block = count == BlockBytes ? new byte[BlockBytes] : Read(start, BlockBytes);
            bytes[..count].CopyTo(block.AsSpan(skipped));
            _blocks.Put(NameOf(start), block);
            bytes = bytes[count..];
            offset += count;
        }
    }

    public void Discard() => _blocks.Forget();

    private static byte[] NameOf(int offset)
    {
        byte[] name = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(name, offset);
        return name;
    }
}
