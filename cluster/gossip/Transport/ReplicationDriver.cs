using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Publishing;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Routing;
using Marekvs.Cluster.Gossip.Transport.Mesh;
using Marekvs.Cluster.Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>
/// Gives the conversations with peers what they do without: connections, a thread, a clock. Whatever happens is put into
/// one queue, which one thread empties; between events the protocols look at the journal and the time.
/// </summary>
internal sealed class ReplicationDriver : IMeshSink, IAsyncDisposable
{
    private const long InboxBytesMax = 256 * 1024 * 1024;
    private const int EventsPerTurn = 64;
    private const int EventsMilliseconds = 10;
    private const int RepairMilliseconds = 2;
    private const int BusyMilliseconds = 5;
    private const int WatchfulMilliseconds = 10;
    private const int IdleMilliseconds = 100;
    private const int QuietMilliseconds = 500;
    private const long IdleAfter = 20;
    private const long QuietAfter = 2000;
    private const long FiguresEvery = 500;
    private const long ProgressEvery = 5000;
    private const long SaveAbsentEvery = 2000;

    private readonly ClusterContext _context;
    private readonly GossipSettings _settings;
    private readonly ClusterIdentity _identity;
    private readonly PartitionKeeper _keeper;
    private readonly Replicator _replicator;
    private readonly RegionProgress _regionProgress;
    private readonly ReadThrough _reads;
    private readonly Publication _publication;
    private readonly RoutedTraffic _routed;
    private readonly JournalAcknowledgements _acknowledgements;
    private readonly ClockWatch _clocks;
    private readonly Conversations _conversations;
    private readonly MeshTransport _mesh;
    private readonly ConcurrentQueue<MeshEvent> _inbox = [];
    private readonly ConcurrentQueue<Action> _requests = [];
    private readonly RepairInbox _repairs = new();
    private readonly AutoResetEvent _arrival = new(initialState: false);
    private readonly CancellationTokenSource _end = new();
    private readonly OutgoingBatches _batches = new();
    private readonly CatchUp _catchUp;
    private readonly RegionCatchUp _regionCatchUp;
    private readonly Complaints _complaints;
    private readonly AbsenceFile _absences;
    private readonly ComparisonThread _comparisons;
    private readonly ApplyThreads _applyThreads;
    private readonly PeerBudget _budget;
    private readonly UndeliveredMessages _undelivered;
    private readonly OrderedInbox _ordered;
    private readonly PostponedEvents<MeshEvent> _postponed;
    private readonly long _startedTicks;
    private readonly Thread _thread;
    private IReadOnlyList<ClusterFigure> _figures = [];
    private CopyCount? _copies;
    private ClusterView? _view;
    private volatile Members? _members;
    private volatile bool _hasSeenAllPartitions;
    private bool _isDispensable;
    private volatile bool _isHandedOver;
    private long _figuresAt;
    private int _owned;
    private int _membersInStep;
    private long _progressAt = ProgressEvery;
    private long _busyAt;
    private long _seenEnd;
    private long _lockRefusals;
    private long _connections;
    private long _saveAbsentAt;
    private Task _savingAbsent = Task.CompletedTask;
    private bool _hadAbsent = true;
    private Drain? _drain;
    private int _isWoken;

