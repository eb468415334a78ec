using System.Buffers.Binary;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The blocks of a long value that a <see cref="StagedKey"/> has changed.</summary>
/// <param name="nodes">Holds them.</param>
/// <param name="length">The length of the value without them.</param>
/// <param name="readBase">Reads that value from an offset up to a limit; it may stop earlier.</param>
internal sealed class StagedPatches(ScratchNodes nodes, int length, Func<int, int, ReadOnlySpan<byte>> readBase)
{
    private const int BlockBytes = 1024;

    /// <summary>The unit in which concurrent patches merge.</summary>
    private const int MergedBytes = 128;

    private readonly ScratchTree _blocks = new(nodes);
    private readonly int _baseLength = length;

    public int Length { get; private set; } = length;

    /// <summary><see cref="PatchKind.Bits"/> if that holds for all of them.</summary>
    public PatchKind Meaning { get; private set; } = PatchKind.Bits;

    /// <summary>The changed blocks from the one with some byte on. None exceeds the value's end.</summary>
    public IEnumerable<(int Offset, ReadOnlyMemory<byte> Bytes)> Blocks(int first = 0) =>
        from row in _blocks.Walk(NameOf(first - (first % BlockBytes)), reverse: false)
        let offset = BinaryPrimitives.ReadInt32BigEndian(row.Key.Span)
        select (offset, row.Value[..Math.Min(BlockBytes, Length - offset)]);

    /// <summary>What they change or add, in whole units of merging. Peers may be patching the rest.</summary>
    public IEnumerable<(int Offset, ReadOnlyMemory<byte> Bytes)> Changes()
    {
        foreach ((int offset, ReadOnlyMemory<byte> block) in Blocks())
        {
            byte[] old = ReadBase(offset, block.Length);
            int endOf(int at) => Math.Min(at + MergedBytes, block.Length);
            for (int start = 0, end = 0; start < block.Length; start = end += MergedBytes)
            {
                while (end < block.Length && (offset + endOf(end) > _baseLength || !block.Span[end..endOf(end)].SequenceEqual(old.AsSpan(end..endOf(end)))))
                {
                    end = endOf(end);
                }

                if (end > start)
                {
                    yield return (offset + start, block[start..end]);
                }
            }
        }
    }

    public byte[] Read(int offset, int count)
    {
        byte[] part = ReadBase(offset, count);
        foreach ((int start, ReadOnlyMemory<byte> block) in Blocks(offset).TakeWhile(block => block.Offset < offset + count))
        {
            int skipped = Math.Max(0, offset - start);
            block.Span[skipped..Math.Min(block.Length, offset + count - start)].CopyTo(part.AsSpan(start + skipped - offset));
        }

        return part;
    }

    public void Write(int offset, ReadOnlySpan<byte> bytes, PatchKind meaning)
    {
        if (bytes.IsEmpty && offset > Length)
        {
            // Only blocks are handed on, so one has to mark the new end.
            Write(offset - 1, [0], meaning);
        }

        Length = Math.Max(Length, offset + bytes.Length);
        Meaning = meaning == PatchKind.Bits ? Meaning : meaning;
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

    private byte[] ReadBase(int offset, int count)
    {
        byte[] part = new byte[count];
        for (int at = offset, end = Math.Min(offset + count, _baseLength); at < end;)
        {
            ReadOnlySpan<byte> bytes = readBase(at, end);
            bytes.CopyTo(part.AsSpan(at - offset));
            at += bytes.Length;
        }

        return part;
    }
}
