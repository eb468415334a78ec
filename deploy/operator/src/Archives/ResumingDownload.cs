namespace Marekvs.Operator.Archives;

/// <summary>A download that continues at its current offset when the connection is cut or stalls.</summary>
/// <remarks>The timeout of an HTTP client ends with the response headers, so the body needs one of its own.</remarks>
/// <param name="name">The file, for messages.</param>
/// <param name="body">The first response.</param>
/// <param name="resume">Requests the same version of the file from an offset.</param>
/// <param name="time">The clock.</param>
internal sealed class ResumingDownload(
    string name, Stream body, Func<long, CancellationToken, Task<Stream>> resume, TimeProvider time) : Stream
{
    private const int AttemptsWithoutProgressMax = 10;

    private static readonly TimeSpan ReadWithin = TimeSpan.FromMinutes(1);

    private Stream _body = body;
    private long _offset;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => _offset; set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        for (int attempt = 1; ; attempt++)
        {
            using var timeout = new CancellationTokenSource(ReadWithin, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
            try
            {
                int read = await _body.ReadAsync(buffer, either.Token);
                _offset += read;
                return read;
            }
            catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (attempt == AttemptsWithoutProgressMax)
                {
                    throw new IOException($"the download of {name} makes no progress at byte {_offset}", e);
                }
            }

            await _body.DisposeAsync();
            _body = await resume(_offset, cancellationToken);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => ReadAsync(buffer, offset, count).GetAwaiter().GetResult();

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _body.Dispose();
        }

        base.Dispose(disposing);
    }
}
