using Marekvs.Abstractions;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>The rest of a long reply, read from a snapshot of the store at the pace of the client. No shard is locked meanwhile.</summary>
/// <param name="scan">Opened under the key's lock; disposed with the stream.</param>
internal abstract class ReplyStream(IStoreScan scan) : IDisposable
{
    /// <summary>An estimate of what the store holds for an open scan.</summary>
    public const int ScanBytes = 64 * 1024;

    /// <summary>A part ends after this many steps that wrote nothing, so that other reads get the thread during a long pass.</summary>
    private const int EmptyStepsPerPart = 1024;

    private readonly Lock _lock = new();
    private bool _isStarted;
    private bool _isDisposed;

    /// <summary>The length at which the next part is full.</summary>
    public int PartBytes { get; set; } = Limits.ReplyPartBytes;

    /// <summary>An estimate of the memory that it holds until it is disposed.</summary>
    public required long Bytes { get; init; }

    /// <summary>The scan at its current row; null after the last.</summary>
    protected IStoreScan? Row { get; private set; }

    /// <summary>Writes the next part, which may be empty.</summary>
    /// <returns>False when that was the last part.</returns>
    /// <exception cref="StorageException">The store failed, or the node is shutting down.</exception>
    public bool WritePart(RespWriter writer)
    {
        lock (_lock)
        {
            if (_isDisposed)
            {
                throw new StorageException("the store was closed");
            }

            if (!_isStarted)
            {
                _isStarted = true;
                NextRow();
            }

            // A forwarded reply is collected in one writer, so a part is measured from where it begins.
            bool hasMore = true;
            for (long end = (long)writer.Length + PartBytes, emptySteps = 0; hasMore && writer.Length < end && emptySteps < EmptyStepsPerPart;)
            {
                int before = writer.Length;
                hasMore = WriteNext(writer);
                emptySteps += writer.Length == before ? 1 : 0;
            }

            return hasMore;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            scan.Dispose();
            Close();
        }
    }

    protected void NextRow() => Row = scan.MoveNext() ? scan : null;

    /// <summary>Releases what it holds besides the scan.</summary>
    protected virtual void Close()
    {
    }

    /// <summary>Takes one step, which need not write anything.</summary>
    /// <returns>False if the reply is complete.</returns>
    protected abstract bool WriteNext(RespWriter writer);
}
