using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Budgets.Accounts;
using Marekvs.Modules.Budgets.Peers;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Commands;

/// <summary>Completes a write command with the help of other nodes. A forwarded command travels as its words, each with its length.</summary>
internal sealed class ClusterCommands(ushort self, Custody custody, LocalCommands local, KeySteps steps, IPeerChannel peers, Agreement agreement, Transfers transfers)
{
    /// <summary>Runs a command.</summary>
    /// <param name="at">Its key.</param>
    /// <param name="request">The command.</param>
    /// <param name="patience">Bounds its attempts.</param>
    /// <param name="isForwarded">Whether another node has sent it. It is not forwarded again, and the lack of an account is thrown.</param>
    /// <exception cref="BudgetException">It is refused, and has had no effect.</exception>
    public async Task<Outcome> RunAsync(BudgetKey at, BudgetRequest request, Patience patience, bool isForwarded)
    {
        for (int shortages = 0; ; patience.Check())
        {
            Outcome outcome = await steps.WriteAsync(at, key => local.Run(key, request));
            switch (outcome.Need)
            {
                case Need.Nothing:
                    return outcome;
                case Need.Members when request.Verb == BudgetVerb.Create:
                    return await CreateAsync(at, request, patience);
                case Need.Members:
                    return await ReclaimAsync(at, request, patience);
                case Need.Issuer:
                    return isForwarded ? throw new BudgetException(BudgetErrors.Contended) : await ForwardAsync(at, request, outcome.Issuer);
                case Need.Account when await agreement.OpenAccountAsync(at, patience) is { Length: > 0 } error:
                    return isForwarded ? throw new BudgetException(error) : await RunElsewhereAsync(at, request, patience, error);
                case Need.Share:
                    if (shortages > 1)
                    {
                        await patience.PauseAsync(self);
                    }

                    Supply supply = await transfers.BorrowAsync(at, request.Amount!.Value, patience, polls: shortages++ > 0);
                    if (supply != Supply.Enough)
                    {
                        return Outcome.Error(supply.ErrorFor(request.Amount.Value));
                    }

                    break;
            }
        }
    }

    /// <summary>Gets what a command lacks, without running it.</summary>
    public async Task PrepareAsync(BudgetKey at, BudgetRequest request, Patience patience)
    {
        if (await agreement.OpenAccountAsync(at, patience) is "" && request.Verb == BudgetVerb.Reserve)
        {
            await transfers.BorrowAsync(at, request.Amount!.Value, patience, polls: true);
        }
    }

    /// <exception cref="RecordFormatException">The message is invalid.</exception>
    public static BudgetRequest ReadForwarded(byte[] body)
    {
        List<byte[]> words = [];
        for (var reader = new RecordReader(body); reader.Remaining > 0;)
        {
            words.Add(reader.ReadSized());
        }

        return BudgetRequest.Parse([.. words]);
    }

    private async Task<Outcome> CreateAsync(BudgetKey at, BudgetRequest request, Patience patience)
    {
        Dot generation = await agreement.RunAsync(at, self, patience, (key, others) => local.Create(key, request, others));
        try
        {
            bool hasWon = await agreement.RunAsync(at, self, patience, (key, _) =>
            {
                Budget budget = Budget.Open(key);
                budget.Confirm();
                key.Call.SyncBeforeReply();
                return budget.Generation == generation;
            });
            await agreement.SpreadAsync(at);
            return hasWon ? Outcome.Ok : Outcome.Error(BudgetErrors.Exists);
        }
        catch (BudgetException e)
        {
            return Outcome.Error($"INDOUBT the budget may exist, but is unusable until all nodes have it: {BudgetErrors.ReasonOf(e.Message)}");
        }
    }

