using System.Net.Sockets;
using System.Security.Authentication;
using System.Threading.Channels;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Transport.Mesh;

/// <summary>
/// One connection to another node: frames in order, signs of life where there was nothing to say for a second, and an end
/// when the other one is silent too long. What waits to be sent is bounded; a peer for which it is not enough is cut off
/// and starts anew from where it is.
/// </summary>
internal sealed class MeshConnection : IDisposable
{
    private const long QueuedBytesMax = 64 * 1024 * 1024;

    private readonly MeshStream _stream;
    private readonly MeshTraffic _traffic;
    private readonly FrameReader _reader;
    private readonly FrameWriter _writer = new();
    private readonly bool _compresses;

    // Null where all frames are compressed, or none.
    private readonly CompressionCredit? _credit;
    private readonly TimeProvider _time;
    private readonly Channel<byte[][]> _queue;
    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _shut = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SilenceWatch _silenceWatch = new();
    private long _watchedAt;
    private long _keptAliveAt;
    private volatile bool _compressesAlways;
    private long _queuedBytes;
    private long _heardAt;
    private volatile bool _hasSpoken;
    private string? _silence;

    /// <param name="stream">The stream, after the handshake.</param>
    /// <param name="peer">Who is at the other end, and what both ends can do.</param>
    /// <param name="isOutgoing">Whether this end connected.</param>
    /// <param name="compressesOnDemand">See <see cref="MeshTransport.CompressesOnDemand"/>.</param>
    /// <param name="traffic">Counts what is sent.</param>
    /// <param name="time">The clock.</param>
    public MeshConnection(
        MeshStream stream, MeshHello peer, bool isOutgoing, bool compressesOnDemand, MeshTraffic traffic, TimeProvider time)
    {
        (_stream, Node, Lane, IsOutgoing, _traffic, _time) = (stream, peer.Node, peer.Lane, isOutgoing, traffic, time);
        _reader = new FrameReader
        {
            OnFrame = () => Volatile.Write(ref _heardAt, _time.GetTimestamp()),
        };
        _compresses = peer.Compresses;
        _credit = _compresses && compressesOnDemand && stream.TryBoundUnsent() ? new CompressionCredit() : null;

        // Whoever has a message to send sends it himself as far as the socket takes it, which costs less than waking a thread
        // for that. Compressing is left to other threads.
        _queue = Channel.CreateUnbounded<byte[][]>(new()
        {
            SingleReader = true,
            AllowSynchronousContinuations = !peer.Compresses,
        });
        _heardAt = _watchedAt = _keptAliveAt = time.GetTimestamp();
        CreatedAt = time.GetUtcNow().ToUnixTimeMilliseconds();
    }

    public ushort Node { get; }

    public byte Lane { get; }

    public bool IsOutgoing { get; }

    public bool IsEncrypted => _stream.IsEncrypted;

    /// <summary>Milliseconds since 1970.</summary>
    public long CreatedAt { get; }

    /// <summary>Whether it ended because what came does not decode.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>Completes when it counts no longer.</summary>
    public Task WhenShut => _shut.Task;

    /// <summary>Weight of the messages that wait.</summary>
    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    /// <summary>Compresses regardless of the link's load.</summary>
    public void CompressAlways(bool isOn) => _compressesAlways = isOn;

    /// <summary>Queues a message.</summary>
    public void Send(byte[] message) => SendTogether([message]);

    /// <summary>Queues messages, for one write to the socket as far as they fit.</summary>
    public void SendTogether(byte[][] messages)
    {
        long weight = 0;
        foreach (byte[] message in messages)
        {
            weight += PeerBudget.WeightOf(message);
        }

        if (Interlocked.Add(ref _queuedBytes, weight) > QueuedBytesMax || !_queue.Writer.TryWrite(messages))
        {
            Close();
        }
    }

    /// <summary>Exchanges frames until one end closes.</summary>
    /// <param name="receive">Receives what is no sign of life.</param>
    /// <param name="expect">Called while a message comes in parts.</param>
    /// <param name="ready">Nothing is received before it completes.</param>
    /// <returns>Why it ended.</returns>
    public async Task<string> RunAsync(Action<byte[]> receive, Action expect, Task ready)
    {
        Task<string>[] parts = [ReadAsync(receive, expect, ready), WriteAsync()];

        string reason = await await Task.WhenAny(parts);
        Close();
        await Task.WhenAll(parts);

        // Whoever sends or closes may have ended the last part, and is not to do what follows.
        await Task.Yield();
        return _silence ?? reason;
    }

