namespace Marekvs.Host.Connections;

/// <summary>What one connection has sent and been sent, for CLIENT LIST. Each figure has one writer at a time.</summary>
internal sealed class ClientTraffic
{
    private long _releasedBytes;

    public long InputBytes { get; private set; }

    public long OutputBytes { get; set; }

    /// <summary>How often something new was received.</summary>
    public long Reads { get; private set; }

    /// <summary>How often commands ran in a row, with their replies sent together.</summary>
    public long Pipelines { get; private set; }

    /// <summary>The commands of those.</summary>
    public long Commands { get; private set; }

    /// <summary>Counts what a read has brought.</summary>
    /// <param name="heldBytes">All that the pipe holds now; what was not released before is among it.</param>
    public void CountRead(long heldBytes)
    {
        Reads += _releasedBytes + heldBytes > InputBytes ? 1 : 0;
        InputBytes = _releasedBytes + heldBytes;
    }

    public void CountReleased(long bytes) => _releasedBytes += bytes;

    public void CountPipeline(long commands)
    {
        Pipelines++;
        Commands += commands;
    }
}
