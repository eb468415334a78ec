using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Numerics;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Resp;
using Marekvs.Host.Sockets;

namespace Marekvs.Host.Connections;

/// <summary>
/// Sends a client what it is told, in order. While it takes everything, bytes go straight into the connection. What
/// it does not take yet waits here and is sent on as it does, while its commands go on running: many clients write a
/// whole pipeline before they read the first reply.
/// </summary>
/// <remarks>Many libraries write a whole pipeline before they read. If commands waited for replies to be taken, both
/// sides would wait for each other.</remarks>
/// <param name="session">The client.</param>
/// <param name="pipe">The way to it.</param>
internal sealed class ClientOutput(Session session, PipeWriter pipe)
{
    // So many parts are sent in a row before others get the thread.
    private const int PartsInTurn = 16;

    // The record buffers and the received input of a TLS connection whose socket is full.
    private const int TlsBytes = 3 * Limits.ReplyPartBytes;

    private readonly Lock _lock = new();
    private readonly Queue<BufferPart> _parts = new();
    private BufferPart? _last;
    private Task _sending = Task.CompletedTask;
    private TaskCompletionSource? _taken;
    private long _waitingBytes;
    private long _pushBytes;
    private int _partBytes;
    private volatile bool _isSending;
    private volatile bool _isBroken;

    /// <summary>Bytes that the client has yet to take, but for the few that the system holds for it.</summary>
    public long WaitingBytes => Volatile.Read(ref _waitingBytes);

    /// <summary>How many of the waiting bytes may be pushes.</summary>
    public long WaitingPushBytes => Volatile.Read(ref _pushBytes);

    /// <summary>Whether the client still takes output.</summary>
    public bool IsOpen => !_isBroken && !session.IsKilled;

    /// <summary>Whether everything so far was sent whole, so that an error can follow.</summary>
    public bool IsIdle => !_isSending && !_isBroken;

    /// <summary>When the client last took something of what waited, as a timestamp.</summary>
    public long TakenAt { get; private set; }

    /// <summary>Whether so much waits that the client's commands have to.</summary>
    public bool IsFull
    {
        get
        {
            long waiting = _isSending ? WaitingBytes : 0;
            return waiting > 0 && waiting > session.Clients.ReplyBytesAheadMax(session);
        }
    }

    /// <summary>Sends bytes, or has them wait.</summary>
    /// <param name="bytes">The bytes; copied.</param>
    /// <param name="writer">Who holds them, to take over its buffer instead of a copy of many; null for pushes.</param>
    /// <returns>False when the client takes nothing any more.</returns>
    public bool Send(ReadOnlySpan<byte> bytes, RespWriter? writer = null)
    {
        if (!_isSending && !_isBroken && bytes.Length is > 0 and <= Limits.ReplyPartBytes && pipe is SocketWriter socket)
        {
            int sent = socket.TrySend(bytes);
            CountSent(sent);
            bytes = bytes[sent..];
        }

        int parts = 0;
        long before = session.Buffers.QueuedBytes;
        try
        {
            while (bytes.Length > 0 && !_isBroken)
            {
                if (!_isSending)
                {
                    bytes = SendPart(bytes, mayGoOn: ++parts < PartsInTurn);
                }
                else if (TryKeep(bytes, writer))
                {
                    break;
                }
            }
        }
        catch (OutOfMemoryException)
        {
            Discard();
            throw;
        }

        if (_isSending)
        {
            // Cleared first, or the same bytes would count twice.
            writer?.Clear();
            session.Clients.Memory.NoteGrowth(before, session.Buffers.QueuedBytes);
        }

        return IsOpen;
    }

    /// <summary>Frees what waits, from any thread. Nothing is sent afterwards.</summary>
    public void Discard()
    {
        lock (_lock)
        {
            _isBroken = true;

            // The buffers are left to the garbage collector instead of the pool, because an eviction must free memory.
            _parts.Clear();
            _last = null;
            session.Buffers.SetQueued(0);
        }
    }

    /// <summary>Completes when the client has taken all that waited, or is gone.</summary>
    public Task WhenTaken()
    {
        lock (_lock)
        {
            if (!_isSending)
            {
                return Task.CompletedTask;
            }

            _taken ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _taken.Task;
        }
    }

    /// <summary>Completes when the client has everything; nothing is sent afterwards.</summary>
    /// <exception cref="IOException">The client left before.</exception>
    public Task EndAsync() => _sending;

