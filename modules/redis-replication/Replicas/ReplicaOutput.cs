using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>The way to a replica. It takes bytes no faster than the replica does, so only a few parts ever wait in memory.
/// </summary>
/// <param name="connection">Its connection.</param>
/// <param name="closed">Tells that the connection has ended.</param>
internal sealed class ReplicaOutput(IReplicaConnection connection, CancellationToken closed) : Stream
{
    public const int PartBytes = Limits.ReplyPartBytes;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public void WriteLine(string line) => connection.Client.Push(Encoding.UTF8.GetBytes(line.ReplaceLineEndings(" ") + "\r\n"));

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        for (int count; !buffer.IsEmpty; buffer = buffer[count..])
        {
            count = Math.Min(buffer.Length, PartBytes);
            SendAsync(buffer[..count]).GetAwaiter().GetResult();
        }
    }

    /// <summary>Sends one part; completes when there is room for the next.</summary>
    public Task SendAsync(ReadOnlySpan<byte> part) => connection.Client.Push(part) ? WhenTakenAsync() : throw new OperationCanceledException();

    /// <summary>Completes when the connection has all that was sent.</summary>
    public Task WhenTakenAsync() => connection.WhenSentAsync(closed);

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
