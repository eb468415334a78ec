using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Placement;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>A node that holds what it owns, and copies keys of all else.</summary>
/// <param name="number">Its number.</param>
/// <param name="random">Where chance comes from.</param>
/// <param name="startMilliseconds">About what its clock shows.</param>
/// <param name="isForgetful">Whether it keeps no journal for others.</param>
internal sealed class ReaderNode(ushort number, Random random, long startMilliseconds, bool isForgetful) : IDisposable
{
    private static readonly ModuleTable Modules = new(new StringsModule(), new KeysModule(), new SetsModule());

    private readonly TemporaryDirectory _directory = new();
    private SortedStore _store = new();
    private Keyspace? _keyspace;
    private Queue<Outgoing> _outbox = new();
    private OrderedInbox _inbox = null!;
    private long _tickAt;

    public ushort Number => number;

    public FakeTimeProvider Time { get; } =
        new(DateTimeOffset.FromUnixTimeMilliseconds(startMilliseconds + random.Next(-1500, 1500)));

    /// <summary>See <see cref="SimulationOptions.IsCold"/>.</summary>
    public bool IsCold { get; init; }

    public bool IsUp => _keyspace is not null;

    public Keyspace Keyspace => _keyspace!;

    public IReplica Replica => Keyspace;

    public PartitionKeeper Keeper { get; private set; } = null!;

    public Replicator Replicator { get; private set; } = null!;

    public ReadThrough Reads { get; private set; } = null!;

    public Conversations Conversations { get; private set; } = null!;

    /// <summary>Grows with every start.</summary>
    public int Life { get; private set; }

    /// <summary>Whether it has heard of the others since it started; before, it serves nobody.</summary>
    public bool HasMet => Keeper.IsSettled;

    /// <summary>Starts the node, which knows the others by their numbers.</summary>
    public void Start(ushort[] others, ReadOptions options, long now)
    {
        var cluster = new ClusterKnowledge();
        _keyspace = Keyspace.Open(
            new KeyspaceOptions
            {
                JournalDirectory = _directory.Path,
                Node = number,
                Shards = 2,
                SegmentBytes = isForgetful ? 4 * 1024 : 64 * 1024,
                RetainBytes = isForgetful ? 0 : 1L << 30,
                CheckpointInterval = TimeSpan.FromSeconds(1),
                ResidentElementsMax = IsCold ? 1 : 4096,
                ReaderThreads = 1,
                BackgroundWork = false,
                RunsInline = true,
                Sync = SyncMode.No,
                Cluster = cluster,
            },
            _store, Modules.Types, Time, new Random(random.Next()), NullLogger.Instance);
        _outbox = new Queue<Outgoing>();
        IncarnationGuard.Start(_keyspace, random);
        Keeper = new PartitionKeeper(
            _keyspace,
            new OwnershipOptions
            {
                Keeps = Keeping.Part,
                TakeOverMilliseconds = 100,
                DropMilliseconds = 500,
                UnreachedMilliseconds = 3000,
                OfferMilliseconds = 500,
                HollowMilliseconds = 1000,
            },
            _outbox);
        Replicator = new Replicator(_keyspace, Keeper, new ReplicationOptions(), random, _outbox);
        Reads = new ReadThrough(
            _keyspace, options, _outbox, random.Next(), Keeper, Replicator, Replicator.Background, wake: static () => { });
        Conversations = new Conversations(_outbox, Keeper, Replicator, Replicator.Barrier, Reads);
        _inbox = Conversations.DeferApplies(
            Replicator.Applies, static (node, reason) => throw new InvalidOperationException($"a message of n{node} was refused: {reason}"));
        Conversations.Follow(FirstView(others), now);
        cluster.Leases = Reads.Table;
        cluster.IsActive = Replicator.IsActive;
        cluster.StableThrough = Replicator.StableThrough;
        cluster.AbsentKnowThrough = () => Replicator.Stability.AbsentKnowThrough;
        Connection = new KeyspaceConnection(1, _keyspace, Modules);
        _tickAt = now;
        Life++;
    }

    public KeyspaceConnection Connection { get; private set; } = null!;

    /// <summary>The node hears of the others.</summary>
    public void Meet(ClusterView view, long now)
    {
        Keeper.IsSettled = true;
        Conversations.Follow(view, now);
    }

    public void Tick(long now)
    {
        _inbox.Advance(now);
        Conversations.Tick(now);
        if (now >= _tickAt)
        {
            _tickAt = now + 100;
            Keyspace.TickAsync().GetAwaiter().GetResult();
            if (IsCold)
            {
                Keyspace.Data.Memory.DropClean();
            }
        }
    }

    /// <summary>Takes what the node has to send.</summary>
    public IEnumerable<Outgoing> Send()
    {
        while (_outbox.TryDequeue(out Outgoing outgoing))
        {
            yield return outgoing;
        }
    }

    /// <summary>Waits until a command has ended or has to wait for another node.</summary>
    public bool HasEnded(Task<string> reply)
    {
        while (!reply.IsCompleted)
        {
            if (Reads.IsAwaited)
            {
                return false;
            }

            // Blocks, so that the pool has a thread for what the command waits for.
            Task.WhenAny(reply).Wait(millisecondsTimeout: 1);
        }

        return true;
    }

    /// <summary>Kills the node; its journal is all there.</summary>
    public void Kill()
    {
        SortedStore store = _store.Clone();
        var copy = new TemporaryDirectory();
        foreach (string path in Directory.GetFiles(_directory.Path, "*.journal"))
        {
            File.Copy(path, copy.Combine(Path.GetFileName(path)));
        }

        Close();
        foreach (string path in Directory.GetFiles(_directory.Path, "*.journal"))
        {
            File.Delete(path);
        }

        foreach (string path in Directory.GetFiles(copy.Path))
        {
            File.Copy(path, _directory.Combine(Path.GetFileName(path)));
        }

        copy.Dispose();
        _store = store;
    }

    public void Stop() => Close();

    public void Dispose()
    {
        Close();
        _directory.Dispose();
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"n{number}");

    private ClusterView FirstView(ushort[] others) => new(
        0, [new ClusterMember(new Origin(number, 1), IsSelf: true, MemberState.Joining)], 1, OwnerTable.Empty,
        OwnerTable.Empty)
    {
        Unmet = Life == 0 ? [] : others,
    };

    private void Close()
    {
        _keyspace?.DisposeAsync().AsTask().GetAwaiter().GetResult();
        _keyspace = null;
    }

    /// <summary>All are active, and every partition has so many owners.</summary>
    public static ClusterView ViewOf(ushort self, ushort[] all, int replicas)
    {
        OwnerTable table = Rendezvous.Place([.. all.Select(n => new PlacementNode(n, ""))], replicas);
        return new ClusterView(
            1,
            [.. all.Select(n => new ClusterMember(new Origin(n, 1), n == self, MemberState.Active))],
            replicas, table, table);
    }
}
