using System.Collections.Concurrent;

namespace Marekvs.Storage.Engine;

/// <summary>Objects with scratch buffers, each used by one thread at a time.</summary>
internal sealed class Pool<T>(Func<T> create)
{
    private readonly ConcurrentStack<T> _idle = new();

    public T Rent() => _idle.TryPop(out T? item) ? item : create();

    public void Return(T item) => _idle.Push(item);
}