    /// <summary>Gives a sign of life where there was nothing to say, and ends the connection when the other end gives none.
    /// One timer sees to all connections: to wake up is most of what an idle node does.</summary>
    /// <param name="tls">What this node asks for now.</param>
    /// <param name="deadAfter">How long the other end may be silent.</param>
    /// <param name="isInOtherRegion">Whether it is in another region, where a short timeout gains nothing.</param>
    public void Watch(PeerTls? tls, TimeSpan deadAfter, bool isInOtherRegion)
    {
        if (_stream.IsOutdatedBy(tls))
        {
            Close();
            return;
        }

        (long now, long heardAt) = (_time.GetTimestamp(), Volatile.Read(ref _heardAt));
        (bool hasHeard, TimeSpan elapsed, _watchedAt) = (heardAt > _watchedAt, _time.GetElapsedTime(_watchedAt, now), now);
        bool isShort = deadAfter < SilenceWatch.KeepAliveTimeout;
        bool pings = isShort && !isInOtherRegion && Lane == (byte)Wire.Lane.Prompt;
        TimeSpan timeout = isShort && !pings ? SilenceWatch.KeepAliveTimeout : deadAfter;
        bool isSilent = pings ? _silenceWatch.HasTimedOut(hasHeard, elapsed, timeout) : _time.GetElapsedTime(heardAt, now) > timeout;

        // Whoever has sent what is yet to be read is not silent: this end is slow.
        if (isSilent && !IsDataWaiting())
        {
            _silence = $"silent for {timeout.TotalSeconds:0.#} s";
            Close();
        }
        else if (pings && !hasHeard)
        {
            Send([MeshFrames.Ping]);
        }
        else if (_time.GetElapsedTime(_keptAliveAt, now) + SilenceWatch.IntervalFor(deadAfter) >= SilenceWatch.IntervalMax)
        {
            if (!_hasSpoken)
            {
                Send([]);
            }

            (_hasSpoken, _keptAliveAt) = (false, now);
        }
    }

    /// <summary>Ends the connection; <see cref="RunAsync"/> returns.</summary>
    public void Close()
    {
        try
        {
            _end.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // It has ended already.
        }
    }

    public void Dispose()
    {
        _shut.TrySetResult();
        _stream.Dispose();
        _end.Dispose();
    }

    private async Task<string> ReadAsync(Action<byte[]> receive, Action expect, Task ready)
    {
        try
        {
            while (true)
            {
                _reader.Add(await _stream.Stream.ReadAsync(_reader.Room, _end.Token));
                while (_reader.Take(expect) is { } message)
                {
                    if (message is [MeshFrames.Ping])
                    {
                        Send([]);
                    }
                    else if (message.Length > 0)
                    {
                        await ready.WaitAsync(_end.Token);
                        receive(message);
                    }
                }

                if (_reader.EndsTurn())
                {
                    await Task.Yield();
                }
            }
        }
        catch (Exception e) when (e is RecordFormatException or OutOfMemoryException)
        {
            IsDamaged = true;
            return e.Message;
        }
        catch (Exception e) when (IsEnd(e))
        {
            return e.Message;
        }
    }

    private async Task<string> WriteAsync()
    {
        try
        {
            while (await _queue.Reader.WaitToReadAsync(_end.Token))
            {
                if (_compressesAlways && !_compresses && QueuedBytes >= FrameWriter.CompressedBytesMin)
                {
                    // Leaves the thread of the sender.
                    await Task.Yield();
                }

                while (_queue.Reader.TryRead(out byte[][]? messages))
                {
                    foreach (byte[] message in messages)
                    {
                        await WriteAsync(message);
                    }
                }

                await FlushAsync();
            }

            return "closed";
        }
        catch (Exception e) when (IsEnd(e))
        {
            return e.Message;
        }
    }

    private async ValueTask WriteAsync(byte[] message)
    {
        int at = 0;
        do
        {
            at += AddFrame(message.AsSpan(at));
            if (_writer.IsFull)
            {
                await FlushAsync();
            }
        }
        while (at < message.Length);

        _hasSpoken |= message.Length > 0;
        Interlocked.Add(ref _queuedBytes, -PeerBudget.WeightOf(message));
        _traffic.Count(plain: message.Length, sent: 0);
    }

    private int AddFrame(ReadOnlySpan<byte> rest)
    {
        if (!_compressesAlways && (!_compresses || _credit is { IsLeft: false }))
        {
            return _writer.Add(rest, compresses: false);
        }

        long began = _time.GetTimestamp();
        int added = _writer.Add(rest, compresses: true);
        _credit?.NoteCompressed(_time.GetElapsedTime(began));
        return added;
    }

    private async ValueTask FlushAsync()
    {
        _traffic.Count(plain: 0, _writer.Frames.Length);
        ValueTask write = _stream.Stream.WriteAsync(_writer.Frames, _end.Token);
        long? waitsSince = write.IsCompleted ? null : _time.GetTimestamp();
        await write;
        if (waitsSince is { } since)
        {
            _credit?.NoteWaited(_time.GetElapsedTime(since));
        }

        _writer.Clear();
    }

    private bool IsDataWaiting()
    {
        try
        {
            return _stream.IsDataWaiting;
        }
        catch (Exception e) when (IsEnd(e))
        {
            return false;
        }
    }

    private static bool IsEnd(Exception e) =>
        e is IOException or SocketException or OperationCanceledException or ObjectDisposedException or AuthenticationException
            or OutOfMemoryException;
}
