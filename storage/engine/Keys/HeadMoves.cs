using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Coordinates checkpoints with renames that move a collection's head. Replaying such a move is not idempotent, so the store must have
/// either none of it, or all of it and a later watermark. Therefore no head moves during a checkpoint, and the partitions of the
/// moves before it go into its last batch.
/// <code>meta row "moves"   has moved keys u8 | first position for peers i64</code>
/// </summary>
internal sealed class HeadMoves : ICallObstacle
{
    /// <summary>With this many partitions in the last batch, keys that can be copied are not moved.</summary>
    private const int OptionalPartitionsMax = 128;

    /// <summary>How long a checkpoint waits for the renames that the last one has held up, so that they do not starve.</summary>
    private static readonly TimeSpan TurnLength = TimeSpan.FromMilliseconds(250);

    private readonly List<IKeyWaiter> _waiters = [];
    private readonly SortedSet<ushort> _partitions = [];
    private bool _isCheckpointing;
    private bool _hasRefusedPeer;
    private int _resumed;

    /// <summary>Whether some collection may have a <see cref="Collection.DigestSeed"/>, or the journal a move that peers could read.</summary>
    public bool HasMovedKeys { get; private set; }

    /// <summary>Peers must not read the journal before this position.</summary>
    public long FirstForPeers { get; private set; }

    /// <summary>The partitions of the moves that the store lacks; stable during a checkpoint.</summary>
    public IReadOnlySet<ushort> Partitions => _partitions;

    public byte[]? Refusal => null;

    private static ReadOnlySpan<byte> RowKey => [StorageKeys.MetaSpace, (byte)'m', (byte)'o', (byte)'v', (byte)'e', (byte)'s'];

    /// <summary>Announces a move; both shards are locked until it is journaled or rolled back.</summary>
    /// <returns>False during a checkpoint.</returns>
    public bool TryAdd(ushort from, ushort to)
    {
        lock (_waiters)
        {
            HasMovedKeys |= !_isCheckpointing;
            return TryAnnounce([from, to]);
        }
    }

    /// <summary>The same for a key that can be copied instead. Renames that have waited go first.</summary>
    public bool TryAddOptional(ushort from, ushort to)
    {
        lock (_waiters)
        {
            return _resumed == 0 && _partitions.Count < OptionalPartitionsMax && TryAdd(from, to);
        }
    }

    /// <summary>The same for a move that leaves nothing for a cluster to rewrite. A peer does not wait but sends its entry
    /// again, so the next checkpoint waits for that.</summary>
    public bool TryAddReplicated(ushort partition, bool isOfPeer)
    {
        lock (_waiters)
        {
            _hasRefusedPeer |= _isCheckpointing && isOfPeer;
            return TryAnnounce([partition]);
        }
    }

    public void Park(IKeyWaiter call)
    {
        lock (_waiters)
        {
            call.Park();
            if (_isCheckpointing)
            {
                _waiters.Add(call);
            }
            else
            {
                call.Resume();
            }
        }
    }

    /// <summary>Stops moves, and returns once the announced ones are in the journal.</summary>
    public void BeginCheckpoint(Func<ushort, Lock> lockOf)
    {
        lock (_waiters)
        {
            if (_resumed > 0)
            {
                Monitor.Wait(_waiters, TurnLength);
            }

            _isCheckpointing = true;
        }

        foreach (ushort partition in _partitions)
        {
            lockOf(partition).EnterScope().Dispose();
        }
    }

    public void EndCheckpoint(bool isStored)
    {
        lock (_waiters)
        {
            if (isStored)
            {
                _partitions.Clear();
            }

            (_isCheckpointing, _resumed, _hasRefusedPeer) = (false, _waiters.Count + (_hasRefusedPeer ? 1 : 0), false);
            _waiters.ForEach(static call => call.Resume());
            _waiters.Clear();
        }
    }

    /// <summary>All moved collections were rewritten before a journal position.</summary>
    public void NoteRewritten(long position) => (FirstForPeers, HasMovedKeys) = (position, false);

    /// <exception cref="StorageException">The store failed.</exception>
    public void Load(IStore store)
    {
        if (store.Get(RowKey) is { } row)
        {
            var reader = new RecordReader(row);
            (HasMovedKeys, FirstForPeers) = (reader.ReadByte() != 0, reader.ReadInt64());
        }
    }

    public void Write(WriteBatch batch)
    {
        if (HasMovedKeys || FirstForPeers > 0)
        {
            var row = new RecordWriter();
            row.WriteByte(HasMovedKeys ? (byte)1 : (byte)0);
            row.WriteInt64(FirstForPeers);
            batch.Put(RowKey, row.Written);
        }
    }

    private bool TryAnnounce(ushort[] partitions)
    {
        if (_isCheckpointing)
        {
            return false;
        }

        _partitions.UnionWith(partitions);
        if (_resumed > 0 && --_resumed == 0)
        {
            Monitor.Pulse(_waiters);
        }

        return true;
    }
}