    /// <exception cref="ClusterException">The address cannot be bound.</exception>
    public ReplicationDriver(ClusterContext context, GossipSettings settings, ClusterIdentity identity, ClusterSecret secret)
    {
        (_context, _settings, _identity) = (context, settings, identity);
        IncarnationGuard.Start(context.Replica, context.Random);
        var outbox = new Queue<Outgoing>();
        _budget = new PeerBudget(context.HeapBytes);
        _undelivered = new UndeliveredMessages(_budget);
        _keeper = new PartitionKeeper(
            context.Replica,
            new OwnershipOptions
            {
                Keeps = settings.Keeps,
                AwaitsOwners = settings.AwaitsOwners,
                DropMilliseconds = (long)settings.DropAfter.TotalMilliseconds,
                StandInMilliseconds = (long)settings.DropAfter.TotalMilliseconds / 2,
            },
            outbox)
        {
            WentOver = () => context.Logger.LogInformation(
                "Switching to sharding: the cluster has more nodes than replicas ({Replicas}). From now on this node " +
                "and its backups hold only the partitions it owns", settings.Replicas),
        };
        _complaints = new Complaints(context.Time, context.Logger);
        _comparisons = new ComparisonThread(_complaints, Wake);
        _applyThreads = new ApplyThreads(Wake);
        _replicator = new Replicator(
            context.Replica, _keeper, new ReplicationOptions { Budget = _budget, BulkBytesPerSecond = settings.BulkBytesPerSecond },
            new Random(context.Random.Next()), outbox)
        {
            Background = _comparisons.Read,
            Applies = new ApplyQueues(context.Replica, _applyThreads.Schedule) { Undelivered = _undelivered },
            Wake = Wake,
        };
        _absences = new AbsenceFile(context.Directory, _complaints);
        _replicator.Stability.Restore(_absences.Load(isCurrent: identity.Current.Stage == AffiliationStage.Member));
        _publication = new Publication(context.Messages, outbox, _budget, NotificationRoom, Wake) { ReceivesKeyEvents = () => _keeper.IsPartial };
        _routed = new RoutedTraffic(context.Replica.Origin.Node, context.Executor, new RoutingOptions { Budget = _budget }, _replicator, outbox, Wake);
        _routed.Protocol.Unsent.Backlog = Backlog;
        _acknowledgements = new JournalAcknowledgements(() => _members?.View, Wake);
        _reads = new ReadThrough(
            context.Replica, new ReadOptions { Budget = _budget }, outbox, context.Random.NextInt64(), _keeper, _replicator, _comparisons.Read, Wake);
        context.Replica.History.AskWritersWith(_replicator.Barrier.AfterAllWriters);
        _regionProgress = _replicator.Barrier.Regions;
        _reads.Holder.Applies = _replicator.Applies;
        _reads.Teller.Sender.Room = NotificationRoom;
        _reads.UncachedReader.SendAtOnce = _batches.SendAtOnce;
        _clocks = new ClockWatch(ReadClock, outbox, () => Now) { RoundTrips = _replicator.RoundTrips };
        _reads.BlindWrites.Clocks = _clocks;
        _regionCatchUp = new RegionCatchUp(context.Replica, _keeper, _replicator, outbox)
        {
            AcceptsWrites = () => _clocks.Refusal is null && context.Replica.IsWritable,
        };
        _conversations = new Conversations(
            outbox, _keeper, _replicator, _replicator.Barrier, _reads, _publication, _routed.Protocol, _clocks,
            new UsageReports(context.Replica.Usage, _keeper, outbox) { Sender = { Room = NotificationRoom } }, _regionCatchUp);
        _catchUp = new CatchUp(context.Replica, _keeper);
        Join = new JoinProgress(context.Replica, _keeper, _replicator, _catchUp);
        _ordered = _conversations.DeferApplies(_replicator.Applies, Refuse);
        _postponed = new PostponedEvents<MeshEvent>(_ordered.IsBehind);
        _startedTicks = context.Time.GetTimestamp();
        _mesh = new MeshTransport(
            settings.Mesh, Hello, secret, this,
            _complaints, context.Time, context.Logger)
        {
            Tls = context.Tls,
            DeadAfter = settings.DisconnectAfter,
            CompressesOnDemand = settings.CompressesOnDemand,
            CompressesBetweenRegions = settings.Compresses,
            IsInOtherRegion = node => _members?.View.IsInOtherRegion(node) == true,
        };
        _thread = new Thread(() => OutOfMemoryGuard.Run(Run)) { IsBackground = true, Name = "replication" };
    }

    public ushort Port => _mesh.Port;

    /// <summary>Takes messages for other nodes.</summary>
    public IMessageRelay Relay => _publication;

    /// <summary>Takes commands for other nodes.</summary>
    public ICommandRouter Router => _routed;

    /// <summary>Knows how far others have this node's journal.</summary>
    public IJournalWitnesses Acknowledgements => _acknowledgements;

