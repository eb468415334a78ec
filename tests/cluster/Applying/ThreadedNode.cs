using System.Collections.Concurrent;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Gossip;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Strings;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Cluster.Tests.Applying;

/// <summary>A node with real threads and loopback connections, whose store reads can be blocked. It records every access to the
/// store from its protocol thread.</summary>
internal sealed class ThreadedNode : ICommandExecutor, IExecution, IAsyncDisposable
{
    public const int Shards = 4;

    private readonly TemporaryDirectory _directory = new();
    private readonly SortedStore _store = new();
    private readonly ManualResetEventSlim _reads = new(initialState: true);
    private int _blocked;

    public ThreadedNode(ushort number)
    {
        _store.BeforeGet = _store.AfterScanOpened = OnRead;
        _store.AfterCommit = Guard;
        Runner = new KeyspaceRunner(
            new RunnerSettings(Shards: Shards, ResidentElementsMax: 4, Node: number, ReaderThreads: 1), _store,
            new KeysModule(), new StringsModule(), new HashesModule(), new SetsModule(), new FlushModule());
        Runner.Keyspace.EnabledEvents = default;
    }

    public KeyspaceRunner Runner { get; }

    /// <summary>Whether each partition has one replica, instead of one on every node.</summary>
    public bool IsSharded { get; init; }

    public IReplica Replica => Runner.Keyspace;

    public ICluster Cluster { get; private set; } = null!;

    /// <summary>The stack of each access from the protocol thread.</summary>
    public ConcurrentQueue<string> Violations { get; } = new();

    public bool FailsReads { get; set; }

    /// <summary>Threads that wait for the store.</summary>
    public int Blocked => Volatile.Read(ref _blocked);

    public void Join(ThreadedNode? seed)
    {
        var provider = new GossipProvider();
        var settings = new ProviderSettings(provider.Settings, new Dictionary<string, string>
        {
            ["gossip"] = "127.0.0.1:0",
            ["mesh"] = "127.0.0.1:0",
            ["advertise"] = "127.0.0.1",
            ["seeds"] = seed is null ? "" : $"127.0.0.1:{seed.Cluster.View.Self.GossipPort}",
            ["gossipIntervalMs"] = "50",
            ["downMs"] = "600000",
            ["partial"] = IsSharded ? "true" : "auto",
            ["replicas"] = IsSharded ? "1" : "3",
            ["dropSeconds"] = IsSharded ? "1" : "60",
        });
        Cluster = provider.Open(
            new ClusterContext(Replica, settings, _directory.Path, TimeProvider.System, new Random(Replica.Origin.Node), NullLogger.Instance)
            {
                Executor = this,
            });
        Runner.Cluster.Ask(Cluster, awaitsWriters: false);
        Cluster.Announce(respPort: 1, httpPort: 1);
    }

    public string Run(string line) => Runner.Run(line);

    /// <summary>Has another node run a command.</summary>
    public async Task<string> ForwardAsync(ThreadedNode to, string line)
    {
        IRoutedCall call = ((ICommandRouter)Cluster).Send(to.Replica.Origin.Node, new RoutedCommand(Encoding.ASCII.GetBytes(line)));
        return Encoding.ASCII.GetString((await call.Reply.WaitAsync(Eventually.Patience)).Bytes);
    }

    /// <summary>Whether it has completed all batches with what another node has written.</summary>
    public bool Has(ThreadedNode writer) => writer == this ||
        Replica.Streams.CursorOf(writer.Replica.Origin.Node).Position >= writer.Replica.Journal.OwnEnd;

    public void BlockReads() => _reads.Reset();

    public void AllowReads() => _reads.Set();

    public async ValueTask DisposeAsync()
    {
        AllowReads();
        await (Cluster?.DisposeAsync() ?? default);
        await Runner.DisposeAsync();
        _directory.Dispose();
        _reads.Dispose();
    }

    /// <summary>Starts on the protocol thread, as a fast forwarded command does.</summary>
    IExecution ICommandExecutor.Start(RoutedCommand command, IExecutionListener listener)
    {
        KeyspaceConnection connection = Runner.Connect();
        connection.Ticket.MustNotBlock = true;
        _ = connection.Start(Encoding.ASCII.GetString(command.Arguments))
            .ContinueWith(reply => listener.Ended(Encoding.ASCII.GetBytes(reply.Result), Replica.Journal.OwnEnd), TaskScheduler.Default);
        return this;
    }

    void IExecution.Stop(CallStop how)
    {
        // No command of these tests blocks.
    }

    private void OnRead()
    {
        Guard();
        int counted = Thread.CurrentThread.Name == "comparisons" ? 0 : 1;
        Interlocked.Add(ref _blocked, counted);
        _reads.Wait();
        Interlocked.Add(ref _blocked, -counted);
        if (FailsReads)
        {
            throw new StorageException("The disk is failing.");
        }
    }

    private void Guard()
    {
        if (Thread.CurrentThread.Name == "replication")
        {
            Violations.Enqueue(Environment.StackTrace);
        }
    }
}
