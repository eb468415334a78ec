using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Budgets.Accounts;
using Marekvs.Modules.Budgets.Commands;
using Marekvs.Modules.Budgets.Peers;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Budgets;

/// <summary>Each removes one premise of the safety argument.</summary>
public enum BudgetFault
{
    None,

    /// <summary>Replies do not wait for the disk.</summary>
    NoSync,

    /// <summary>Agreement leaves out the members that are not connected.</summary>
    ReachableMembersOnly,

    /// <summary>The operator restores a snapshot of a running node, and keeps its run history.</summary>
    KeptRunHistory,
}

/// <summary>The services of the budgets module during one run of a simulated node. A sync takes until <see cref="Sync"/>, so peers get writes
/// that a power loss then takes.</summary>
internal sealed class BudgetHost : INodeJournal, IKeyspaceCalls, IBackgroundTasks, IPeerChannel
{
    private readonly SimulatedNode _node;
    private readonly SimulatedRouting _routing;
    private readonly Keyspace _keyspace;
    private readonly BudgetFault _fault;
    private readonly IPeerChannel _channel;
    private readonly BudgetNode _budgets;
    private readonly CommandSpec _info;
    private readonly List<Task> _tasks = [];
    private TaskCompletionSource? _sync;

    public BudgetHost(SimulatedNode node, ulong run, BudgetFault fault = BudgetFault.None)
    {
        (_node, _routing, _keyspace, _fault) = (node, node.Routing, node.Keyspace, fault);
        var runs = new RunHistory(run, this, static () => "cluster", content => node.RunFile = content);
        if (node.RunFile is { } file)
        {
            node.Sync();
            runs.Load(file);
        }

        _budgets = new BudgetNode(node.Number, runs, this, this, this, this, node.Time);
        _channel = _routing.Requests.Open("budgets", _budgets.AnswerAsync);
        var table = new ModuleTable();
        BudgetCommands.Register(table, () => _budgets);
        _info = table.Find(["BG.INFO"])!;
    }

    /// <summary>Whether the node is still this process.</summary>
    public bool IsRunning => _node.IsUp && _node.Routing == _routing;

    public Guid Identity => _keyspace.JournalIdentity;

    public long RecoveredEnd => _keyspace.JournalPositions.Recovered;

    public long Synced => _keyspace.JournalPositions.Synced;

    public int Databases => _keyspace.Databases;

    public ushort Self => _channel.Self;

    public IReadOnlyList<ushort> Members => _fault == BudgetFault.ReachableMembersOnly ? [.. _channel.Members.Where(IsConnected)] : _channel.Members;

    /// <summary>The requests that it has sent to other nodes.</summary>
    public int Requests { get; private set; }

    /// <summary>Starts a client's command, which advances in the node's ticks.</summary>
    public Task<ReplyText> Send(string line)
    {
        byte[][] words = CommandLine.ToBytes(CommandLine.Split(line));
        async Task<ReplyText> runAsync() => ReplyText.Read(Encoding.Latin1.GetString(await (line.StartsWith("BG.INFO", StringComparison.Ordinal)
            ? Begin(0).RunAsync(_info, words)
            : _budgets.RunAsync(new BudgetKey(0, words[1]), BudgetRequest.Parse(words), CancellationToken.None))));
        Task<ReplyText>? reply = null;
        _routing.Run(() => reply = runAsync());
        return reply!;
    }

    /// <summary>Completes the sync that is awaited, if any. Throws if some work has failed.</summary>
    public void Sync()
    {
        _tasks.Find(static task => task.IsFaulted)?.GetAwaiter().GetResult();
        _tasks.RemoveAll(static task => task.IsCompleted);
        if (_sync is { } awaited && !_node.IsHung)
        {
            _sync = null;
            _node.Sync();
            awaited.SetResult();
        }
    }

    public Task WhenSyncedAsync() => _fault == BudgetFault.NoSync || Synced >= _keyspace.JournalPositions.End
        ? Task.CompletedTask
        : (_sync ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public Task<T> Run<T>(Func<CancellationToken, Task<T>> work)
    {
        Task<T> task = work(CancellationToken.None);
        _tasks.Add(task);
        return task;
    }

    public bool IsConnected(ushort node) => _channel.IsConnected(node);

    public Task<PeerAnswer> SendAsync(ushort node, byte[] request, TimeSpan timeout)
    {
        Requests++;
        return _channel.SendAsync(node, request, timeout);
    }

    public ICallSequence Begin(int database) => new Calls(this) { Database = database };

    long IKeyspaceCalls.CountKeys(int database) => throw new NotSupportedException();

    ulong IKeyspaceCalls.ScanCursorOf(int partition) => throw new NotSupportedException();

    private sealed class Calls(BudgetHost host) : ICallSequence
    {
        public int Database { get; set; }

        public async Task<byte[]> RunAsync(CommandSpec command, params IReadOnlyList<byte[]> args)
        {
            (var ticket, var writer, var session) = (new CallTicket(), new RespWriter(256), new NodeSession { Database = Database });
            while (host._keyspace.Execute(command, CommandLine.ToArgs([.. args]), session, writer, ticket) == ExecuteOutcome.Parked)
            {
                await ticket.WhenReady();
            }

            await (ticket.RequiresSync ? host.WhenSyncedAsync() : Task.CompletedTask);
            return writer.Written.ToArray();
        }

        public void CreditWritesTo(IClientSession client) => throw new NotSupportedException();
    }
}
