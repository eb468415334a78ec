namespace Marekvs.Abstractions.Crdt;

/// <summary>The bits that edits have written over a string. It does not need that string, so setting a bit reads no
/// page. It is for the storage engine.</summary>
public sealed class StringOverlay
{
    private const int BlockBytes = 64;

    // A block is its bytes, and then a mask of the written bits unless those are all. Blocks are immutable.
    private readonly Dictionary<int, ReadOnlyMemory<byte>> _blocks;
    private readonly List<(int Index, ReadOnlyMemory<byte> Block)> _replaced = [];

    // The pages that may have blocks.
    private readonly HashSet<int> _pages;

    internal StringOverlay() => (_blocks, _pages) = ([], []);

    internal StringOverlay(StringOverlay original) => (_blocks, _pages) = (new(original._blocks), [.. original._pages]);

    /// <summary>Identifies its state, for <see cref="UndoTo"/>.</summary>
    internal int Savepoint => _replaced.Count;

    /// <summary>The indexes of the pages that it changes.</summary>
    internal IEnumerable<int> Pages => _blocks.Keys.Select(static index => index / (ValuePage.Size / BlockBytes)).Distinct();

    /// <summary>Applies it to a part of one page of the string.</summary>
    /// <param name="part">The bytes of the string.</param>
    /// <param name="offset">Their position.</param>
    /// <returns>The same span if nothing was written there, else a copy.</returns>
    public ReadOnlySpan<byte> Over(ReadOnlySpan<byte> part, int offset)
    {
        if (!_pages.Contains(offset / ValuePage.Size))
        {
            return part;
        }

        byte[] copy = part.ToArray();
        ApplyTo(copy, offset);
        return copy;
    }

    /// <summary>Applies it to a part of one page, in place.</summary>
    internal void ApplyTo(Span<byte> part, int offset)
    {
        int end = _pages.Contains(offset / ValuePage.Size) ? offset + part.Length : offset;
        for (int next, at = offset; at < end; at = next)
        {
            next = Math.Min(end, at - (at % BlockBytes) + BlockBytes);
            if (_blocks.TryGetValue(at / BlockBytes, out ReadOnlyMemory<byte> block))
            {
                ReadOnlySpan<byte> bytes = block.Span;
                for (int i = at; i < next; i++)
                {
                    int mask = bytes.Length == BlockBytes ? byte.MaxValue : bytes[BlockBytes + (i % BlockBytes)];
                    part[i - offset] = Blend(part[i - offset], bytes[i % BlockBytes], mask);
                }
            }
        }
    }

    /// <param name="offset">The first byte.</param>
    /// <param name="bytes">The bytes; kept by reference.</param>
    /// <param name="mask">The bits of them that are written; empty for all.</param>
    internal void Write(int offset, ReadOnlyMemory<byte> bytes, ReadOnlySpan<byte> mask)
    {
        for (int count, done = 0; done < bytes.Length; done += count)
        {
            (int index, int at) = Math.DivRem(offset + done, BlockBytes);
            count = Math.Min(bytes.Length - done, BlockBytes - at);
            ReadOnlyMemory<byte> old = _blocks.GetValueOrDefault(index);
            _replaced.Add((index, old));
            _pages.Add((offset + done) / ValuePage.Size);
            _blocks[index] = count == BlockBytes && mask.IsEmpty
                ? bytes.Slice(done, count)
                : Merge(old.Span, at, bytes.Span.Slice(done, count), mask.IsEmpty ? mask : mask[done..]);
        }
    }

    internal void UndoTo(int savepoint)
    {
        for (int i = _replaced.Count - 1; i >= savepoint; i--)
        {
            (int index, ReadOnlyMemory<byte> block) = _replaced[i];
            if (block.IsEmpty)
            {
                _blocks.Remove(index);
            }
            else
            {
                _blocks[index] = block;
            }
        }

        _replaced.RemoveRange(savepoint, _replaced.Count - savepoint);
    }

    private static byte Blend(byte old, byte written, int mask) => (byte)((old & ~mask) | (written & mask));

    private static byte[] Merge(ReadOnlySpan<byte> old, int at, ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> mask)
    {
        byte[] block = new byte[old.Length == BlockBytes ? BlockBytes : 2 * BlockBytes];
        old.CopyTo(block);
        for (int i = 0; i < bytes.Length; i++)
        {
            byte bits = mask.IsEmpty ? byte.MaxValue : mask[i];
            block[at + i] = Blend(block[at + i], bytes[i], bits);
            if (block.Length > BlockBytes)
            {
                block[BlockBytes + at + i] |= bits;
            }
        }

        return block;
    }
}
