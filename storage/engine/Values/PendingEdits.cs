using System.Collections.Concurrent;

namespace Marekvs.Storage.Engine;

/// <summary>The keys in memory with edits that <see cref="EditFolder"/> has yet to fold, and the calls that wait
/// because one has too many. Thread-safe.</summary>
internal sealed class PendingEdits : ICallObstacle
{
    private readonly ConcurrentQueue<KeyEntry> _keys = new();
    private readonly ConcurrentQueue<IKeyWaiter> _writers = new();

    /// <summary>Refuses a call instead, since the edits of its key will not be stable soon.</summary>
    public static ICallObstacle Stalled { get; } = new Refuser();

    public int Count => _keys.Count;

    public byte[]? Refusal => null;

    /// <summary>Lists a key that was changed or loaded, if it has such edits. Its shard is locked.</summary>
    public void Note(KeyEntry entry)
    {
        if (entry.Value.Cell is { PendingEdits: > 0 } && !entry.IsQueuedForFold && !entry.IsDropped)
        {
            _keys.Enqueue(entry);
            entry.IsQueuedForFold = true;
        }
    }

    /// <summary>Takes the next of <see cref="Count"/> keys. One thread calls it at a time.</summary>
    public KeyEntry Take() => _keys.TryDequeue(out KeyEntry? entry) ? entry : throw new InvalidOperationException();

    public void Park(IKeyWaiter call)
    {
        call.Park();
        _writers.Enqueue(call);
    }

    /// <summary>Lets the waiting calls try again.</summary>
    public void ResumeWriters()
    {
        for (int left = _writers.Count; left > 0 && _writers.TryDequeue(out IKeyWaiter? call); left--)
        {
            call.Resume();
        }
    }

    private sealed class Refuser : ICallObstacle
    {
        public byte[] Refusal { get; } =
        [
            .. "TRYAGAIN this string has too many changes that not every member has: "u8,
            .. "reconnect or remove the absent member, or replace the string"u8,
        ];

        public void Park(IKeyWaiter call) => throw new InvalidOperationException("the call is refused");
    }
}
