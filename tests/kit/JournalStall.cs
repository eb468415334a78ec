using System.Runtime.CompilerServices;
using Marekvs.Storage.Engine;

namespace Marekvs.Testing;

/// <summary>Until it is disposed, a journal behaves as if a writer were waiting for its disk.</summary>
public sealed class JournalStall : IDisposable
{
    private readonly TaskCompletionSource _end = new();
    private readonly Thread _writer;

    /// <summary>Returns once the journal is stalled.</summary>
    /// <param name="keyspace">Its owner.</param>
    public JournalStall(Keyspace keyspace)
    {
        var begun = new TaskCompletionSource();
        _writer = new Thread(() =>
        {
            lock (AppendLockOf(JournalOf(keyspace)))
            {
                begun.SetResult();
                _end.Task.Wait();
            }
        });
        _writer.Start();
        begun.Task.Wait();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _end.TrySetResult();
        _writer.Join();
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_journal")]
    private static extern ref JournalLog JournalOf(Keyspace keyspace);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_appendLock")]
    private static extern ref Lock AppendLockOf(JournalLog journal);
}
