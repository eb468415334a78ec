namespace Marekvs.Abstractions.Propagation;

/// <summary>The stream of commands for Redis replicas, addressed by byte offsets. Writers never wait: a slow reader is dropped.</summary>
public interface IReplicationBacklog
{
    /// <summary>The offset after the last command.</summary>
    long Offset { get; }

    /// <summary>The lowest offset that can be read.</summary>
    long First { get; }

    /// <summary>Why it has ended, or null.</summary>
    string? Ending { get; }

    /// <summary>Opens a reader at an offset, or for null at the end.</summary>
    /// <returns>Null if that offset is not retained.</returns>
    IBacklogCursor? OpenAt(long? from);

    /// <summary>Appends commands that do not depend on the selected database.</summary>
    void Append(ReadOnlySpan<byte> commands);

    /// <summary>Ends the stream, and frees its memory.</summary>
    void Close(string reason);
}

/// <summary>A reader of an <see cref="IReplicationBacklog"/>.</summary>
public interface IBacklogCursor : IDisposable
{
    /// <summary>The offset of the next byte.</summary>
    long Offset { get; }

    /// <summary>Why it can read no more, or null.</summary>
    string? Ending { get; }

    /// <summary>Waits for bytes, and copies them.</summary>
    /// <returns>Their number; 0 once there is an <see cref="Ending"/>.</returns>
    ValueTask<int> ReadAsync(Memory<byte> part, CancellationToken cancellation);
}
