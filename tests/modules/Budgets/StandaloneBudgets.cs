using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Budgets.Accounts;
using Marekvs.Modules.Budgets.Commands;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Budgets;

/// <summary>The budgets module on a keyspace without other nodes, with the services that a host would give it.</summary>
internal sealed class StandaloneBudgets : IModule, INodeJournal, IKeyspaceCalls, IPeerChannel, IBackgroundTasks, IAsyncDisposable
{
    private ulong _runs;

    public StandaloneBudgets(RunnerSettings? settings = null)
    {
        Runner = new KeyspaceRunner(settings ?? new RunnerSettings(), new SortedStore(), [.. ModuleSet.Create(), new FlushModule(), this]);
        Start();
    }

    public KeyspaceRunner Runner { get; }

    public BudgetNode Node { get; private set; } = null!;

    public byte[]? RunFile { get; set; }

    public string ClusterId { get; set; } = "";

    public string Name => "budgets";

    public Guid Identity => Runner.Keyspace.JournalIdentity;

    public long RecoveredEnd => Runner.Keyspace.JournalPositions.Recovered;

    public long Synced => Runner.Keyspace.JournalPositions.Synced;

    public int Databases => Runner.Keyspace.Databases;

    public ushort Self => Runner.Keyspace.Origin.Node;

    public IReadOnlyList<ushort> Members => [];

    /// <summary>Kills the node and starts it again.</summary>
    public async Task RestartAsync()
    {
        await Runner.CrashAsync();
        Start();
    }

    public void Register(IModuleRegistry registry) => BudgetCommands.Register(registry, () => Node);

    public Task WhenSyncedAsync() => Runner.Keyspace.WhenSynced(Runner.Keyspace.JournalPositions.End).AsTask();

    public Task<T> Run<T>(Func<CancellationToken, Task<T>> work) => work(CancellationToken.None);

    public ICallSequence Begin(int database) => new Calls(Runner.Keyspace) { Database = database };

    public bool IsConnected(ushort node) => false;

    public Task<PeerAnswer> SendAsync(ushort node, byte[] request, TimeSpan timeout) => Task.FromResult(default(PeerAnswer));

    public ValueTask DisposeAsync() => Runner.DisposeAsync();

    long IKeyspaceCalls.CountKeys(int database) => throw new NotSupportedException();

    ulong IKeyspaceCalls.ScanCursorOf(int partition) => throw new NotSupportedException();

    private void Start()
    {
        var runs = new RunHistory(++_runs, this, () => ClusterId, content => RunFile = content);
        if (RunFile is { } file)
        {
            runs.Load(file);
        }

        Node = new BudgetNode(Self, runs, this, this, this, this, Runner.Time);
    }

    private sealed class Calls(Keyspace keyspace) : ICallSequence
    {
        public int Database { get; set; }

        public async Task<byte[]> RunAsync(CommandSpec command, params IReadOnlyList<byte[]> args)
        {
            (var ticket, var writer, var session) = (new CallTicket(), new RespWriter(256), new NodeSession { Database = Database });
            while (keyspace.Execute(command, CommandLine.ToArgs([.. args]), session, writer, ticket) == ExecuteOutcome.Parked)
            {
                await ticket.WhenReady();
            }

            return writer.Written.ToArray();
        }

        public void CreditWritesTo(IClientSession client) => throw new NotSupportedException();
    }
}
