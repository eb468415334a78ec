using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Marekvs.Abstractions;
using Marekvs.Host.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Tls;

/// <summary>
/// The encrypted connection of a client. It behaves as a plain one does: commands run on the thread that received them, and
/// a read can be cancelled to wake the loop. TLS lies right on the socket, for on Kestrel's pipes every byte would be copied
/// twice more.
/// </summary>
internal sealed class TlsConnection : SocketConnection
{
    private const int RecordBytes = 16 * 1024;
    private const int UnreadBytesMax = 2 * RecordBytes;

    private static readonly TimeSpan ClosedWithin = TimeSpan.FromSeconds(1);

    private static readonly PipeOptions Inline = new(
        pool: null, PipeScheduler.Inline, PipeScheduler.Inline, UnreadBytesMax, UnreadBytesMax / 2, RecordBytes,
        useSynchronizationContext: false);

    private static readonly StreamPipeWriterOptions WholeRecords = new(minimumBufferSize: 4 * RecordBytes, leaveOpen: true);

    private readonly SslStream _stream;
    private readonly Pipe _received = new(Inline);

    public TlsConnection(Socket socket)
        : base(socket)
    {
        _stream = new SslStream(new NetworkStream(socket));
        Output = PipeWriter.Create(_stream, WholeRecords);
    }

    public override PipeReader Input => _received.Reader;

    public override PipeWriter Output { get; }

    /// <summary>The users that the client's certificate names, where that is asked for.</summary>
    public IReadOnlyList<string> Users { get; private set; } = [];

    /// <summary>Shakes hands, lets the client be served, and takes leave.</summary>
    public async Task ServeAsync(NodeTls tls, ConnectionDelegate serve, TimeProvider time, ILogger logger)
    {
        try
        {
            await ShakeHandsAsync(tls, time);
        }
        catch (Exception e) when (IsEnd(e))
        {
            // Who only looks whether the port is open is no news.
            logger.Log(
                e is AuthenticationException ? LogLevel.Information : LogLevel.Debug,
                "TLS handshake with the client at {Address} failed: {Reason}", RemoteEndPoint, e.GetBaseException().Message);
            return;
        }

        Task receiving = ReceiveAsync();
        try
        {
            await serve(this);
            await _stream.ShutdownAsync().WaitAsync(ClosedWithin, time);
        }
        catch (Exception e) when (IsEnd(e) || e is TimeoutException)
        {
            logger.LogDebug("TLS shutdown with the client at {Address} failed: {Reason}", RemoteEndPoint, e.Message);
        }
        finally
        {
            Close();
            await Input.CompleteAsync();
            await receiving;
        }
    }

    public override void Abort(ConnectionAbortedException abortReason) => Close();

    public override async ValueTask DisposeAsync()
    {
        Close();
        await _stream.DisposeAsync();
        await base.DisposeAsync();
    }

    private static bool IsEnd(Exception e) => e is IOException or AuthenticationException or CryptographicException
        or OperationCanceledException or InvalidOperationException or NotSupportedException;

    private async Task ShakeHandsAsync(NodeTls tls, TimeProvider time)
    {
        CancellationToken stopping = Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(Limits.HandshakeSecondsMax), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        await _stream.AuthenticateAsServerAsync(tls.ForClients(), either.Token);
        if (_stream.RemoteCertificate is X509Certificate2 certificate)
        {
            ClientPurpose.Check(certificate);
            Users = CertifiedNames.In(certificate, tls.Options.UserFrom);
        }
    }

    private async Task ReceiveAsync()
    {
        PipeWriter pipe = _received.Writer;
        IOException? failure = null;
        try
        {
            int bytes;
            do
            {
                bytes = await _stream.ReadAsync(pipe.GetMemory(RecordBytes / 4));
                pipe.Advance(bytes);
            }
            while (bytes > 0 && !(await pipe.FlushAsync()).IsCompleted);
        }
        catch (Exception e) when (IsEnd(e))
        {
            failure = new IOException(e.Message, e);
        }
        finally
        {
            await pipe.CompleteAsync(failure);
        }
    }

    /// <summary>A socket that is disposed of while it is being read would reset, and drop the last replies.</summary>
    private void Close()
    {
        ShutDown();
        Socket.Dispose();
    }
}