    private async Task<Outcome> ReclaimAsync(BudgetKey at, BudgetRequest request, Patience patience)
    {
        ushort node = request.Node;
        (Ledger? ledger, bool isInDoubt) = await steps.ReadAsync(at, key =>
        {
            Budget budget = Budget.Open(key);
            Ledger? found = budget.FindLedger(node);
            return (found, custody.IsInDoubt(budget, found));
        });
        if (ledger is not { IsVacant: false })
        {
            return Outcome.Integer(0);
        }

        if (request.Amount is not null && peers.Members.Contains(node))
        {
            return peers.IsConnected(node)
                ? await ForwardAsync(at, request, node)
                : Outcome.Error($"ERR node {node} is still a member and may be granting; bring it back, or remove it from the cluster first");
        }

        if (request.Amount is { } unrecorded && node == self && isInDoubt)
        {
            return await ForceAsync(at, node, unrecorded, patience);
        }

        if (await agreement.OpenAccountAsync(at, patience) is { Length: > 0 } error)
        {
            return Outcome.Error(error);
        }

        return node == self ? (request.Amount > 0 ? Outcome.Error($"ERR the share of node {node} is not in doubt") : Outcome.Integer(0))
            : request.Amount is { } amount ? await ForceAsync(at, node, amount, patience)
            : peers.IsConnected(node) ? Outcome.Integer(await transfers.DrainAsync(at, node))
            : Outcome.Error($"ERR node {node} is unreachable, and may have granted some of the {ledger.Free} recorded as free; see FORCE");
    }

    private async Task<Outcome> ForceAsync(BudgetKey at, ushort node, long unrecorded, Patience patience)
    {
        long free = await agreement.RunAsync(at, node, patience, (key, _) =>
        {
            Budget budget = Budget.Open(key);
            Ledger? ledger = budget.FindLedger(node);
            return ledger is { IsVacant: false } && (node != self || custody.IsInDoubt(budget, ledger))
                ? custody.Force(budget, ledger, unrecorded)
                : throw new BudgetException($"ERR the share of node {node} was reclaimed meanwhile");
        });
        await agreement.RunAsync(at, node, patience, (key, _) =>
        {
            Budget budget = Budget.Open(key);
            key.Call.SyncBeforeReply();
            if (node == self)
            {
                custody.Advance(budget);
            }

            return node == self || custody.TryAbsorb(budget, node) ? true : throw new BudgetException($"ERR another node is reclaiming the share of node {node}");
        });
        await agreement.SpreadAsync(at);
        return Outcome.Integer(free);
    }

    /// <summary>Offers a command that any account can serve to the other nodes, the richest first.</summary>
    private async Task<Outcome> RunElsewhereAsync(BudgetKey at, BudgetRequest request, Patience patience, string error)
    {
        (List<Ledger> ledgers, bool isOwnToken) = await steps.ReadAsync(at, key =>
        {
            Budget budget = Budget.Open(key);
            return (budget.ReadCurrentLedgers(), request.Verb is not (BudgetVerb.Reserve or BudgetVerb.TopUp) || (request.RequestId is { } id && budget.FindReceipt(id) is not null));
        });
        if (isOwnToken)
        {
            return Outcome.Error(error);
        }

        foreach (Ledger other in ledgers.Where(other => !other.IsVacant && other.Node != self).OrderByDescending(static other => other.Free))
        {
            patience.Check();
            Answer answer = peers.IsConnected(other.Node) ? await SendAsync(at, request, other.Node) : new Answer(null, BudgetErrors.Unreachable(other.Node));
            if (answer.Body is not null || answer.IsInDoubt)
            {
                return ReplyOf(answer, other.Node);
            }

            error = BudgetErrors.IsTemporary(answer.Error) && other.Unspent > 0 ? answer.Error : error;
        }

        return Outcome.Error(request.Verb == BudgetVerb.Reserve && !BudgetErrors.IsTemporary(error) ? $"BUDGETEXHAUSTED {BudgetErrors.ReasonOf(error)}" : error);
    }

    private async Task<Outcome> ForwardAsync(BudgetKey at, BudgetRequest request, ushort node) => ReplyOf(await SendAsync(at, request, node), node);

    private Task<Answer> SendAsync(BudgetKey at, BudgetRequest request, ushort node)
    {
        var body = new RecordWriter();
        Array.ForEach(request.Words, word => body.WriteSized(word));
        return peers.AskAsync(node, MessageKind.Command, at, body.ToArray());
    }

    private static Outcome ReplyOf(Answer answer, ushort node) => answer.Body is { } reply
        ? new Outcome(Need.Nothing, reply)
        : Outcome.Error(answer.IsInDoubt ? $"INDOUBT node {node} did not answer, and may have run the command" : answer.Error);
}
