using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Access;
using Marekvs.Host.Commands;
using Marekvs.Host.Diagnostics;
using Marekvs.Host.Tls;
using Marekvs.Storage.Engine;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Marekvs.Host.Connections;

/// <summary>
/// What the node knows of one connection. Its own loop writes it; other threads read figures from it, and reach it
/// through <see cref="Push"/>, <see cref="Wake"/>, <see cref="Kill"/> and <see cref="TryUnblockWithError"/> only.
/// </summary>
internal sealed class Session : IRoutedSession, IClientSession, IThreadPoolWorkItem
{
    /// <summary>The reply buffer of a new connection.</summary>
    public const int WriterBytesMin = 4096;

    private const int SetByOthers = (int)(SessionFlags.Restricted | SessionFlags.Killed);

    private readonly ConnectionContext _connection;
    private volatile int _flags;
    private ulong _redactedArguments;
    private Task? _lastAnnouncement;
    private int _wait;
    private int _wakeQueued;
    private volatile TaskCompletionSource? _replica;
    private volatile TaskCompletionSource? _woken;
    private volatile bool _isKilled;
    private volatile bool _isAborted;
    private bool _isEvicted;
    private volatile bool _isClosing;
    private volatile bool _isLeaving;

    /// <summary>Creates the session of a connection.</summary>
    /// <param name="id">Its number.</param>
    /// <param name="connection">The connection.</param>
    /// <param name="clients">The registry it belongs to.</param>
    public Session(long id, ConnectionContext connection, ClientRegistry clients)
    {
        Id = id;
        _connection = connection;
        Transaction = new SessionTransaction(this);
        Guard = new CallGuard(Ticket);
        Routing = new ClientRouting(this);
        Clients = clients;
        Buffers = new BufferAccount(clients.Memory.Budget);
        Writer.Reserving = Ticket.Reserving = ReserveReply;
        Output = new ClientOutput(this, connection.Transport.Output);
        Tally = new CommandTally(clients.CallTimes);
        CreatedAt = clients.Time.GetTimestamp();
        LastInteraction = CreatedAt;
        RemoteAddress = AddressOf(connection.RemoteEndPoint as IPEndPoint ?? connection.LocalEndPoint);
        LocalAddress = AddressOf(connection.LocalEndPoint);
        IsLocalSocket = connection.LocalEndPoint is not (null or IPEndPoint);
        IsOnThisMachine = connection.RemoteEndPoint is not IPEndPoint remote || IsLoopback(remote.Address);
        User = clients.Users.Default;
    }

    /// <inheritdoc/>
    public long Id { get; }

    /// <inheritdoc/>
    public bool InTransaction => Transaction.IsRunning;

    /// <inheritdoc/>
    public int Database { get; set; }

    /// <inheritdoc/>
    public bool NoTouch { get; set; }

    /// <inheritdoc/>
    public bool MayReadEveryKey => User.Rules.ReadsEveryKey;

    /// <inheritdoc/>
    public IReadOnlyList<byte[]>? AllowedKeys(int database, bool forWriting) => User.Rules.AllowedKeys(database, forWriting ? KeyRights.Write : KeyRights.Read);

    /// <inheritdoc/>
    public Subscriptions Subscriptions { get; } = new();

    /// <inheritdoc/>
    public ImmutableDictionary<Type, object> State { get; set; } = ImmutableDictionary<Type, object>.Empty;

    /// <inheritdoc/>
    public int ProtocolVersion => Writer.ProtocolVersion;

    /// <summary>What it has to do with client-side caching.</summary>
    public SessionTracking Tracking { get; } = new();

    /// <inheritdoc/>
    public bool TracksReads => Tracking.TracksReads;

    /// <summary>The registry it belongs to.</summary>
    public ClientRegistry Clients { get; }

    /// <summary>The client's address.</summary>
    public string RemoteAddress { get; }

    /// <summary>The address it connected to.</summary>
    public string LocalAddress { get; }

    /// <summary>Whether it came through a socket of the file system.</summary>
    public bool IsLocalSocket { get; }

    /// <summary>Whether it speaks TLS.</summary>
    public bool IsEncrypted => _connection is TlsConnection;

