namespace Marekvs.Abstractions.Services;

/// <summary>How the node divides its memory, in bytes.</summary>
public interface IMemoryBudget
{
    /// <summary>The limit of the process.</summary>
    long LimitBytes { get; }

    /// <summary>The resident set that the node aims for.</summary>
    long ProcessBytes { get; }

    /// <summary>The share of the runtime.</summary>
    long RuntimeBytes { get; }

    /// <summary>The share of the store's block cache.</summary>
    long CacheBytes { get; }

    /// <summary>The share of the store's write buffers.</summary>
    long WriteBufferBytes { get; }

    /// <summary>The share of the heap, which holds keys and buffers.</summary>
    long HeapBytes { get; }

    /// <summary>The current share of the keys.</summary>
    long KeyBytes { get; }

    /// <summary>The data size above which keys are evicted; 0 for no limit.</summary>
    long EvictionBytes { get; }

    /// <summary>The number of garbage collections that the budget has forced.</summary>
    long Collections { get; }
}
