using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Takes the memory of modules out of the bound for keys.</summary>
internal sealed class ModuleMemory(MemoryBound bound, IReadOnlyList<IMemoryConsumer> consumers, ILogger logger) : IMemoryReservations
{
    private readonly Lock _lock = new();
    private long _reservedBytes;
    private long _bufferBytes;
    private long _relievedFor;

    /// <summary>The governor's ceiling is what fits beside the reservations, so their sum is what keys and modules have together.</summary>
    private long ExcessBytes => _reservedBytes - ((Math.Min(bound.BytesMax - _reservedBytes, bound.Ceiling) + _reservedBytes) / 100 * Limits.ModuleMemoryPercent);

    public bool TryReserve(long bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytes);
        lock (_lock)
        {
            bool fits = bytes <= -ExcessBytes;
            Count(fits ? bytes : 0);
            return fits;
        }
    }

    public void Release(long bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytes);
        lock (_lock)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes, _reservedBytes);
            Count(-bytes);
        }
    }

    /// <summary>Asks modules for what they hold in excess, and unloads keys for the rest.</summary>
    /// <param name="bufferBytes">The pending changes and unsaved rows of all subscribers.</param>
    public void Review(long bufferBytes)
    {
        lock (_lock)
        {
            _bufferBytes = bufferBytes;
            Count(0);
        }

        foreach (IMemoryConsumer consumer in consumers)
        {
            if (ExcessBytes is > 0 and long excess)
            {
                Press(consumer, excess);
            }
        }

        if (bound.ModuleBytes > Interlocked.Exchange(ref _relievedFor, bound.ModuleBytes))
        {
            bound.Relieve();
        }
    }

    private void Count(long bytes) => bound.ModuleBytes = (_reservedBytes += bytes) + _bufferBytes;

    private void Press(IMemoryConsumer consumer, long excess)
    {
        try
        {
            consumer.OnMemoryPressure(excess);
        }
#pragma warning disable CA1031 // The node's background work must go on.
        catch (Exception e)
#pragma warning restore CA1031
        {
            logger.LogError(e, "{Consumer} failed to release memory.", consumer.GetType().FullName);
        }
    }
}