    /// <inheritdoc/>
    public bool IsStandalone { get; set; }

    /// <summary>Whether the client runs on this machine.</summary>
    public bool IsOnThisMachine { get; }

    /// <summary>The descriptor of the socket, -1 without one.</summary>
    public long Descriptor => _connection.Features.Get<IConnectionSocketFeature>()?.Socket.Handle ?? -1;

    /// <summary>Whether replies, and no pushes, wait although the socket has room for them. It takes a system call.</summary>
    public bool HasReadSinceLastSend
    {
        get
        {
            try
            {
                return Output.WaitingBytes > 0 && Pushes.Bytes + Output.WaitingPushBytes == 0 &&
                    _connection.Features.Get<IConnectionSocketFeature>()?.Socket.Poll(0, SelectMode.SelectWrite) == true;
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return false;
            }
        }
    }

    /// <summary>When it connected, as a timestamp of the clock.</summary>
    public long CreatedAt { get; }

    /// <summary>When it last sent a command, as a timestamp of the clock.</summary>
    public long LastInteraction { get; set; }

    /// <summary>The name it gave itself, or empty.</summary>
    public string Name { get; set; } = "";

    /// <summary>The name of its client library, or empty.</summary>
    public string LibraryName { get; set; } = "";

    /// <summary>The version of its client library, or empty.</summary>
    public string LibraryVersion { get; set; } = "";

    /// <summary>What it says that it can do (CLIENT CAPA), a letter for each.</summary>
    public string Capabilities { get; set; } = "";

    /// <summary>The user it acts as.</summary>
    public AclUser User { get; private set; }

    /// <summary>What makes its commands leave the fast path. Its own loop sets it, but for what others may.</summary>
    public SessionFlags Flags
    {
        get => (SessionFlags)_flags;
        set
        {
            int seen;
            int wanted;
            do
            {
                seen = _flags;
                wanted = ((int)value & ~SetByOthers) | (seen & SetByOthers);
            }
            while (Interlocked.CompareExchange(ref _flags, wanted, seen) != seen);
        }
    }

    /// <summary>Whether it asked not to be closed for memory (CLIENT NO-EVICT).</summary>
    public bool NoEvict { get; set; }

    /// <summary>Whether it loads existing data, whose key names may exceed the limit (CLIENT CAPA import).</summary>
    public bool IsImporting { get; set; }

    /// <summary>Whether it is fed every command (MONITOR).</summary>
    public bool IsMonitor { get; set; }

    /// <summary>Whether it is fed the data (PSYNC).</summary>
    public bool IsReplica => _replica is not null;

    /// <summary>The command that runs or ran last, or null.</summary>
    public CommandEntry? LastCommand { get; set; }

    /// <summary>What monitors and logs are told of it while a command runs.</summary>
    public Caller Caller => new(RemoteAddress, Name, _redactedArguments);

    /// <summary>The call whose reply is being sent in parts, or null.</summary>
    public StreamedCall? Streamed { get; set; }

    /// <summary>What it has sent and been sent.</summary>
    public ClientTraffic Traffic { get; } = new();

    /// <summary>Replies not yet sent.</summary>
    public RespWriter Writer { get; } = new(WriterBytesMin);

    /// <summary>What the keyspace keeps of the running call.</summary>
    public CallTicket Ticket { get; } = new();

    /// <summary>What runs for it at other nodes.</summary>
    public ClientRouting Routing { get; }

    /// <inheritdoc/>
    public CallGuard Guard { get; }

    /// <summary>What ran the commands of its last script, while that is free for the next.</summary>
    public NestedCalls? IdleCalls { get; set; }

    /// <summary>What it has queued and watches.</summary>
    public SessionTransaction Transaction { get; }

    /// <summary>What other threads have to say to the client.</summary>
    public PushQueue Pushes { get; } = new();

    /// <summary>Counts its commands.</summary>
    public CommandTally Tally { get; }

    /// <summary>Bytes received that have not been run.</summary>
    public int QueryBytes { get; set; }

    /// <summary>The memory of its input and output.</summary>
    public BufferAccount Buffers { get; }

    /// <summary>Whether <see cref="LastCommand"/> is being executed. The dispatcher sets it.</summary>
    public bool IsExecuting { get; set; }