    private ReadOnlySpan<byte> SendPart(ReadOnlySpan<byte> bytes, bool mayGoOn)
    {
        int count = Math.Min(bytes.Length, Limits.ReplyPartBytes);
        pipe.Write(bytes[..count]);
        CountSent(count);
        ValueTask<FlushResult> flush = pipe.FlushAsync();
        if (flush.IsCompletedSuccessfully && (mayGoOn || count == bytes.Length))
        {
            if (flush.Result.IsCompleted)
            {
                _isBroken = true;
            }
        }
        else
        {
            lock (_lock)
            {
                TakenAt = session.Clients.Time.GetTimestamp();
                Count(_partBytes = count);
                Hold(HeldByConnection(count));
                _isSending = true;
            }

            _sending = SendOnAsync(flush, mayGoOn ? 1 : PartsInTurn);
        }

        return bytes[count..];
    }

    private bool TryKeep(ReadOnlySpan<byte> bytes, RespWriter? writer)
    {
        lock (_lock)
        {
            if (!_isSending || _isBroken)
            {
                return false;
            }

            _pushBytes += writer is null ? bytes.Length : 0;
            Count(bytes.Length);
            while (bytes.Length > 0)
            {
                if (writer is not null && bytes.Length > Limits.ReplyPartBytes)
                {
                    Enqueue(new BufferPart(writer.Capacity, writer.Detach()[^bytes.Length..]));
                    break;
                }

                if (_last is not { FreeBytes: > 0 })
                {
                    Enqueue(new BufferPart((int)Math.Min(Limits.ReplyPartBytes, _waitingBytes)));
                }

                bytes = bytes[_last.Add(bytes)..];
            }

            return true;
        }
    }

    [MemberNotNull(nameof(_last))]
    private void Enqueue(BufferPart part)
    {
        _parts.Enqueue(_last = part);
        Hold(part.Capacity);
    }

    /// <summary>Sends what waits, whenever the client has taken what came before.</summary>
    private async Task SendOnAsync(ValueTask<FlushResult> flush, int parts)
    {
        try
        {
            for (; ; parts++)
            {
                FlushResult flushed = await flush;
                if (flushed.IsCompleted || session.IsKilled)
                {
                    _isBroken = true;
                    return;
                }

                if (parts % PartsInTurn == 0)
                {
                    await Task.Yield();
                }

                if (!TryWriteNext())
                {
                    return;
                }

                flush = pipe.FlushAsync();
            }
        }
        catch
        {
            _isBroken = true;
            throw;
        }
        finally
        {
            if (_isBroken)
            {
                GiveUp();
            }
        }
    }

    /// <summary>Writes the next bytes into the connection, when those before are sent.</summary>
    /// <returns>False when nothing waits: the loop sends by itself again.</returns>
    private bool TryWriteNext()
    {
        lock (_lock)
        {
            TakenAt = session.Clients.Time.GetTimestamp();
            Count(-_partBytes);
            if (!_parts.TryPeek(out BufferPart? first))
            {
                session.Buffers.SetQueued(0);
                _isSending = false;
                TellTaken();
                return false;
            }

            int bytes = first.MoveTo(pipe, Limits.ReplyPartBytes);
            Hold(HeldByConnection(bytes) - HeldByConnection(_partBytes) - (first.IsTaken ? first.Capacity : 0));
            CountSent(_partBytes = bytes);
            if (first.IsTaken)
            {
                _parts.Dequeue().Recycle();
                _last = _parts.Count == 0 ? null : _last;
            }

            return true;
        }
    }

    /// <summary>Forgets what waits: the client takes nothing any more.</summary>
    private void GiveUp()
    {
        lock (_lock)
        {
            Discard();
            Count(-_waitingBytes);
            _isSending = false;
            TellTaken();
        }

        session.Wake();
    }

    private void TellTaken()
    {
        _taken?.SetResult();
        _taken = null;
    }

    private void CountSent(int bytes)
    {
        session.Traffic.OutputBytes += bytes;
        session.Clients.Statistics.CountOutput(bytes);
    }

    private void Count(long bytes)
    {
        Volatile.Write(ref _waitingBytes, _waitingBytes + bytes);
        Volatile.Write(ref _pushBytes, Math.Min(_pushBytes, _waitingBytes));
    }

    private void Hold(long bytes) => session.Buffers.SetQueued(session.Buffers.QueuedBytes + bytes);

    /// <summary>The memory that the connection needs for a part that the client has not taken.</summary>
    private int HeldByConnection(int partBytes) => session.IsEncrypted ? TlsBytes : (int)BitOperations.RoundUpToPowerOf2((uint)partBytes);
}
