using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Host.Commands;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine;
using Marekvs.Storage.Memory;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Testing;

/// <summary>One replica of a <see cref="SimulatedCluster"/>: the real engine and replication protocols, without threads or sockets.</summary>
public sealed class SimulatedNode
{
    private readonly NodeCommands _commands = new();
    private readonly OrderedInbox _inbox;

    internal SimulatedNode(ushort number, IEnumerable<IModule> modules, string directory, TimeProvider time, Random random)
    {
        var registry = new ModuleRegistry();
        foreach (IModule module in modules.Prepend(new StringsModule()).Prepend(new KeysModule()))
        {
            if (module is IConfigurableModule configurable)
            {
                configurable.Configure(DefaultsOf(configurable.Settings));
            }

            registry.Register(module);
        }

        if (registry.Collisions.Count > 0)
        {
            throw new ArgumentException(string.Join("; ", registry.Collisions), nameof(modules));
        }

        var cluster = new ClusterKnowledge();
        var options = new KeyspaceOptions
        {
            JournalDirectory = Path.Combine(directory, "journal"),
            Node = Number = number,
            SegmentBytes = 1024 * 1024,
            Sync = SyncMode.No,
            BackgroundWork = false,
            RunsInline = true,
            Cluster = cluster,
        };
        IStore store = new MemoryProvider().Open(
            new StorageContext(Directory.CreateDirectory(Path.Combine(directory, "store")).FullName, DefaultsOf([]), NullLogger.Instance));
        Keyspace = Keyspace.Open(options, store, registry.Types, time, random, NullLogger.Instance);
        IncarnationGuard.Start(Keyspace, random);
        var outbox = new Queue<Outgoing>();
        var keeper = new PartitionKeeper(Keyspace, new OwnershipOptions(), outbox) { IsSettled = true };
        var replicator = new Replicator(Keyspace, keeper, new ReplicationOptions(), random, outbox);
        Protocols = new Conversations(outbox, keeper, replicator, replicator.Barrier);
        _inbox = Protocols.DeferApplies(replicator.Applies, Refuse);
        (cluster.StableThrough, cluster.IsActive) = (replicator.StableThrough, replicator.IsActive);
        cluster.AbsentKnowThrough = () => replicator.Stability.AbsentKnowThrough;
        _commands.Open(Keyspace, registry.ToTable(), static () => null);
    }

    /// <summary>The node ID, from 1.</summary>
    public ushort Number { get; }

    internal Keyspace Keyspace { get; }

    internal IReplica Replica => Keyspace;

    internal Conversations Protocols { get; }

    /// <summary>Runs a command on this node, as one side of a network partition would: no coordinator is asked.</summary>
    /// <param name="command">Its name and arguments.</param>
    public RespValue Run(params IReadOnlyList<string> command) => Await(((INodeCommands)_commands).RunAsync(command));

    /// <summary>The same with binary arguments, in any database.</summary>
    /// <param name="database">The number of the database.</param>
    /// <param name="command">Its name and arguments.</param>
    public RespValue Run(int database, params IReadOnlyList<byte[]> command) => Await(_commands.RunAsync(database, command));

    /// <inheritdoc/>
    public override string ToString() => $"node {Number}";

    internal void Tick(long now)
    {
        _inbox.Advance(now);
        Protocols.Tick(now);
    }

    internal void Receive(ushort from, byte[] message, long now)
    {
        if (Protocols.Receive(from, message, now) is { } reason)
        {
            Refuse(from, reason);
        }
    }

    private void Refuse(ushort from, string reason) => throw new ConvergenceException($"Node {Number} refused a message of node {from}: {reason}");

    private static ProviderSettings DefaultsOf(IReadOnlyList<ProviderSetting> declared) => new(declared, new Dictionary<string, string>());

    /// <summary>A large result that is built in the background advances with the ticks.</summary>
    private RespValue Await(Task<RespValue> reply)
    {
        while (!reply.IsCompleted)
        {
            Keyspace.TickAsync().GetAwaiter().GetResult();
            Thread.Yield();
        }

        return reply.GetAwaiter().GetResult();
    }
}
