using System.Buffers;
using Marekvs.Abstractions;

namespace Marekvs.Host.Connections;

/// <summary>
/// Bytes that other threads have for a connection, in order. Its own loop takes them; a queue that is not taken in
/// time reaches its bound.
/// </summary>
/// <remarks>They lie in pooled chunks, so a long queue takes little more than its length and an empty one nothing.</remarks>
internal sealed class PushQueue
{
    private const int ChunkBytesMin = 1024;

    private readonly Lock _lock = new();
    private List<ArraySegment<byte>> _filling = [];
    private List<ArraySegment<byte>> _taken = [];
    private bool _isClosed;
    private TaskCompletionSource? _whenTaken;
    private volatile int _bytes;

    /// <summary>Bytes waiting.</summary>
    public int Bytes => _bytes;

    /// <summary>Adds bytes.</summary>
    /// <param name="bytes">One whole push.</param>
    /// <param name="bytesMax">What may wait.</param>
    /// <returns>False when the bound is reached; nothing is added.</returns>
    public bool TryAdd(ReadOnlySpan<byte> bytes, long bytesMax)
    {
        lock (_lock)
        {
            if (_bytes + (long)bytes.Length > bytesMax)
            {
                return false;
            }

            if (!_isClosed)
            {
                // Stays set if an allocation fails: nothing may follow a partial push.
                _isClosed = true;
                Append(bytes);
                _bytes += bytes.Length;
                _isClosed = false;
            }

            return true;
        }
    }

    /// <summary>Completes when what waits now has been taken.</summary>
    public Task WhenTaken()
    {
        lock (_lock)
        {
            return _bytes == 0 ? Task.CompletedTask : (_whenTaken ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Passes on everything that waits, chunk by chunk; only the connection's loop does.</summary>
    public void Drain<TTarget>(TTarget target, ReadOnlySpanAction<byte, TTarget> write)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return;
            }

            (_filling, _taken) = (_taken, _filling);
            _bytes = 0;
            _whenTaken?.SetResult();
            _whenTaken = null;
        }

        try
        {
            for (int i = 0; i < _taken.Count; i++)
            {
                write(_taken[i], target);
                ArrayPool<byte>.Shared.Return(_taken[i].Array!);
                _taken[i] = default;
            }
        }
        finally
        {
            _taken.Clear();
        }
    }

    /// <summary>Drops what waits, and all that is added later.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            _filling.Clear();
            _bytes = 0;
        }
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_filling is [] or [.., { Count: Limits.ReplyPartBytes }])
            {
                _filling.Add(new(ArrayPool<byte>.Shared.Rent(_filling.Count == 0 ? ChunkBytesMin : Limits.ReplyPartBytes), 0, 0));
            }

            ArraySegment<byte> last = _filling[^1];
            byte[] chunk = last.Array!;
            int count = Math.Min(bytes.Length, Limits.ReplyPartBytes - last.Count);
            if (last.Count + count > chunk.Length)
            {
                chunk = ArrayPool<byte>.Shared.Rent(last.Count + count);
                last.CopyTo(chunk);
                ArrayPool<byte>.Shared.Return(last.Array!);
            }

            bytes[..count].CopyTo(chunk.AsSpan(last.Count));
            _filling[^1] = new(chunk, 0, last.Count + count);
            bytes = bytes[count..];
        }
    }
}