    /// <summary>What this node may answer from.</summary>
    public IKeyLeases Leases => _reads.Table;

    /// <summary>How much of the data this node keeps.</summary>
    public Keeping Keeps => _keeper.Keeps;

    /// <summary>Whether this node has what the others had when it met them.</summary>
    public bool IsCaughtUp => _catchUp.IsDone;

    public JoinProgress Join { get; }

    /// <summary>Whether, after a restore, every partition has a replica.</summary>
    public bool HasSeenAllPartitions => _hasSeenAllPartitions;

    /// <summary>See <see cref="Departure.IsDispensable"/>; as of the last drain.</summary>
    public bool IsDispensable => !_keeper.TracksHoldings || Volatile.Read(ref _isDispensable);

    /// <summary>See <see cref="Departure.IsHandedOver"/>; as of the last completed drain.</summary>
    public bool IsHandedOver => _isHandedOver;

    /// <summary>Called once, when that has come about, on a background thread.</summary>
    public Action OnCaughtUp { get; init; } = () => { };

    /// <summary>See <see cref="ICluster.ClocksBehind"/>.</summary>
    public long ClocksBehind => _clocks.Behind;

    /// <summary>What is wrong with this node's clock, so that it must not stamp anything; null when nothing is.</summary>
    public string? ClockError => _clocks.Refusal;

    public IReadOnlyList<ClusterLink> Links => _mesh.Links;

    public IReadOnlyList<ClusterFigure> Figures => Volatile.Read(ref _figures);

    /// <summary>How many copies there are; null until that is known, and where every node keeps everything.</summary>
    public CopyCount? Copies => Volatile.Read(ref _copies);

    private long Now => (long)_context.Time.GetElapsedTime(_startedTicks).TotalMilliseconds;

    public void Start()
    {
        _mesh.Start();
        _comparisons.Start();
        _thread.Start();
    }

    /// <summary>Sets who the others are.</summary>
    /// <param name="view">The members.</param>
    /// <param name="isSettled">Whether it is known who they are.</param>
    /// <param name="isRefusing">Whether this node must not take part now.</param>
    public void Follow(ClusterView view, bool isSettled, bool isRefusing)
    {
        Members? before = Interlocked.Exchange(ref _members, new Members(view, isSettled, isRefusing));
        if (before?.View.Number != view.Number || before.IsSettled != isSettled)
        {
            Wake();
        }

        _mesh.SetPeers(isRefusing ? new Dictionary<ushort, PeerAddress>() : view.Members
            .Where(m => !m.IsSelf && m.State != MemberState.Left && m.MeshPort != 0 && m.Host.Length > 0 &&
                m.IsCompatible)
            .ToDictionary(m => m.Origin.Node, m => new PeerAddress(m.Host, (ushort)m.MeshPort)));
    }

    /// <summary>Up to where every active node that holds a partition has applied everything.</summary>
    public Stamp StableThrough(ushort partition, Stamp now) => _replicator.StableThrough(partition, now);

    /// <inheritdoc cref="ICluster.AbsentKnowThrough"/>
    public Stamp AbsentKnowThrough => _replicator.Stability.AbsentKnowThrough;

    /// <inheritdoc cref="StabilityTracker.ReadAbsent"/>
    public Dictionary<ushort, Stamp> Absent => _replicator.Stability.ReadAbsent();

    /// <summary>The origins under which connected peers write.</summary>
    public IReadOnlyList<Origin> ConnectedWriters => _replicator.ConnectedWriters;

    public IRegionProgress RegionProgress => _regionProgress;

    /// <summary>Whether an origin writes among the active nodes that hold a partition.</summary>
    public bool IsActive(ushort partition, Origin origin) => _replicator.IsActive(partition, origin);

