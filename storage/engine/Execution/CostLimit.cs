namespace Marekvs.Storage.Engine.Execution;

/// <summary>Stops a transaction or script that can run in slices before it takes more than the memory for data.</summary>
internal sealed class CostLimit
{
    /// <summary>A record takes about so many times the bytes of a short argument.</summary>
    private const int CostPerRequestByte = 32;

    public long Max { get; private set; } = long.MaxValue;

    public bool IsExceeded { get; private set; }

    /// <summary>Limits the running call. What its request accounts for does not count.</summary>
    public void Begin(long memoryMax, long requestBytes) => Max = Math.Min(memoryMax, long.MaxValue / 2) + (CostPerRequestByte * requestBytes);

    public void End() => (Max, IsExceeded) = (long.MaxValue, false);

    /// <exception cref="InsufficientMemoryException">The bytes reach the limit.</exception>
    public void Check(long bytes)
    {
        if (bytes >= Max)
        {
            IsExceeded = true;
            throw new InsufficientMemoryException("The changes of a transaction exceed the memory for data.");
        }
    }
}
