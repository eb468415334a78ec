using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Reads;

/// <summary>A node that keeps the partitions it owns and copies keys of the others.</summary>
internal sealed class Site : IAsyncDisposable
{
    public Site(ushort number, ReadOptions options, bool awaitsOwners)
    {
        Runner = new KeyspaceRunner(
            new RunnerSettings { Node = number, ReaderThreads = 1 }, new SortedStore(),
            new KeysModule(), new StringsModule(), new HashesModule(),
            new SetsModule(), new ListsModule(), new StreamsModule(), new FlushModule());
        Keyspace.Sync = SyncMode.No;
        Runner.Cluster.IsAlone = false;
        Runner.Cluster.IsSeenElsewhere = static (_, _) => true;
        IncarnationGuard.Start(Keyspace, new Random(number));
        var outbox = new Queue<Outgoing>();
        Keeper = new PartitionKeeper(
            Keyspace,
            new OwnershipOptions
            {
                Keeps = Keeping.Part,
                AwaitsOwners = awaitsOwners,
                TakeOverMilliseconds = 0,
                DropMilliseconds = 0,
                UntidyMilliseconds = 500,
                LookMilliseconds = 10,
            },
            outbox)
        {
            IsSettled = true,
        };
        var replicator = new Replicator(Keyspace, Keeper, new ReplicationOptions(), new Random(number), outbox);
        Reads = new ReadThrough(Keyspace, options, outbox, seed: number, Keeper, replicator, Read, wake: static () => { });
        Conversations = new Conversations(outbox, Keeper, replicator, replicator.Barrier, Reads);
        Runner.Cluster.Leases = Reads.Table;
        Runner.Cluster.StableThrough = replicator.StableThrough;
        Runner.Cluster.AbsentKnowThrough = () => replicator.Stability.AbsentKnowThrough;
        Runner.Cluster.IsActive = replicator.IsActive;
    }

    public KeyspaceRunner Runner { get; }

    public Keyspace Keyspace => Runner.Keyspace;

    public ushort Number => Keyspace.Origin.Node;

    public IPartitionHoldings Holdings => ((IReplica)Keyspace).Holdings;

    /// <summary>Keys here, copies too.</summary>
    public long Copies => PartitionSet.All.Members.Sum(Holdings.KeysIn);

    public PartitionKeeper Keeper { get; }

    public ReadThrough Reads { get; }

    public Conversations Conversations { get; }

    /// <summary>Where the listings of copies wait until the test runs them; null when they run at once.</summary>
    public Queue<Task>? Listings { get; set; }

    /// <summary>Waits for what was asked of the store so far: its one thread serves in order.</summary>
    public void AwaitStore() => Keyspace.ReadAheadAsync(0, []).GetAwaiter().GetResult();

    /// <summary>Every partition belongs to these nodes, in this order.</summary>
    public void Follow(long number, ushort[] owners, ushort[] members, long now)
    {
        var owned = new OwnerTable(
            owners.Length, [.. Enumerable.Range(0, Limits.Partitions).SelectMany(_ => owners)]);
        Conversations.Follow(
            new ClusterView(
                number,
                [.. members.Select(n => new ClusterMember(new Origin(n, 1), n == Number, MemberState.Active))],
                owners.Length, owned, owned),
            now);
    }

    public ValueTask DisposeAsync() => Runner.DisposeAsync();

    private Task Read(Action read)
    {
        var task = new Task(read);
        if (Listings is null)
        {
            task.RunSynchronously(TaskScheduler.Default);
        }

        Listings?.Enqueue(task);
        return task;
    }
}
