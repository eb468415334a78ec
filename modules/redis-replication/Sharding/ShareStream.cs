using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.RedisReplication.Sharding;

/// <summary>Bytes that a source hands to an exporting node in numbered parts. It closes unless its lease is renewed.</summary>
internal abstract class ShareStream(TimeProvider time) : IDisposable
{
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(30);

    /// <summary>A read then returns nothing, which frees its place among the node's queries.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _lease = new(Lease, time);
    private readonly byte[] _buffer = new byte[Limits.ExportPartBytes];
    private (long Number, Task<byte[]> Answer) _last = (0, Task.FromResult<byte[]>([]));

    /// <summary>Cancelled when it is closed.</summary>
    public CancellationToken Closed => _lease.Token;

    /// <summary>See <see cref="SharePart.Progress"/>.</summary>
    /// <exception cref="QueryException">The stream has failed.</exception>
    protected abstract long Progress { get; }

    public byte[] Renew()
    {
        _lease.CancelAfter(Lease);
        return new SharePart(IsLast: false, Progress).Write();
    }

    /// <summary>A query is repeated until its answer arrives, so the last part can be read again.</summary>
    public Task<byte[]> ReadAsync(long number)
    {
        lock (_lock)
        {
            if (number == _last.Number + 1 && _last.Answer.IsCompletedSuccessfully)
            {
                _last = (number, ReadPartAsync());
            }

            return number == _last.Number ? _last.Answer : throw new QueryException("ERR a part of an export was requested out of order");
        }
    }

    /// <summary>Late requests may still use the lease, so it is only cancelled; that also frees its timer.</summary>
    public void Dispose() => _lease.Cancel();

    /// <returns>0 at the end.</returns>
    protected abstract ValueTask<int> ReadBytesAsync(Memory<byte> buffer, CancellationToken cancellation);

    private async Task<byte[]> ReadPartAsync()
    {
        using var timeout = new CancellationTokenSource(ReadTimeout, time);
        try
        {
            int count = await ReadBytesAsync(_buffer, timeout.Token);
            return new SharePart(IsLast: count == 0, Progress, _buffer.AsMemory(0, count)).Write();
        }
        catch (OperationCanceledException)
        {
            return new SharePart(IsLast: false, Progress).Write();
        }
    }
}
