using System.Buffers;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Propagation;

namespace Marekvs.Storage.Engine;

/// <summary>
/// One history of commands for replicas, without a gap; offsets count its bytes. It holds what a reader has yet to take, and
/// the newest bytes for those who come back. Writers never wait: a reader that lags too far is dropped.
/// </summary>
/// <param name="offset">Where it begins.</param>
/// <param name="placeholder">See <see cref="ReplicaCommands.Placeholder"/>.</param>
/// <param name="bounds">Says how many of the newest bytes are kept, and by how many a reader may lag.</param>
public sealed class ReplicationBacklog(long offset, ReadOnlyMemory<byte> placeholder, Func<(long Kept, long Lag)> bounds) : IReplicationBacklog
{
    private const int BlockBytes = 16 * 1024;
    private const int NoDatabase = -1;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, byte[]> _blocks = [];
    private readonly List<Cursor> _cursors = [];
    private readonly ReplicaCommands _select = new();
    private TaskCompletionSource? _grown;
    private byte[]? _last;
    private long _first = offset;
    private long _offset = offset;
    private int _database = NoDatabase;
    private volatile string? _ending;

    /// <summary>The offset behind the last command.</summary>
    public long Offset => Volatile.Read(ref _offset);

    /// <summary>The least offset from which it can be read.</summary>
    public long First => Volatile.Read(ref _first);

    /// <summary>Why it has ended; null while it goes on.</summary>
    public string? Ending => _ending;

    internal ReadOnlyMemory<byte> Placeholder => placeholder;

    /// <summary>Begins to read, after a snapshot or where a reader has left off.</summary>
    /// <param name="from">The offset; null for the end, with no database selected.</param>
    /// <returns>Null when it is not kept.</returns>
    public Cursor? Open(long? from)
    {
        lock (_lock)
        {
            if (_ending is not null || from < _first || from > _offset)
            {
                return null;
            }

            _database = from is null ? NoDatabase : _database;
            _cursors.Add(new Cursor(this) { Offset = from ?? _offset });
            return _cursors[^1];
        }
    }

    /// <summary>Appends commands that mean the same in every database.</summary>
    /// <param name="commands">The commands.</param>
    public void Append(ReadOnlySpan<byte> commands) => Append(commands, databases: null, isTransaction: false);

    /// <summary>Ends the history, and lets go of it.</summary>
    /// <param name="reason">What readers are told.</param>
    public void End(string reason)
    {
        lock (_lock)
        {
            _ending ??= reason;
            _blocks.Clear();
            _first = _offset;
            Wake();
        }
    }

    IBacklogCursor? IReplicationBacklog.OpenAt(long? from) => Open(from);

    void IReplicationBacklog.Close(string reason) => End(reason);

    /// <param name="commands">The commands.</param>
    /// <param name="databases">The one in which they begin, and the one that they leave selected.</param>
    /// <param name="isTransaction">Whether they are several that nobody may see apart.</param>
    internal void Append(ReadOnlySpan<byte> commands, (int First, int Last)? databases, bool isTransaction)
    {
        lock (_lock)
        {
            if (databases is (int first, _) && first != _database)
            {
                _select.Clear();
                Write(_select.Begin("SELECT").Add(first).End());
            }

            _database = databases?.Last ?? _database;
            Write(isTransaction ? "*1\r\n$5\r\nMULTI\r\n"u8 : []);
            Write(commands);
            Write(isTransaction ? "*1\r\n$4\r\nEXEC\r\n"u8 : []);
            Wake();
        }
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty && _ending is null)
        {
            int at = (int)(_offset % BlockBytes);
            if (at == 0 || _last is null)
            {
                AddBlock();
            }

            int count = Math.Min(bytes.Length, BlockBytes - at);
            bytes[..count].CopyTo(_last.AsSpan(at));
            bytes = bytes[count..];
            Volatile.Write(ref _offset, _offset + count);
        }
    }

    private void AddBlock()
    {
        (long kept, long lag) = bounds();
        _cursors.RemoveAll(cursor => cursor.IsDropped = _offset - cursor.Offset > Math.Max(kept, lag));
        long needed = _cursors.Aggregate(_offset - kept, static (least, cursor) => Math.Min(least, cursor.Offset));
        for (long block = _first / BlockBytes; block < needed / BlockBytes; _first = ++block * BlockBytes)
        {
            _blocks.Remove(block, out byte[]? old);
            ArrayPool<byte>.Shared.Return(old!);
        }

        _blocks[_offset / BlockBytes] = _last = ArrayPool<byte>.Shared.Rent(BlockBytes);
        if (_offset % HeapRoom.AskFrom == 0 && !HeapRoom.OfProcess.Has(HeapRoom.AskFrom))
        {
            End("there is no memory for the backlog");
        }
    }

    private void Wake()
    {
        _grown?.SetResult();
        _grown = null;
    }

    /// <summary>Where a reader is.</summary>
    public sealed class Cursor : IBacklogCursor
    {
        private readonly ReplicationBacklog _backlog;

        internal Cursor(ReplicationBacklog backlog) => _backlog = backlog;

        /// <summary>The offset of what it reads next.</summary>
        public long Offset { get; internal set; }

        /// <summary>Why it can read no more; null while it can.</summary>
        public string? Ending => IsDropped ? "it lags by more than client-output-buffer-limit allows" : _backlog.Ending;

        internal bool IsDropped { get; set; }

        /// <summary>Takes the next bytes, as soon as there are any.</summary>
        /// <param name="part">Receives them.</param>
        /// <param name="cancellation">Gives up.</param>
        /// <returns>How many; 0 when there is an <see cref="Ending"/>.</returns>
        public async ValueTask<int> ReadAsync(Memory<byte> part, CancellationToken cancellation)
        {
            while (true)
            {
                Task grown;
                lock (_backlog._lock)
                {
                    if (Ending is not null || Offset < _backlog._offset)
                    {
                        return Ending is null ? Take(part.Span) : 0;
                    }

                    grown = (_backlog._grown ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
                }

                await grown.WaitAsync(cancellation).ConfigureAwait(false);
            }
        }

        /// <summary>Nothing is kept for it any more.</summary>
        public void Dispose()
        {
            lock (_backlog._lock)
            {
                _backlog._cursors.Remove(this);
            }
        }

        private int Take(Span<byte> part)
        {
            int total = (int)Math.Min(part.Length, _backlog._offset - Offset);
            for (int taken = 0, count; taken < total; taken += count, Offset += count)
            {
                int at = (int)(Offset % BlockBytes);
                count = Math.Min(total - taken, BlockBytes - at);
                _backlog._blocks[Offset / BlockBytes].AsSpan(at, count).CopyTo(part[taken..]);
            }

            return total;
        }
    }
}
