using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Resp;
using Marekvs.Cluster.Coordination;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests;

/// <summary>A connection to a simulated node. Its commands go through the real routing, and advance in the node's ticks.</summary>
internal sealed class RoutedClient : IRoutedSession
{
    private static readonly CommandSpec Exec = new("EXEC", 1, CommandFlags.None, KeySpec.None, static (in CommandCall _) => default);

    private readonly SimulatedRouting _host;
    private readonly Keyspace _keyspace;
    private readonly ClientRouting _routing;
    private readonly RespWriter _writer = new();
    private readonly Queue<Request> _requests = new();
    private Task _serving = Task.CompletedTask;

    public RoutedClient(SimulatedNode node)
    {
        (Node, _host, _keyspace) = (node, node.Routing, node.Keyspace);
        Guard = new CallGuard(Ticket);
        _routing = new ClientRouting(this);
    }

    public SimulatedNode Node { get; }

    public CallTicket Ticket { get; } = new();

    public CallGuard Guard { get; }

    public int Database { get; init; }

    /// <summary>Whether the node is still the process that the client connected to.</summary>
    public bool IsConnected => Node.IsUp && Node.Routing == _host;

    /// <summary>Whether all commands have their replies. Throws if one failed with an exception.</summary>
    public bool IsIdle => _serving.IsFaulted ? throw _serving.Exception : _serving.IsCompleted;

    /// <summary>The replies to the last <see cref="Send"/> so far; a transaction has one.</summary>
    public List<ReplyText> Replies { get; } = [];

    public ReplyText Reply => Replies[^1];

    public bool InTransaction { get; private set; }

    long ISession.Id => 3;

    IAccessRules? IRoutedSession.AccessRules => null;

    Subscriptions IPushTarget.Subscriptions { get; } = new();

    int IPushTarget.ProtocolVersion => 2;

    /// <summary>Stands for unread input, which <see cref="ReadAhead"/> has in parsed form.</summary>
    private ReadOnlySpan<byte> Input => _requests.Count > 0 && !_routing.IsInBatch ? "*"u8 : default;

    /// <summary>Sends a pipeline, which may contain MULTI and EXEC.</summary>
    public RoutedClient Send(params IEnumerable<string> lines) => SendWords(lines.Select(CommandLine.Split));

    public RoutedClient SendWords(params IEnumerable<IReadOnlyList<string>> commands)
    {
        Assert.IsTrue(IsIdle);
        Replies.Clear();
        Transaction? transaction = null;
        foreach (IReadOnlyList<string> words in commands)
        {
            if (words is ["MULTI"])
            {
                transaction = new Transaction();
            }
            else if (transaction is null || words is ["EXEC"])
            {
                _requests.Enqueue(new Request(transaction is null ? SimulatedModules.Table.Find(words)! : Exec, CommandLine.ToBytes(words), transaction));
                transaction = null;
            }
            else
            {
                transaction.Add(SimulatedModules.Table.Find(words)!, CommandLine.ToArgs(CommandLine.ToBytes(words)));
            }
        }

        _host.Run(() => _serving = ServeAsync());
        return this;
    }

    public void ReadAhead(Func<Call, bool> accept) => _ = _requests.All(request => accept(request.Call));

    bool IPushTarget.Push(ReadOnlySpan<byte> bytes) => false;

    void IPushTarget.OnSubscriptionsChanged()
    {
    }

    private async Task ServeAsync()
    {
        _host.Busy.Add(this);
        Ticket.ForgetGlances();
        while (_requests.TryDequeue(out Request? request))
        {
            InTransaction = request.Transaction is not null;
            Replies.Add(ReplyText.Read(Encoding.Latin1.GetString(await DispatchAsync(request))));
            _routing.End();
        }

        _host.Busy.Remove(this);
    }

    /// <summary>Uses the router as the host's dispatcher does.</summary>
    private async Task<byte[]> DispatchAsync(Request request)
    {
        byte[] reply = [];
        for (Route route = Begin(request); route != Route.Replied;)
        {
            if (route == Route.Wait)
            {
                await _routing.Pending!.Reply;
                route = _routing.Pending is ForwardedBatch ? Begin(request) : _host.Router.Resume(_routing, request.Call, out reply);
                continue;
            }

            ExecuteOutcome outcome = Execute(request.Call);
            if (outcome == ExecuteOutcome.Parked)
            {
                _routing.Park();
                await Ticket.WhenReady();
                if (Ticket.IsBlocked && (route = _host.Router.Begin(_routing, request.Call)) == Route.Wait)
                {
                    Ticket.Abandon();
                }
            }
            else if (outcome == ExecuteOutcome.Forward || Guard.HasEscaped)
            {
                route = _host.Router.Redirect(_routing, request.Call, Input);
            }
            else
            {
                while (await Ticket.WritePartAsync(_writer))
                {
                }

                return _writer.Written.ToArray();
            }
        }

        return reply;
    }

    private Route Begin(Request request) =>
        _routing.IsInBatch && _routing.TryAdvanceBatch() ? Route.Wait : _host.Router.Begin(_routing, request.Call, Input);

    private ExecuteOutcome Execute(in Call call)
    {
        _writer.Clear();
        Ticket.CanForward = _routing.CanForward;
        return call.Transaction is { } transaction
            ? _keyspace.Execute(transaction, this, _writer, Ticket)
            : _keyspace.Execute(call.Command, call.Args, this, _writer, Ticket);
    }

    private sealed record Request(CommandSpec Command, byte[][] Words, Transaction? Transaction)
    {
        public Call Call => new(Command, CommandLine.ToArgs(Words), Transaction);
    }
}
