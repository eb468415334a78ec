namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Limits a lookup or scan that may not wait to a few frames from the page cache.</summary>
internal sealed class ReadBudget
{
    private int _bytesLeft = 256 * 1024;

    /// <summary>Whether a frame was not read, so that the result is incomplete.</summary>
    public bool HasStalled { get; private set; }

    public bool TrySpend(int bytes)
    {
        bool isLeft = bytes <= _bytesLeft;
        (_bytesLeft, HasStalled) = (isLeft ? _bytesLeft - bytes : 0, HasStalled || !isLeft);
        return isLeft;
    }

    /// <summary>What the page cache lacks is requested, so the disk works on all runs of a scan at once.</summary>
    public bool TryRead(IRunFile file, Span<byte> bytes, long offset)
    {
        if (file.TryRead(bytes, offset))
        {
            return true;
        }

        file.Prefetch(offset, bytes.Length);
        HasStalled = true;
        return false;
    }
}
