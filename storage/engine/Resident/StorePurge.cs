using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>Whether everything in the store is to be removed before anything is written: what FLUSHALL leaves to the next
/// checkpoint.</summary>
internal sealed class StorePurge
{
    private const int None = 0;
    private const int Requested = 1;
    private const int Running = 2;

    private int _state;
    private ushort[] _refilled = [];

    /// <summary>Whether the store still has what counts for nothing.</summary>
    public bool IsPending => Volatile.Read(ref _state) != None;

    /// <summary>All shards are entered.</summary>
    /// <param name="refilled">Partitions with records that the flush has spared.</param>
    public void Request(ushort[] refilled)
    {
        _refilled = refilled;
        Interlocked.Exchange(ref _state, Requested);
    }

    /// <summary>Begins the purge, if one was requested. A shard is entered.</summary>
    /// <param name="batch">On its way to the store; what it holds already counts for nothing either.</param>
    /// <returns>Null when none was. Else the partitions that must be in this batch: what the flush has spared of them may be in no
    /// journal any more, and a crash before a later batch would lose it.</returns>
    public ushort[]? Begin(WriteBatch batch)
    {
        if (Interlocked.CompareExchange(ref _state, Running, Requested) != Requested)
        {
            return null;
        }

        foreach (byte space in (ReadOnlySpan<byte>)[.. StorageKeys.TablesBySpace, StorageKeys.DeadlineSpace])
        {
            batch.DeleteRange([space], [(byte)(space + 1)]);
        }

        return _refilled;
    }

    /// <summary>The purge reached the store; one requested meanwhile is still to come.</summary>
    public void Done() => Interlocked.CompareExchange(ref _state, None, Running);

    public void Failed() => Interlocked.CompareExchange(ref _state, Requested, Running);
}