    /// <summary>Whether that execution was aborted to wait for memory for its reply.</summary>
    public bool IsDeferred { get; set; }

    /// <summary>Sends replies and pushes; only its own loop does.</summary>
    public ClientOutput Output { get; }

    /// <summary>Whether it is kept from sending commands because it does not read its replies.</summary>
    public bool IsHeldBack { get; set; }

    /// <summary>Output waiting for the client to take it.</summary>
    public long OutputBytes => Output.WaitingBytes + Pushes.Bytes;

    /// <summary>Memory it takes: input, its transaction, subscriptions, tracked prefixes and output.</summary>
    public long MemoryBytes => QueryBytes + Transaction.MemoryBytes + Subscriptions.Bytes + Writer.Length + OutputBytes +
        (Tracking.Mode?.Prefixes.Sum(static prefix => (long)prefix.Length) ?? 0);

    /// <summary>Since when the soft output limit has been exceeded, as a timestamp; 0 when it is not.</summary>
    public long OverSoftLimitSince { get; set; }

    /// <summary>Completes when other nodes know of its subscriptions. No output is sent before.</summary>
    public Task Announced { get; private set; } = Task.CompletedTask;

    /// <summary>The reply that comes later, if there is one.</summary>
    public Task<byte[]>? LateReply { get; private set; }

    /// <summary>Whether it is being closed without regard to its replies.</summary>
    public bool IsKilled => _isKilled;

    /// <summary>Whether it is being closed for lack of memory.</summary>
    public bool IsEvicted => Volatile.Read(ref _isEvicted);

    /// <summary>Whether others need not know of it any more.</summary>
    public bool IsGone => _isKilled || _isLeaving;

    /// <summary>Whether it is to close once its commands are answered.</summary>
    public bool IsClosing => _isClosing;

    /// <summary>What it waits for.</summary>
    public SessionWait Wait => (SessionWait)Volatile.Read(ref _wait);

    /// <summary>Whether it listens to anything.</summary>
    public bool IsSubscribed => (Flags & SessionFlags.Subscribed) != 0;

    /// <summary>Whether it may wait no longer for its password.</summary>
    public bool IsAuthenticated => (Flags & SessionFlags.Unauthenticated) == 0;

    /// <summary>Keeps arguments of the command that runs from monitors and logs until it has ended, with the whole transaction
    /// that it is in.</summary>
    /// <param name="arguments">Their bits, see <see cref="Caller.BitOf"/>.</param>
    public void Redact(ulong arguments)
    {
        _redactedArguments |= arguments;
        Flags |= SessionFlags.Redacts;
    }

    /// <summary>Forgets which arguments were secret.</summary>
    public void EndRedaction()
    {
        _redactedArguments = 0;
        Flags &= ~SessionFlags.Redacts;
    }

    /// <summary>Lets it act as a user from now on; only <see cref="UserDirectory"/> does.</summary>
    /// <param name="user">The user.</param>
    public void ActAs(AclUser user)
    {
        User = user;
        RefreshAccess();
    }

    /// <summary>Takes note of its user's rules, from any thread; only <see cref="UserDirectory"/> does.</summary>
    public void RefreshAccess()
    {
        if (User.Rules.IsUnrestricted)
        {
            Interlocked.And(ref _flags, ~(int)SessionFlags.Restricted);
        }
        else
        {
            Interlocked.Or(ref _flags, (int)SessionFlags.Restricted);
            if (Routing.Pending is not null)
            {
                // A command that is blocked at another node may have lost its permissions.
                Wake();
            }
        }
    }

