using Marekvs.Host.Resp;

namespace Marekvs.Host.Connections;

/// <summary>Input of one client that waits in the files of a <see cref="BufferSpill"/>. Only its connection's loop uses it.</summary>
internal sealed class InputSpillQueue(BufferSpill spill) : ISpillQueue
{
    private readonly Queue<BufferPart> _parts = new();
    private BufferPart? _last;

    public long Length { get; private set; }

    public int Append(ReadOnlySpan<byte> bytes)
    {
        int count = 0;
        for (int added; count < bytes.Length && (added = AppendToLast(bytes[count..])) > 0; count += added)
        {
            Length += added;
        }

        return count;
    }

    public void Take(Span<byte> target)
    {
        Length -= target.Length;
        while (!target.IsEmpty)
        {
            target = target[_parts.Peek().MoveTo(target)..];
            if (_parts.Peek().IsTaken)
            {
                RemoveFirst();
            }
        }
    }

    public void Dispose()
    {
        while (_parts.Count > 0)
        {
            RemoveFirst();
        }
    }

    private int AppendToLast(ReadOnlySpan<byte> bytes)
    {
        if (_last is { Room: > 0 })
        {
            return _last.Add(bytes);
        }

        BufferPart? part = spill.TryCreatePart(Length, isInput: true);
        if (part?.Add(bytes) is not (> 0 and int added))
        {
            part?.Dispose();
            return 0;
        }

        _parts.Enqueue(_last = part);
        return added;
    }

    private void RemoveFirst()
    {
        _parts.Dequeue().Dispose();
        _last = _parts.Count == 0 ? null : _last;
    }
}
