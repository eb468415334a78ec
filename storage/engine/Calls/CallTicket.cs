using System.Threading.Tasks.Sources;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>How an execution ended.</summary>
public enum ExecuteOutcome
{
    /// <summary>The reply is in the writer.</summary>
    Done,

    /// <summary>The beginning of the reply is in the writer; <see cref="CallTicket.WritePartAsync"/> gives the rest.
    /// </summary>
    Streamed,

    /// <summary>Nothing happened yet: await <see cref="CallTicket.WhenReady"/> and execute the same command again.
    /// </summary>
    Parked,

    /// <summary>Nothing happened, and nothing will: <see cref="CallTicket.Revoke"/> came first.</summary>
    Revoked,

    /// <summary>Nothing happened: the call should run at an owner of <see cref="CallTicket.ForwardPartition"/>.</summary>
    Forward,
}

/// <summary>
/// The part of a session the keyspace keeps between two runs of one call. One per session, reused: a session runs one
/// call at a time.
/// </summary>
public sealed class CallTicket : IValueTaskSource, IKeyWaiter
{
    private const int Idle = 0;
    private const int Armed = 1;
    private const int Signalled = 2;
    private const int KeyIndexesKept = 1024;

    private readonly List<WaitQueue> _waits = [];
    private readonly List<WaitQueue> _turns = [];
    private ManualResetValueTaskSourceCore<bool> _source = new() { RunContinuationsAsynchronously = true };
    private WaitClock? _clock;
    private ITimer? _reminder;
    private int _state;
    private CallCounts? _blockedIn;
    private KeyType? _awaitedType;
    private bool _awaitsOtherType;
    private WaitCondition? _condition;
    private int _runsAgain;
    private bool _hasMetObstacle;
    private volatile bool _isRevoked;
    private (ColdReader Reader, ReplyStream Stream)? _stream;

    /// <summary>Position of the session's newest write in the journal, 0 for none.</summary>
    public long JournalPosition { get; set; }

    /// <summary>Whether a call has asked for <see cref="KeyspaceCall.SyncBeforeReply"/>. The session resets it once that is done.</summary>
    public bool RequiresSync { get; set; }

    /// <summary>Whether its calls are those of a master that the node follows. The master has decided about them: they
    /// write where clients may only read, nothing has expired for them, and nothing is evicted for them.</summary>
    public bool IsOfMaster { get; init; }

    /// <summary>The partition of that write; null when there is none, or it concerned all.</summary>
    public ushort? LastPartition { get; set; }

    /// <summary>How long the command has waited for keys elsewhere: so much less it waits here.</summary>
    public long WaitedMilliseconds { get; set; }

    /// <summary>Whether the parked call waits for keys (a blocked client) rather than for the disk.</summary>
    public bool IsBlocked => _blockedIn is not null;

    /// <summary>Whether the client is another node's, which has sent the call here.</summary>
    public bool IsRouted { get; init; }

    /// <summary>Whether the call could run at another node. If not, it fetches even large remote collections.</summary>
    public bool CanForward { get; set; }

    /// <summary>After <see cref="ExecuteOutcome.Forward"/>, the partition of the large remote collection.</summary>
    public ushort ForwardPartition { get; internal set; }

    /// <summary>The session's writes at other nodes, which cached keys must include; null for none.</summary>
    internal CausalToken? Token { get; set; }

    /// <summary>Whether the blocked call has stream entries that it cannot return until their writers have been asked.</summary>
    internal bool WantsBarrier { get; set; }

    /// <summary>What the call has wanted of other nodes; null for nothing.</summary>
    internal PeerWaits? Peers { get; set; }

    /// <summary>What owners tell of the keys of this call and the next ones; null for nothing.</summary>
    internal SessionGlances? Glances { get; set; }

    /// <summary>Whether owners have told of the keys of the commands to come, which so need not be looked for here.</summary>
    public bool HasGlances => Glances is not null;

    /// <summary>Whether the call was parked for a glance, to which <see cref="Keyspace.TryGlanceAhead"/> may add until
    /// <see cref="WhenReady"/> is called.</summary>
    public bool IsAboutToGlance => Glances is { IsAsked: false };