    /// <summary>From now on it gets pushes alone; only its own commands see to that.</summary>
    /// <returns>Completes with <see cref="EndReplica"/>.</returns>
    public Task BecomeReplica()
    {
        Flags |= SessionFlags.ReplyOff;
        return (_replica = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    /// <summary>It takes no more pushes.</summary>
    public void EndReplica() => _replica?.TrySetResult();

    /// <summary>Marks it as authenticated.</summary>
    public void Authenticate() => Flags &= ~SessionFlags.Unauthenticated;

    /// <summary>Closes the connection when the replies so far are sent; only its own commands do.</summary>
    public void CloseAfterReply() => Flags |= SessionFlags.CloseAfterReply;

    /// <summary>Takes the reply of the command that runs from a task, while neither its thread nor any other client
    /// waits; later commands of this connection do.</summary>
    /// <param name="reply">Gives the whole reply and does not fail.</param>
    public void ReplyLater(Task<byte[]> reply)
    {
        LateReply = reply;
        Flags |= SessionFlags.LateReply;
    }

    IAccessRules? IRoutedSession.AccessRules => (Flags & SessionFlags.Restricted) == 0 ? null : User;

    /// <inheritdoc/>
    public void HoldReply(Task done) => ReplyLater(HoldAsync(LateReply, done));

    /// <summary>The key of the command that is being dispatched, if it was hashed ahead.</summary>
    public HashedKey HashedKey { get; set; }

    /// <summary>Takes the reply that comes later, if there is one.</summary>
    public Task<byte[]>? TakeLateReply()
    {
        Task<byte[]>? reply = LateReply;
        LateReply = null;
        return reply;
    }

    /// <summary>It has nothing to do but to send its last replies. When the client has them, nobody may take it for a
    /// connection any more.</summary>
    public void Leave()
    {
        _isLeaving = true;
        Clients.Retire(this);
    }

    /// <summary>Closes the connection when it has nothing under way.</summary>
    public void CloseWhenIdle()
    {
        _isClosing = true;
        Buffers.CancelWait();
        Wake();
    }

    /// <summary>Closes the connection now, from any thread. None of its commands runs afterwards.</summary>
    public void Kill()
    {
        _isAborted = true;
        Stop();
        Output.Discard();
    }

    /// <summary>As <see cref="Kill"/>, but if no output is under way, its loop still sends an error.</summary>
    /// <returns>False when it is being closed already.</returns>
    public bool TryEvict()
    {
        if (_isKilled || Interlocked.Exchange(ref _isEvicted, true))
        {
            return false;
        }

        if (Output.IsIdle)
        {
            Stop();
        }
        else
        {
            Kill();
        }

        return true;
    }

    private void Stop()
    {
        _isKilled = true;
        Interlocked.Or(ref _flags, (int)SessionFlags.Killed);
        Ticket.Revoke();
        Pushes.Close();
        Buffers.CancelWait();
        Wake();
    }

    /// <summary>Aborts a command whose reply does not fit into the budget. A plain read is run again later; any other gets an error.
    /// A reply from elsewhere, whose command has had its effect, counts only once it is sent.</summary>
    private void ReserveReply(long bytes)
    {
        if (!IsExecuting)
        {
            return;
        }

        const CommandFlags Decisive = CommandFlags.ReadOnly | CommandFlags.Blocking | CommandFlags.RunsCommands;
        bool canWait = (LastCommand!.Spec.Flags & Decisive) == CommandFlags.ReadOnly && !InTransaction && !Routing.IsInBatch;
        if (!Clients.Memory.Budget.TryReserve(Buffers, bytes, canWait))
        {
            IsDeferred = canWait;
            throw new InsufficientMemoryException("The buffers of other clients leave no room for the reply.");
        }
    }

    /// <inheritdoc/>
    public bool Push(ReadOnlySpan<byte> bytes)
    {
        if (_isKilled)
        {
            return false;
        }

        try
        {
            long before = Pushes.Bytes;
            if (!Pushes.TryAdd(bytes, Clients.PushBytesMax(this) - Output.WaitingBytes))
            {
                Clients.CloseForOutput(this, OutputBytes + bytes.Length);
                return false;
            }

            Wake();
            Clients.Memory.NoteGrowth(before, before + bytes.Length);
            return true;
        }
        catch (OutOfMemoryException)
        {
            // A receiver must not miss a push unawares, and the sender and other receivers must not fail with it.
            Clients.Memory.Evict(this);
            return false;
        }
    }

    /// <summary>Puts what was pushed behind the replies so far.</summary>
    public void TakePushes()
    {
        if (Pushes.Bytes > 0)
        {
            MovePushesToWriter();
        }
    }

    private void MovePushesToWriter()
    {
        int mark = Writer.Length;
        try
        {
            Pushes.Drain(Writer, static (bytes, writer) => writer.Raw(bytes));
        }
        catch (OutOfMemoryException)
        {
            Writer.RollBackTo(mark);
            Clients.Memory.Evict(this);
        }
    }

    /// <inheritdoc/>
    public void Track(CommandSpec command, CommandArgs args) => Clients.Tracking.Remember(this, command, args);

    /// <inheritdoc/>
    public void OnSubscriptionsChanged()
    {
        Flags = Subscriptions.IsEmpty ? Flags & ~SessionFlags.Subscribed : Flags | SessionFlags.Subscribed;
        if (!InTransaction)
        {
            // Within a transaction the reply is an array, in the middle of which nothing else may come.
            TakePushes();
        }
    }

    /// <inheritdoc/>
    public void HoldOutput(Task announced)
    {
        if (!announced.IsCompleted && announced != _lastAnnouncement)
        {
            _lastAnnouncement = announced;
            Announced = Announced.IsCompleted ? announced : Task.WhenAll(Announced, announced);
        }
    }

    /// <summary>Makes the loop look up, from any thread. The loop never runs on the caller's stack.</summary>
    public void Wake()
    {
        if (Interlocked.Exchange(ref _wakeQueued, 1) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>Completes at the next <see cref="Wake"/>, for a loop that is not reading.</summary>
    public Task WhenWoken() => (_woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Begins a wait.</summary>
    /// <param name="wait">For what.</param>
    public void BeginWait(SessionWait wait) => Interlocked.Exchange(ref _wait, (int)wait);

    /// <summary>Ends a wait.</summary>
    /// <returns>What it was; <see cref="SessionWait.Unblocked"/> when CLIENT UNBLOCK ERROR came.</returns>
    public SessionWait EndWait() => (SessionWait)Interlocked.Exchange(ref _wait, (int)SessionWait.None);

    /// <summary>Ends a wait for keys with an error, from any thread.</summary>
    /// <returns>False when there is no such wait.</returns>
    public bool TryUnblockWithError()
    {
        if (Routing.Pending is { } call)
        {
            call.Stop(CallStop.Unblock);
            return true;
        }

        const int Keys = (int)SessionWait.Keys;
        if (Interlocked.CompareExchange(ref _wait, (int)SessionWait.Unblocked, Keys) != Keys)
        {
            return false;
        }

        Wake();
        return true;
    }

    /// <summary>Ends a wait for keys as if its time were up, from any thread.</summary>
    /// <returns>False when there is no such wait.</returns>
    public bool TryTimeOut()
    {
        if (Routing.Pending is { } call)
        {
            call.Stop(CallStop.TimeOut);
            return true;
        }

        return Ticket.TimeOutNow();
    }

    void IThreadPoolWorkItem.Execute()
    {
        Volatile.Write(ref _wakeQueued, 0);
        if (_isAborted)
        {
            _connection.Abort();
        }

        _connection.Transport.Input.CancelPendingRead();
        _woken?.TrySetResult();
    }

    /// <summary>Whether an address is this machine's own.</summary>
    /// <param name="address">The address.</param>
    public static bool IsLoopback(IPAddress address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);
    }

    /// <summary>What is to come of an earlier reply, once something else has ended as well.</summary>
    private static async Task<byte[]> HoldAsync(Task<byte[]>? reply, Task done)
    {
        await done;
        return reply is null ? [] : await reply;
    }

    private static string AddressOf(EndPoint? endPoint) => endPoint switch
    {
        null => "?:0",
        IPEndPoint { Address.IsIPv4MappedToIPv6: true } ip => $"{ip.Address.MapToIPv4()}:{ip.Port}",
        IPEndPoint ip => ip.ToString(),
        _ => $"{endPoint}:0",
    };
}

/// <summary>What a session waits for.</summary>
internal enum SessionWait
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>A key (BLPOP and its like).</summary>
    Keys,

    /// <summary>The end of CLIENT PAUSE.</summary>
    Pause,

    /// <summary>Memory for its reply.</summary>
    Memory,

    /// <summary>It waited for keys, and CLIENT UNBLOCK asked for an error.</summary>
    Unblocked,
}
