using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Budgets.Accounts;
using Marekvs.Modules.Budgets.Peers;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Commands;

/// <summary>The budgets of one run: it serves clients and peers. Its asynchronous code uses only plain <c>await</c>, so that the simulator can
/// run it on one thread.</summary>
internal sealed class BudgetNode
{
    private readonly IBackgroundTasks _tasks;
    private readonly TimeProvider _time;
    private readonly Custody _custody;
    private readonly LocalCommands _local;
    private readonly Agreement _agreement;
    private readonly Transfers _transfers;
    private readonly ClusterCommands _cluster;
    private readonly HashSet<BudgetKey> _fetching = [];

    public BudgetNode(ushort self, RunHistory runs, INodeJournal journal, IKeyspaceCalls calls, IPeerChannel peers, IBackgroundTasks tasks, TimeProvider time)
    {
        var steps = new KeySteps(calls);
        (_tasks, _time, _custody) = (tasks, time, new Custody(runs, journal));
        _local = new LocalCommands(_custody, peers);
        _agreement = new Agreement(self, _custody, steps, peers, journal);
        _transfers = new Transfers(self, _custody, steps, peers, journal, _agreement);
        _cluster = new ClusterCommands(self, _custody, _local, steps, peers, _agreement, _transfers);
    }

    /// <summary>The handler of all write commands.</summary>
    public Reply Write(in CommandCall call)
    {
        var request = BudgetRequest.Parse(call.Args);
        Outcome outcome = _local.Run(call.Open(call.Args[1]), request);
        if (outcome is not { Need: Need.Nothing, IsLow: false })
        {
            var at = new BudgetKey(call.Database, request.Key);

            // A call of another node's client is run again elsewhere if this node is lost while it waits, and a top-up must not count twice.
            bool canWait = !call.IsNested && !call.Session.InTransaction && (call.Session.Id != 0 || request.Verb != BudgetVerb.TopUp);
            if (outcome.Need != Need.Nothing && canWait)
            {
                return call.ReplyLater(async (reply, cancellation) => reply.Raw(await RunAsync(at, request, cancellation)));
            }

            if (outcome.IsLow)
            {
                call.Keyspace.AfterCommit(() => Rebalance(at));
            }
            else if (outcome.Need is Need.Account or Need.Share)
            {
                Fetch(at, patience => _cluster.PrepareAsync(at, request, patience));
            }
        }

        call.Writer.Raw(outcome.Reply);
        return Reply.Written;
    }

    public Reply Info(in CommandCall call)
    {
        BudgetInfo.Write(Budget.Open(call.Open(call.Args[1])), _custody, call.Writer);
        return Reply.Written;
    }

    /// <summary>Runs a client's command, with other nodes where it needs them.</summary>
    /// <returns>The reply.</returns>
    public Task<byte[]> RunAsync(BudgetKey at, BudgetRequest request, CancellationToken cancellation) => _tasks.Run(async _ =>
    {
        try
        {
            return await CompleteAsync(at, request, new Patience(_time, cancellation), isForwarded: false);
        }
        catch (BudgetException e)
        {
            return LateReplies.Error(e.Message);
        }
    });

    /// <summary>Answers a request of another node.</summary>
    public Task<byte[]?> AnswerAsync(byte[] request) => _tasks.Run<byte[]?>(async stopping =>
    {
        try
        {
            (MessageKind kind, BudgetKey at, byte[] body) = PeerMessages.ReadRequest(request);
            var patience = new Patience(_time, stopping);
            return PeerMessages.Success(kind switch
            {
                MessageKind.Survey => await _agreement.AnswerAsync(at, body),
                MessageKind.Transfer => await _transfers.AnswerAsync(at, body, patience),
                MessageKind.Command => await CompleteAsync(at, ClusterCommands.ReadForwarded(body), patience, isForwarded: true),
                _ => throw RecordFields.Invalid(),
            });
        }
        catch (BudgetException e)
        {
            return PeerMessages.Refusal(e.Message);
        }
        catch (RecordFormatException)
        {
            return PeerMessages.Refusal("ERR another node does not understand the request");
        }
    });

    private async Task<byte[]> CompleteAsync(BudgetKey at, BudgetRequest request, Patience patience, bool isForwarded)
    {
        try
        {
            Outcome outcome = await _cluster.RunAsync(at, request, patience, isForwarded);
            if (outcome.IsLow)
            {
                Rebalance(at);
            }

            return outcome.Reply;
        }
        catch (IOException)
        {
            return LateReplies.Error(Encoding.ASCII.GetString(RespErrors.SyncFailed));
        }
    }

    private void Rebalance(BudgetKey at) => Fetch(at, _ => _transfers.RebalanceAsync(at));

    /// <summary>Starts work that no client waits for, unless some is running for the key, or too much for others.</summary>
    private void Fetch(BudgetKey at, Func<Patience, Task> work)
    {
        lock (_fetching)
        {
            if (_fetching.Count >= Limits.BudgetBackgroundTransfersMax || !_fetching.Add(at))
            {
                return;
            }
        }

        _ = _tasks.Run(async stopping =>
        {
            try
            {
                await work(new Patience(_time, stopping));
                return true;
            }
            catch (Exception e) when (e is BudgetException or IOException)
            {
                // The next command that needs it gets the error.
                return false;
            }
            finally
            {
                lock (_fetching)
                {
                    _fetching.Remove(at);
                }
            }
        });
    }
}