    /// <summary>Whether the parked call builds a large result. It must not be refused any more: <see cref="Abandon"/> does not
    /// stop it.</summary>
    public bool IsBuilding => Build is not null;

    /// <summary>Whether the call builds a large result, scans the store, fetches remote keys or has had to wait for background work. Any thread
    /// may ask.</summary>
    public bool IsLongRunning => IsBuilding || Supplies.ReadsDirectly || HasMissedCopies || _hasMetObstacle;

    /// <summary>Whether the parked write is held back because the store or the replicas lag.</summary>
    public bool IsThrottled => AwaitsCheckpoint || (HasWaitedForPeers && !IsLongRunning);

    /// <summary>Whether the parked call is certain to be completed. If it is not after <see cref="Revoke"/>, it has no effect.</summary>
    public bool IsCommitted => Build is { IsCommitted: true };

    /// <summary>Whether the call removes elements one by one, because it cannot wait for the sweep of its own range tombstone.</summary>
    internal bool AvoidsRangeTombstones { get; set; }

    /// <summary>The last one that the call has waited for, if any.</summary>
    internal RunDivision? Division { get; set; }

    /// <summary>Called after a wait has ended, for a caller that polls with <see cref="TryEndWait"/>.</summary>
    internal Action? Resumed { get; init; }

    /// <summary>Whether the command's result is large, so that it runs in the background.</summary>
    internal bool WantsBuild { get; set; }

    internal IRunningBuild? Build { get; set; }

    /// <summary>The keys that it holds, if this is the ticket of a build's steps.</summary>
    internal Reservation? Reservation { get; init; }

    /// <summary>Whether the caller blocks its thread while the call is parked. It then runs <see cref="PendingLoad"/> in place of a reader thread.</summary>
    internal bool LoadsItself { get; set; }

    /// <summary>Reads what the parked call has missed, and resumes it. No lock may be held.</summary>
    internal Action? PendingLoad { get; set; }

    /// <summary>Whether the session may run nothing any more.</summary>
    internal bool IsRevoked => _isRevoked;

    internal CallRetry Retry { get; private set; }

    /// <summary>When the command began to wait, as a number that grows from one to the next.</summary>
    internal long Arrival { get; private set; }

    /// <summary>The long read for which the call is blocked, if any.</summary>
    internal RunningRead? Read { get; set; }

    /// <summary>What the waiting call wants to find when it runs again.</summary>
    internal object? WaitState { get; private set; }

    /// <summary>A write waited for memory and a checkpoint has passed since: it may go on.</summary>
    internal bool HasWaitedForMemory { get; set; }

    /// <summary>Whether the write was parked until a checkpoint frees memory, and has not run since.</summary>
    internal bool AwaitsCheckpoint { get; set; }

    /// <summary>Whether the call runs again after an allocation was refused.</summary>
    internal bool HasRunOutOfMemory { get; set; }

    /// <summary>A write waited for peers that were behind: it is its turn.</summary>
    internal bool HasWaitedForPeers { get; set; }

    /// <summary>Whether the data may grow, once a write has waited for the evictor to say so.</summary>
    internal bool? HasRoom { get; private set; }

    /// <summary>Whether the call is to run again on a thread of the pool: it takes long, and elsewhere would keep other
    /// clients waiting.</summary>
    public bool TakesLong { get; internal set; }

    /// <summary>Whether the call starts on the protocol thread. It is parked with <see cref="TakesLong"/> if a shard stays locked, a
    /// collection is paged or the journal needs its disk. The caller then moves to another thread and clears this.</summary>
    public bool MustNotBlock { get; set; }

    /// <summary>The number of the thread that usually runs its calls, from 1; 0 if there is none. It only affects speed.</summary>
    public int SocketThread { get; set; }

    /// <summary>Shards that the call is to enter besides those of the keys it names: it ran before, and needed them.
    /// </summary>
    internal ulong Shards { get; set; }

    /// <summary>See <see cref="RepeatedRandom"/>; null until the call draws.</summary>
    internal ulong? Seed { get; set; }

    /// <summary>What the store was asked for so far.</summary>
    internal CallSupplies Supplies { get; private set; } = new();

