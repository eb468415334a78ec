using System.Collections.Concurrent;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Reads rows and keys for the threads of modules, which may outlive the keyspace. No read stays open while module code runs
/// outside a lock.</summary>
internal sealed class ModuleReads(KeyspaceData data, IStore store, KeyReader keys, CallRunner runner, bool runsInline)
{
    private const int PageBytes = 64 * 1024;

    // Not a ConcurrentBag: every thread that used it would keep its items, and so a closed keyspace, in memory.
    private readonly ConcurrentQueue<KeyCall> _spareCalls = [];
    private int _running;
    private volatile bool _isClosed;

    /// <summary>The database that stands for a space; -1 if the <c>databases</c> setting leaves it out.</summary>
    public int DatabaseOf(int space) => data.Databases.NumberOf(space);

    public int SpaceOf(int database) => data.Databases.SpaceOf(database);

    /// <summary>The stored names of a slice's keys. With a kind, it leaves out those whose head row shows another type.</summary>
    public IEnumerable<byte[]> ListKeys(int space, ushort partition, RecordKind? kind = null)
    {
        if (data.Partitions.Find(space, partition) is null)
        {
            yield break;
        }

        using IEnumerator<PassedKey> pass = keys.Pass(space, partition).GetEnumerator();
        for (Func<bool> next = pass.MoveNext; Guarded(next);)
        {
            PassedKey key = pass.Current;
            if (!StoredName.IsHidden(key.Name) &&
                (kind is null || key.Head.IsEmpty || HeadRow.Read(key.Head.Span).TypeOrder == data.Types.TypeOf(kind.Tag)?.Order))
            {
                yield return key.Name;
            }
        }
    }

    public byte[]? Get(byte[] key) => Guarded(() => store.Get(key));

    /// <summary>Reads the first rows of a range, with their keys shortened by a prefix.</summary>
    /// <returns>Whether these are all.</returns>
    public bool ReadPage(byte[] from, byte[] to, int prefixBytes, int rowsMax, List<DerivedRow> rows) => Guarded(() =>
    {
        using IStoreScan scan = store.Scan(from, to);
        for (long bytes = 0; bytes < PageBytes && rows.Count < rowsMax; bytes += rows[^1].Bytes)
        {
            if (!scan.MoveNext())
            {
                return true;
            }

            rows.Add(new DerivedRow(scan.Key[prefixBytes..].ToArray(), scan.Value.ToArray()));
        }

        return false;
    });

    /// <summary>Runs a function as a read-only command in the database that stands for a space.</summary>
    public async ValueTask<T> ReadKeyAsync<T>(int space, byte[] name, KeyFunction<T> read, CancellationToken cancellation)
    {
        T result = default!;
        bool isSwapped = false;
        CommandHandler handler = (in call) =>
        {
            isSwapped = data.Databases.SpaceOf(call.Database) != space;
            result = isSwapped ? result : read(call.Open(call.Args[1]));
            return Reply.None;
        };
        do
        {
            await RunAsync(handler, name, DatabaseOf(space), cancellation).ConfigureAwait(false);
        }
        while (isSwapped);

        return result;
    }

    /// <summary>Waits for the reads under way, and refuses later ones.</summary>
    public void Close()
    {
        _isClosed = true;
        Interlocked.MemoryBarrier();
        SpinWait.SpinUntil(() => Volatile.Read(ref _running) == 0);
    }

    private async ValueTask RunAsync(CommandHandler handler, byte[] name, int database, CancellationToken cancellation)
    {
        KeyCall call = _spareCalls.TryDequeue(out KeyCall? spare) ? spare : new KeyCall();
        (call.Handler, call.Session.Database) = (handler, database);
        (CallTicket ticket, RespWriter reply, bool hasWaited) = (call.Ticket, call.Reply, false);
        ArgumentRange[] ranges = [default, new ArgumentRange(0, name.Length)];
        while (Guarded(() => runner.Execute(call.Command, new CommandArgs(name, ranges), call.Session, reply, ticket)) == ExecuteOutcome.Parked)
        {
            hasWaited = true;
            try
            {
                await ticket.WhenReady().AsTask().WaitAsync(cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                ticket.Abandon();
                throw;
            }

            // The call may have been resumed on a reader thread, which must not run the module.
            await Task.CompletedTask.ConfigureAwait(runsInline ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
        }

        if (reply.Length > 0)
        {
            throw new QueryException(RespValue.Parse(reply.Written.ToArray()).Text!);
        }

        if (!hasWaited)
        {
            call.Handler = null;
            _spareCalls.Enqueue(call);
        }
    }

    private T Guarded<T>(Func<T> read)
    {
        Interlocked.Increment(ref _running);
        try
        {
            return _isClosed ? throw QueryErrors.NotOpen : read();
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    /// <summary>What one read of a key needs. Making it anew costs as much as reading a small key.</summary>
    private sealed class KeyCall
    {
        public KeyCall() => Command = new CommandSpec("READKEY", 2, CommandFlags.ReadOnly | CommandFlags.NoTouch, KeySpec.One, (in call) => Handler!(call));

        public CommandSpec Command { get; }

        public CommandHandler? Handler { get; set; }

        public NodeSession Session { get; } = new();

        public CallTicket Ticket { get; } = new();

        public RespWriter Reply { get; } = new(capacity: 16);
    }
}