    /// <summary>Completes when every connected peer has all of this node's journal on its disk, and what it holds has its
    /// owners without it.</summary>
    public Task DrainAsync(CancellationToken cancellation)
    {
        // What was written since an earlier drain began has to be waited for too.
        TaskCompletionSource done = Volatile.Read(ref _drain)?.Done is { Task.IsCompleted: false } running
            ? running
            : new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _drain, new Drain(new Departure(_replicator, _keeper), done));
        Wake();
        return done.Task.WaitAsync(cancellation);
    }

    /// <summary>See <see cref="RegionCatchUp.ReadFigures"/>.</summary>
    public ClusterFigure[] ReadCatchUpFigures(bool isReady) => _regionCatchUp.ReadFigures(isReady, Now);

    /// <summary>See <see cref="PartitionKeeper.AtRisk"/>.</summary>
    public Task<int> CountPartitionsAtRiskAsync() => RunOnProtocolThread(() => _keeper.AtRisk.Count);

    /// <summary>Starts a full repair against every connected peer. <see cref="Figures"/> show it when the task completes.</summary>
    public Task StartRepairAsync() => RunOnProtocolThread(() =>
    {
        _keeper.RequestRepair();
        return Interlocked.Exchange(ref _figures, ReadFigures(Now));
    });

    string? IMeshSink.WhyNot(MeshHello hello) => _members?.View.Find(hello.Node) switch
    {
        null => "it is not a known member yet",
        _ when _members!.IsRefusing => "this node is not participating in the cluster now",
        { IsCompatible: false } => "one of the two uses record kinds that not all nodes know: run the same modules on all",
        { RecordFingerprint: ulong kinds } when kinds != hello.Fingerprint =>
            "its record kinds differ from those announced by gossip",
        { JournalIdentity: Guid journal } when journal != hello.Journal => "its journal differs from the one announced by gossip",
        _ => null,
    };

    void IMeshSink.Up(MeshLink link)
    {
        _absences.NoteConnection(link.Node);
        Add(new MeshEvent(link.Node, MeshEventKind.Up, [], link));
    }

    void IMeshSink.Down(ushort node) => Add(new MeshEvent(node, MeshEventKind.Down, []));

    void IMeshSink.Expect(ushort node) => Add(new MeshEvent(node, MeshEventKind.Part, []));

    bool IMeshSink.TryTakeAtOnce(MeshLink link, byte[] message)
    {
        switch ((MessageKind)message[0])
        {
            case MessageKind.Glance:
                AnswerGlance(link, message);
                return true;
            case MessageKind.Glanced:
                // A long script leaves the thread of a socket, but would keep one of the pool, and so the lane.
                _reads.UncachedReader.Take(link.Node, message, mayRunHere: !Thread.CurrentThread.IsThreadPoolThread);
                return true;
            default:
                return false;
        }
    }

    bool IMeshSink.TryReceive(ushort node, byte[] message)
    {
        HeapRoom.OfProcess.Pace(message.Length);
        if (!_undelivered.Admit(message))
        {
            return true;
        }

        // Who sends more than can be taken in is cut off, and goes on from where it is.
        if (_undelivered.Bytes + PeerBudget.WeightOf(message) > InboxBytesMax)
        {
            return false;
        }

        Add(new MeshEvent(node, MeshEventKind.Message, message));
        _undelivered.Add(node, message);
        return true;
    }

    /// <summary>Stops the protocols, and only then closes the links. A node that answered one peer after losing another
    /// would confirm writes that it lacks, as it does in a network partition.</summary>
    public async Task StopAsync()
    {
        if (_end.IsCancellationRequested)
        {
            return;
        }

        // The caller may have been resumed by the thread that is joined.
        await _end.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _arrival.Set();
        if (_thread.IsAlive)
        {
            _thread.Join();
        }

        _publication.Rounds.Stop();
        await _mesh.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _applyThreads.Dispose();
        _comparisons.Dispose();
        _context.Replica.Journal.Throttle(long.MaxValue);
        _arrival.Dispose();
        _end.Dispose();
    }

    /// <summary>On the link that asked, for by the time of the answer the peer may be another process.</summary>
    private void AnswerGlance(MeshLink link, byte[] question) =>
        GlanceMessages.Answer(question, _context.Replica.Copies, _reads.Locks, answer => link.Send((byte)Lane.Prompt, answer));

    /// <summary>The time of day, or what this node stamps where that is later than peers can have caused.</summary>
    private long ReadClock()
    {
        long day = _context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        Stamp newest = _context.Replica.Applied[_context.Replica.Origin];
        return newest > _context.Replica.LatestAcceptable ? newest.UnixMilliseconds : day;
    }

    /// <summary>Bytes that wait for a peer on the lane that clients wait for.</summary>
    private long Backlog(ushort node) => _mesh.QueuedBytes(node, (byte)Lane.Prompt);

    private MeshHello Hello(byte lane) => new(
        lane, lane == (byte)Lane.Bulk && _settings.Compresses, _context.Replica.Origin.Node,
        _context.Replica.JournalIdentity, _context.Replica.RecordFingerprint, SecretProof.NewNonce(),
        _settings.ClusterName)
    {
        ClusterId = _identity.Current.Id,
    };

    private void Add(MeshEvent happened)
    {
        if (!_end.IsCancellationRequested)
        {
            _inbox.Enqueue(happened);
            _arrival.Set();
        }
    }

    /// <summary>Lets the thread look around at once, from any thread.</summary>
    private void Wake()
    {
        if (Interlocked.Exchange(ref _isWoken, 1) == 0 && !_end.IsCancellationRequested)
        {
            _arrival.Set();
        }
    }

    private Task<T> RunOnProtocolThread<T>(Func<T> work)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _requests.Enqueue(() => result.SetResult(work()));
        Wake();
        return result.Task;
    }

    private void Run()
    {
        if (_view is { } view)
        {
            // Entered again after a failed allocation. A message may be lost, from which the protocols recover on a new link.
            foreach (ushort node in view.Members.Select(static member => member.Origin.Node))
            {
                _mesh.Drop(node);
            }

            _complaints.Tell("Replication is reconnecting", "this node ran out of memory");
        }

        while (!_end.IsCancellationRequested)
        {
            bool hasEvent = TryAwait(out MeshEvent happened);
            try
            {
                if (hasEvent)
                {
                    TakeAll(happened);
                }

                // This turn also serves the wake-ups that those events have caused, as a forwarded command does when it ends.
                if (Interlocked.Exchange(ref _isWoken, 0) != 0)
                {
                    _busyAt = Now;
                }

                _ordered.Advance(Now);
                while (_postponed.TryTake(out happened))
                {
                    Handle(happened);
                }

                TakeRepairs();
                Turn(Now);
            }
            catch (StorageException e)
            {
                _context.Replica.Journal.Throttle(long.MaxValue);
                _complaints.Tell("Replication is paused: the storage provider failed", e.Message);
            }
        }
    }

    /// <summary>Waits for an event, and unlike a blocking collection does not spin before: when little happens, that would
    /// be most of what this node does.</summary>
    private bool TryAwait(out MeshEvent happened)
    {
        // The signal of an event that the last turn has handled would start an empty one.
        _arrival.Reset();
        if (_inbox.IsEmpty && Volatile.Read(ref _isWoken) == 0 && _repairs.IsEmpty && !_ordered.HasDeliverable && !_end.IsCancellationRequested)
        {
            _arrival.WaitOne(Patience());
        }

        return _inbox.TryDequeue(out happened);
    }

    /// <summary>How long to wait for an event. For a while after one this node looks at its journal again and again, so
    /// that what is written in quick succession goes out together; later the next write calls it. That something has
    /// reached the disk calls nobody.</summary>
    private int Patience()
    {
        if (!_ordered.IsIdle || _context.Replica.IsSavingIncarnation ||
            Now - _busyAt < IdleAfter || !_context.Replica.Journal.TellGrowth(_seenEnd, Wake))
        {
            return BusyMilliseconds;
        }

        // Where partitions move, each step waits for what the others say.
        bool isQuiet = !_keeper.TracksHoldings && Now - _busyAt >= QuietAfter;
        bool hasTimers = _replicator.AwaitsDisk || _publication.Rounds.IsAwaited || _regionProgress.IsPolling;
        return hasTimers ? WatchfulMilliseconds : isQuiet ? QuietMilliseconds : IdleMilliseconds;
    }

    private void TakeAll(MeshEvent happened)
    {
        // A batch may take long to apply, and every peer waits to hear from this node.
        long until = Now + EventsMilliseconds;
        Take(happened);
        for (int i = 1; i < EventsPerTurn && Now < until && _inbox.TryDequeue(out MeshEvent next); i++)
        {
            Take(next);
        }
    }

    /// <summary>Repair has its share of every turn, however much else there is to do.</summary>
    private void TakeRepairs()
    {
        long until = Now + RepairMilliseconds;
        for (bool hasTime = true; hasTime && !_repairs.IsEmpty; hasTime = Now < until)
        {
            (ushort node, byte[] message) = _repairs.Take();
            Receive(node, message);
        }
    }

    private void Receive(ushort node, byte[] message)
    {
        _undelivered.Remove(node, message);
        if (_conversations.Receive(node, message, Now) is string mistake)
        {
            Refuse(node, mistake);
        }
    }

    private void DropRepairs(ushort node) => _repairs.Drop(node).ForEach(message => _undelivered.Remove(node, message));

    private void Refuse(ushort node, string reason)
    {
        _complaints.Tell($"Node {node} sent an invalid message", reason);
        _mesh.Drop(node);
    }

    private void Take(MeshEvent happened)
    {
        if (!_postponed.TryAdd(happened.Node, happened, isDisconnect: happened.Kind == MeshEventKind.Down))
        {
            Handle(happened);
        }
    }

    private void Handle(MeshEvent happened)
    {
        switch (happened.Kind)
        {
            case MeshEventKind.Up:
                // What was said for the link before must not take this one: the peer may be another process by now.
                Send(Now);

                // What is said first depends on what the peer keeps.
                FollowView(Now);
                _batches.Connect(happened.Link!);
                _conversations.Connect(happened.Node, Now);
                _connections++;
                _catchUp.Forget(happened.Node);
                break;
            case MeshEventKind.Part:
                _conversations.Expect(happened.Node, Now);
                break;
            case MeshEventKind.Down:
                DropRepairs(happened.Node);
                _batches.Disconnect(happened.Node);
                _conversations.Disconnect(happened.Node);
                break;
            case MeshEventKind.Message when !_repairs.TryAdd(happened.Node, happened.Message):
                Receive(happened.Node, happened.Message);
                break;
        }
    }

    private long NotificationRoom(ushort node) => Math.Min(Limits.NotificationBacklogBytesMax, _budget.QueueBytes) - Backlog(node);

    private void FollowView(long now)
    {
        if (_members is not { } members)
        {
            return;
        }

        if (members.View.Number != _view?.Number)
        {
            // Figures of partitions tell of this view, and are there before the node serves.
            _figuresAt = now;
            (_view, _owned) = (members.View, OwnershipFigures.CountOwned(members.View));
            _budget.Peers = _view.Members.Count(static member => member is { IsSelf: false, State: not MemberState.Left });
            _conversations.Follow(_view, now);
            foreach (ushort node in _view.Removed)
            {
                _mesh.Drop(node);
            }
        }

        (_keeper.IsSettled, _keeper.AwaitsBackups) = (members.IsSettled, _identity.AwaitsBackups);
        _catchUp.IsBootstrapping = _identity.Current.Stage != AffiliationStage.Member;
    }

    private void Turn(long now)
    {
        _seenEnd = _context.Replica.Journal.End.Position;
        FollowView(now);
        while (_requests.TryDequeue(out Action? request))
        {
            request();
        }

        _routed.TakeTold(now);
        if (_acknowledgements.TakeAwaited())
        {
            _replicator.AskForAcknowledgements();
        }

        _conversations.Tick(now);
        if (_lockRefusals != _context.Replica.Copies.LockRefusals)
        {
            // No event reports that a shard is free again.
            (_lockRefusals, _busyAt) = (_context.Replica.Copies.LockRefusals, now);
        }

        _acknowledgements.Look(_replicator.Sessions);
        Send(now);
        if (now >= _figuresAt || _membersInStep != _routed.Protocol.MembersInStep)
        {
            (_figuresAt, _membersInStep) = (now + FiguresEvery, _routed.Protocol.MembersInStep);
            if (_keeper.IsPartial && _view is not null)
            {
                Volatile.Write(ref _copies, OwnershipFigures.Count(_keeper, _view));
            }

            Volatile.Write(ref _figures, ReadFigures(now));
            CheckRestore();
            if (_view is { Self.State: MemberState.Joining })
            {
                Join.Update(_view);
            }
        }

        SaveAbsent(now);
        if (_view is not null && _keeper.IsSettled)
        {
            if (_catchUp.Look(_view, _replicator.Sessions))
            {
                // It may write the cluster ID to disk.
                _ = _comparisons.Read(OnCaughtUp);
            }

            TellProgress(now);
        }

        if (Volatile.Read(ref _drain) is { Done.Task.IsCompleted: false } drain)
        {
            bool isOver = drain.Departure.Look();
            Volatile.Write(ref _isDispensable, drain.Departure.IsDispensable);
            if (isOver)
            {
                _isHandedOver = drain.Departure.IsHandedOver;
                drain.Done.TrySetResult();
            }
        }
    }

    private void Send(long now)
    {
        while (_conversations.Outbox.TryDequeue(out Outgoing outgoing))
        {
            _busyAt = outgoing.Bytes.Length > 512 ? now : _busyAt;
            _batches.Add(outgoing);
        }

        if (!_context.Replica.IsSavingIncarnation)
        {
            _batches.Send();
        }
    }

    private void SaveAbsent(long now)
    {
        if (_view is not null && now >= _saveAbsentAt && _savingAbsent.IsCompleted)
        {
            _saveAbsentAt = now + SaveAbsentEvery;
            (Dictionary<ushort, Stamp> absent, long connections) = (Absent, _connections);
            if (_hadAbsent || absent.Count > 0)
            {
                _savingAbsent = _comparisons.Read(() => _absences.Save(absent, connections));
            }

            _hadAbsent = absent.Count > 0;
        }
    }

    private void CheckRestore()
    {
        if (!_identity.Current.IsRestoreIncomplete || !_catchUp.IsDone)
        {
            return;
        }

        int missing = _keeper.WithoutReplica.Count;
        _hasSeenAllPartitions = missing == 0;
        if (missing > 0)
        {
            _complaints.Tell(
                "The restore is incomplete",
                $"{missing} of {Limits.Partitions} partitions are on no reachable node, and their keys are unavailable. Restore the " +
                "backups of the other nodes, or start those nodes empty and give the keys up with MAREKVS_CLUSTER_RESTORE_MISSING=empty");
        }
    }

    private void TellProgress(long now)
    {
        if (_catchUp.IsDone || now < _progressAt)
        {
            return;
        }

        _progressAt = now + ProgressEvery;
        if (_catchUp.LacksSource(_view!))
        {
            _context.Logger.LogWarning("Joining: this node has never had the cluster's data, and no compatible member that has it is serving");
            return;
        }

        _context.Logger.LogInformation("Joining: {Progress}", Join);
        foreach (ClusterMember member in CatchUp.Awaited(_view!, _replicator.Sessions))
        {
            _context.Logger.LogWarning(
                "Joining: node {Node} is up, but there is no mesh connection to it at {Host}:{Port}",
                member.Origin.Node, member.Host, member.MeshPort);
        }
    }

    /// <summary>How long ago this node had everything, in the partition that is farthest behind: of writers that are
    /// silent, time passes; a hole is as old as what lies before it.</summary>
    private double WorstStaleness()
    {
        VersionVector applied = _context.Replica.Applied;
        long now = _context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        long oldest = _replicator.Sessions
            .Where(session => session is { IsConnected: true, Status: not null })
            .Select(session => applied[session.Status!.Value.Origin].UnixMilliseconds)
            .DefaultIfEmpty(now).Min();
        return oldest == 0 ? 0 : Math.Max(0, now - oldest) / 1000.0;
    }

    private List<ClusterFigure> ReadFigures(long now)
    {
        List<ClusterFigure> figures =
        [
            new("mesh_refused_total", "Connections refused by this node or by the other one.", _mesh.Refused),
            new("mesh_displaced_total", "Connections dropped before the handshake because too many were pending.",
                _mesh.Displaced),
            new("mesh_sent_bytes_total", "Bytes sent to other nodes.", _mesh.Traffic.Sum(lane => lane.Sent)),
            new("mesh_bulk_plain_bytes_total", "Bytes of repair and bootstrap for other nodes, before compression.",
                _mesh.Traffic[(int)Lane.Bulk].Plain),
            new("mesh_bulk_sent_bytes_total", "Bytes of repair and bootstrap sent to other nodes, compressed.",
                _mesh.Traffic[(int)Lane.Bulk].Sent),
            new("replication_refused_total", "Malformed or invalid messages from peers.",
                _conversations.Refused),
            new("replication_inbox_bytes", "Bytes received from peers and not yet applied.",
                _undelivered.Bytes),
            new("notification_batches_dropped_total", "Batches of pub/sub messages, key events and usage reports dropped on arrival.",
                _undelivered.Dropped),
            new("throttled_seconds_total", "Time that writes were delayed by backpressure from a lagging peer.",
                _replicator.ThrottledMilliseconds / 1000.0),
            new("relayed_entries_total", "Writes received through another node than their writer.", _context.Replica.Relay.AppliedEntries),
            new("partitions_loaded_total", "Partitions received completely by bulk load.", _replicator.Load.Loaded),
            new("repair_keys_total", "Keys received by anti-entropy repair; a large key counts once per part.",
                _replicator.Sessions.Sum(session => session.Comparison.Joined)),
            .. _keeper.Peers.Select(peer => new ClusterFigure(
                "peer_repair_pending_partitions", "Partitions that CLUSTER REPAIR has yet to compare with a peer.",
                peer.CountRepairPending(_context.Replica.Holdings.Held))
            {
                Peer = peer.Node,
            }),
            .. _replicator.Gaps.Figures,
            .. _reads.ReadFigures(),
            .. _publication.Figures,
            .. _replicator.Regions.ReadFigures(),
            .. _view is null ? [] : OwnershipFigures.Read(_keeper, _owned, WorstStaleness()),
            .. _routed.Figures,
        ];
        figures.AddRange(_clocks.Skews.Select(skew => new ClusterFigure(
            "peer_clock_ahead_seconds", "How far a peer's clock is proven to be ahead of this node's.", skew.Ahead / 1000.0)
        {
            Peer = skew.Node,
        }));
        foreach (PeerSession session in _replicator.Sessions)
        {
            figures.Add(new ClusterFigure("peer_connected", "1 while connected with a peer.", session.IsConnected ? 1 : 0)
            {
                Peer = session.Node,
            });
            figures.Add(new ClusterFigure(
                "peer_lag_bytes", "Journal bytes of this node that a peer has not acknowledged.",
                session.Sender.IsStreaming ? Math.Max(0, session.Sender.Lag) : 0)
            {
                Peer = session.Node,
            });
            figures.Add(new ClusterFigure(
                "peer_put_off_total", "Batches from a peer that could not be applied on arrival.",
                session.Receiver.PutOff)
            {
                Peer = session.Node,
            });
            figures.Add(new ClusterFigure(
                "peer_staleness_seconds", "Time since a connected peer last reported its progress.",
                (now - session.HeardAt) / 1000.0)
            {
                Peer = session.Node,
            });
        }

        return figures;
    }

    private enum MeshEventKind
    {
        Up,
        Down,
        Message,
        Part,
    }

    private readonly record struct MeshEvent(ushort Node, MeshEventKind Kind, byte[] Message, MeshLink? Link = null);

    /// <summary>Told as one: with an earlier view, a node would take it for settled that it is alone.</summary>
    private sealed record Members(ClusterView View, bool IsSettled, bool IsRefusing);

    private sealed record Drain(Departure Departure, TaskCompletionSource Done);
}