    /// <summary>Scratch: which arguments of the running command are keys.</summary>
    internal List<int> KeyIndexes { get; } = [];

    /// <summary>Completes when a parked call should be executed again.</summary>
    public ValueTask WhenReady()
    {
        Glances?.Ask();
        return new ValueTask(this, _source.Version);
    }

    /// <summary>The next commands may know of more than owners did when they were asked ahead.</summary>
    public void ForgetGlances() => Glances = null;

    /// <summary>Lets the next commands share one new reading of the clock. They must all have been received.</summary>
    public void ShareClock() => (SharesClock, SharedMoment) = (true, null);

    /// <summary>Each command reads the clock again.</summary>
    public void EndSharedClock() => (SharesClock, SharedMoment) = (false, null);

    internal bool SharesClock { get; private set; }

    internal Moment? SharedMoment { get; set; }

    /// <summary>Lets the session run nothing any more, from any thread: who enters a key afterwards sees all that it
    /// ever did there.</summary>
    public void Revoke() => _isRevoked = true;

    /// <summary>Whether a reply comes in parts and some are left.</summary>
    public bool IsStreaming => _stream is not null;

    /// <summary>The memory held for the rest of that reply.</summary>
    public long StreamBytes => _stream?.Stream.Bytes ?? 0;

    /// <summary>Called with that size while it is being allocated. It refuses by throwing <see cref="InsufficientMemoryException"/>.
    /// </summary>
    public Action<long>? Reserving { get; set; }

    /// <summary>Writes the next part of a reply that comes in parts.</summary>
    /// <param name="writer">Receives it; what came before has been sent.</param>
    /// <param name="partBytes">The length at which the part ends.</param>
    /// <returns>False when no part is left.</returns>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed; the reply cannot be completed.
    /// </exception>
    public async ValueTask<bool> WritePartAsync(RespWriter writer, int partBytes = Limits.ReplyPartBytes)
    {
        if (_stream is not var (reader, stream))
        {
            return false;
        }

        stream.PartBytes = partBytes;
        if (!await reader.ReadPart(stream, writer).ConfigureAwait(false))
        {
            EndStream();
        }

        return true;
    }

    /// <summary>Gives up the rest of a reply that comes in parts.</summary>
    public void EndStream()
    {
        if (_stream is var (reader, stream))
        {
            _stream = null;
            reader.Streams.Close(stream);
        }
    }

    /// <summary>Gives up a parked call: the client went away or the host answers in its own way. The wait completes.
    /// </summary>
    public void Abandon()
    {
        foreach (WaitQueue queue in _waits)
        {
            lock (queue.Lock)
            {
                queue.Remove(this);
            }
        }

        _waits.Clear();
        ForgetGlances();
        Signal(CallRetry.None);
        Finish();
    }

    /// <summary>Ends the wait of a blocked call as if its time were up (CLIENT UNBLOCK).</summary>
    /// <returns>False when it is not blocked.</returns>
    public bool TimeOutNow() => IsBlocked && Signal(CallRetry.TimedOut);

    /// <summary>Lets a blocked call run again, for what it waits for besides keys has come about; from any thread. One that
    /// is about to block runs again at once. It may be another call by now, which then finds nothing and goes on waiting.
    /// </summary>
    public void RunAgain()
    {
        Interlocked.Exchange(ref _runsAgain, 1);
        if (IsBlocked)
        {
            Signal(CallRetry.KeyChanged);
        }
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);

    void IValueTaskSource.GetResult(short token)
    {
        _source.GetResult(token);
        Volatile.Write(ref _state, Idle);
    }

    long IKeyWaiter.Arrival => Arrival;

    bool IKeyWaiter.AwaitsOtherType => _awaitsOtherType;

    WaitCondition? IKeyWaiter.Condition => _condition;

    bool IKeyWaiter.AwaitsKeyOf(KeyType? type) => AwaitsKeyOf(type);

    bool IKeyWaiter.TryTakeTurn(WaitQueue queue) => TryTakeTurn(queue);

    void IKeyWaiter.Park() => Park();

    void IKeyWaiter.Resume() => Resume();

    /// <summary>Lists the probable keys of the session's next commands, which are read from the store together with those that a call
    /// misses. It is called under the call's locks.</summary>
    public Func<List<byte[]>>? NextKeys { get; set; }

    /// <summary>Whether the call was last parked for keys that the store has.</summary>
    public bool HasMissedKeys { get; internal set; }

    /// <summary>Whether the call was last parked for a read of the store, and for nothing else.</summary>
    public bool AwaitsStore { get; internal set; }

    /// <summary>Whether the call was last parked for keys that other nodes have, and keeps nobody waiting.</summary>
    public bool HasMissedCopies { get; internal set; }

    /// <summary>Parks the call; <see cref="Resume"/> ends it.</summary>
    internal void Park()
    {
        HasMissedKeys = HasMissedCopies = AwaitsStore = false;
        _source.Reset();
        _source.RunContinuationsAsynchronously = true;
        Volatile.Write(ref _state, Armed);
    }

    /// <summary>What the call was parked for is there.</summary>
    internal void Resume() => Signal(Retry);

    /// <summary>The evictor has done what it could.</summary>
    internal void ResumeAfterEviction(bool hasRoom)
    {
        HasRoom = hasRoom;
        Resume();
    }

    /// <summary>As <see cref="Resume"/>, and the call goes on here: handing it to another thread would cost more than
    /// running it. The caller holds no lock.</summary>
    internal void ResumeHere()
    {
        _source.RunContinuationsAsynchronously = false;
        Signal(Retry);
    }

    /// <summary>Whether the call waits for what has happened to one of its keys.</summary>
    /// <param name="type">What the key holds now, or null when it is gone.</param>
    internal bool AwaitsKeyOf(KeyType? type) =>
        _awaitedType is null || _awaitsOtherType || ReferenceEquals(type, _awaitedType);

    /// <summary>Whether the call also ends when a key is gone or has become another type.</summary>
    internal bool AwaitsOtherType => _awaitsOtherType;

    /// <summary>Whether the call has its turn at a key it waited for.</summary>
    internal bool HasTurn
    {
        get
        {
            lock (_turns)
            {
                return _turns.Count > 0;
            }
        }
    }

    /// <summary>Lets the waiting call run again; the queue's lock is held.</summary>
    /// <returns>False when its wait has ended in another way.</returns>
    internal bool TryTakeTurn(WaitQueue queue)
    {
        lock (_turns)
        {
            // Who has its turn at another key has not run yet, and will find this one too.
            if (_turns.Count == 0 && !Signal(CallRetry.KeyChanged))
            {
                return false;
            }

            _turns.Add(queue);
            return true;
        }
    }

    /// <summary>The reply comes in parts.</summary>
    internal void Follow(ColdReader reader, ReplyStream stream) => _stream = (reader, stream);

    /// <summary>Parks the call until one of its keys changes. The first wait of a command starts its clock.</summary>
    /// <param name="counts">Counts it as long as it waits.</param>
    /// <param name="keys">Those who wait for its keys; their locks are held.</param>
    /// <param name="time">The clock.</param>
    /// <param name="wait">What it waits for, and for how long.</param>
    /// <param name="state">What it wants to find when it runs again.</param>
    /// <param name="condition">The condition that it shares with other calls, if any.</param>
    internal void Block(
        CallCounts counts, List<WaitQueue> keys, TimeProvider time, Reply wait, object? state, WaitCondition? condition = null)
    {
        ReleaseResources();
        Park();
        WaitState = state;
        _condition = condition;
        _awaitedType = wait.AwaitedType;
        _awaitsOtherType = wait.AwaitsOtherType;
        if (_blockedIn is null)
        {
            _blockedIn = counts;
            Arrival = counts.NextArrival();
            _clock = wait.Number > 0
                ? new WaitClock(this, time, Math.Max(1, wait.Number - WaitedMilliseconds))
                : null;

            // Only now: who sees a call waiting may rely on its clock.
            counts.AddWaiting(1);
        }

        foreach (WaitQueue queue in keys)
        {
            queue.Add(this);
            _waits.Add(queue);
        }

        EndTurns();
        if (_clock is { IsTimeUp: true })
        {
            // It was while the call ran.
            Signal(CallRetry.TimedOut);
        }

        if (Interlocked.Exchange(ref _runsAgain, 0) == 1)
        {
            Signal(CallRetry.KeyChanged);
        }
    }

    /// <summary>Lets a call that is about to block run again after a while; <see cref="long.MaxValue"/> is never.</summary>
    internal void RunAgainAfter(TimeProvider time, long milliseconds)
    {
        _reminder?.Dispose();
        _reminder = milliseconds == long.MaxValue ? null : time.CreateTimer(
            static ticket => ((CallTicket)ticket!).RunAgain(), this,
            TimeSpan.FromMilliseconds(Math.Min(milliseconds, int.MaxValue)), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Ends a call that was revoked; its shards are entered.</summary>
    internal ExecuteOutcome EndRevoked()
    {
        Withdraw();
        Finish();
        return ExecuteOutcome.Revoked;
    }

    /// <summary>Withdraws from the keys waited for; their shards are entered.</summary>
    internal void Withdraw()
    {
        if (_waits.Count == 0)
        {
            return;
        }

        foreach (WaitQueue queue in _waits)
        {
            queue.Remove(this);
        }

        _waits.Clear();
    }

    /// <summary>Parks the call behind background work, or refuses it if that is stalled.</summary>
    internal ExecuteOutcome WaitFor(ICallObstacle obstacle, RespWriter writer)
    {
        if (obstacle.Refusal is { } refusal)
        {
            writer.Error(refusal);
            Finish();
            return ExecuteOutcome.Done;
        }

        // The work may need the call's distributed lock.
        ReleaseResources();
        _hasMetObstacle = true;
        obstacle.Park(this);
        return ExecuteOutcome.Parked;
    }

    /// <summary>Releases the call's pinned data and its distributed lock.</summary>
    internal void ReleaseResources()
    {
        ReleaseSupplies();
        if (Peers is { } peers)
        {
            Peers = null;
            peers.Unlock();
        }
    }

    /// <summary>Releases only the pinned data.</summary>
    internal void ReleaseSupplies()
    {
        if (Supplies.IsInUse)
        {
            Supplies.Release();
            Supplies = new CallSupplies();
        }
    }

    /// <summary>Polls instead of awaiting <see cref="WhenReady"/>.</summary>
    internal bool TryEndWait() => Interlocked.CompareExchange(ref _state, Idle, Signalled) == Signalled;

    /// <summary>The command has its answer.</summary>
    internal void Finish()
    {
        ReleaseResources();
        if (WantsBuild)
        {
            Build?.Detach();
            (Build, WantsBuild) = (null, false);
        }

        if (Glances?.EndCall() == false)
        {
            ForgetGlances();
        }

        if (KeyIndexes.Capacity > KeyIndexesKept)
        {
            KeyIndexes.Clear();
            KeyIndexes.Capacity = 0;
        }

        Retry = CallRetry.None;
        WaitState = null;
        WaitedMilliseconds = 0;
        HasWaitedForMemory = AwaitsCheckpoint = HasRunOutOfMemory = false;
        AvoidsRangeTombstones = _hasMetObstacle = false;
        HasWaitedForPeers = false;
        WantsBarrier = false;
        HasRoom = null;
        TakesLong = false;
        Shards = 0;
        Division = null;
        Seed = null;
        if (_blockedIn is not null)
        {
            _clock?.Dispose();
            _clock = null;
            _reminder?.Dispose();
            _reminder = null;
            Read?.Dispose();
            Read = null;
            _blockedIn.AddWaiting(-1);
            _blockedIn = null;
            EndTurns();
        }
    }

    /// <summary>Those who came later have their turn.</summary>
    private void EndTurns()
    {
        WaitQueue[] ended;
        lock (_turns)
        {
            ended = [.. _turns];
            _turns.Clear();
        }

        foreach (WaitQueue queue in ended)
        {
            queue.EndTurn(this);
        }
    }

    private bool Signal(CallRetry retry)
    {
        if (Interlocked.CompareExchange(ref _state, Signalled, Armed) != Armed)
        {
            return false;
        }

        Retry = retry;
        _source.SetResult(true);
        Resumed?.Invoke();
        return true;
    }
}
