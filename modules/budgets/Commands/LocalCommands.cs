using System.Numerics;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Budgets.Accounts;
using Marekvs.Modules.Budgets.Peers;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Commands;

/// <summary>Runs a write command as far as this node can alone.</summary>
internal sealed class LocalCommands(Custody custody, IPeerChannel peers)
{
    private const string Fetching = "TRYAGAIN this node is fetching its share, for which a transaction or script cannot wait";

    /// <exception cref="BudgetException">The command is refused.</exception>
    public Outcome Run(Key key, BudgetRequest request)
    {
        if (request.Verb == BudgetVerb.Create)
        {
            return Create(key, request);
        }

        Budget budget = Budget.Open(key);
        if (request.Verb == BudgetVerb.Reclaim)
        {
            return Outcome.Error("ERR BG.RECLAIM cannot run in a transaction or a script", Need.Members);
        }

        if (request is { Verb: BudgetVerb.Reserve } && budget.Settings.AmountMax is > 0 and long most && request.Amount > most)
        {
            return Outcome.Error($"ERR the amount exceeds the budget's MAXAMOUNT of {most}");
        }

        Receipt? receipt = request.RequestId is { } id ? budget.FindReceipt(id) : null;
        Token? token = request.Verb is BudgetVerb.Reserve or BudgetVerb.TopUp ? receipt?.Token : request.Token;
        if (token is { } known && (known.Generation != budget.Generation || known.Node != budget.Self))
        {
            return known.Generation == budget.Generation ? AtIssuer(budget, known) : Outcome.Error(BudgetErrors.TokenExpired);
        }

        if (custody.TryOpen(budget, out Account account))
        {
            return request.Verb == BudgetVerb.TopUp ? TopUp(budget, account, request.Amount!.Value)
                : request.Verb != BudgetVerb.Reserve ? Redeem(account, request)
                : receipt is { } earlier ? Repeat(account, earlier, request)
                : Reserve(budget, account, request);
        }

        return peers.Members.Count > 0 ? Outcome.Error(Fetching, Need.Account) : RunAlone(budget, request);
    }

    /// <summary>Writes a budget into an absent key.</summary>
    /// <returns>Its generation.</returns>
    public Dot Create(Key key, BudgetRequest request, IEnumerable<Holder> others)
    {
        if (Budget.TryOpen(key, out _))
        {
            throw new BudgetException(BudgetErrors.Exists);
        }

        Notify(key, "bg.create");
        return Budget.Create(key, request.Settings, request.Amount!.Value, [custody.Register(key), .. others.Take(Limits.BudgetAccountsMax - 1)]);
    }

    private static void Notify(Key key, string name) => key.Call.Notify(KeyspaceEvents.Module, name, key.Name);

    /// <summary>A reclaimed account has counted its tokens as spent.</summary>
    private static Outcome AtIssuer(Budget budget, Token token) => budget.FindLedger(token.Node) is { IsVacant: true } ledger && ledger.Term > token.Term
        ? Outcome.Error(BudgetErrors.TokenUsed)
        : Outcome.At(token.Node);

    private static Outcome TopUp(Budget budget, Account account, long amount)
    {
        long capacity = budget.ReadLedgers().Total(static ledger => ledger.Funded) + amount;
        if (capacity > Limits.BudgetCapacityMax)
        {
            throw new BudgetException($"ERR the capacity would exceed {Limits.BudgetCapacityMax}");
        }

        account.Ledger.Funded += amount;
        account.Ledger.Share += amount;
        account.Commit();
        Notify(budget.Key, "bg.topup");
        return Outcome.Integer(capacity);
    }

    private static Outcome Repeat(Account account, Receipt receipt, BudgetRequest request)
    {
        if (receipt.Amount != request.Amount)
        {
            throw new BudgetException("ERR the REQID was used with another amount");
        }

        // A receipt of an earlier term may be of a write that was never acknowledged, and is not in the ledger.
        if (account.HasExpired(receipt.Token) || (receipt.Token.Term != account.Ledger.Term && account.Find(receipt.Token) is null))
        {
            return Closed(account, receipt.Token);
        }

        account.Commit();
        return Outcome.Of(receipt);
    }

    private static Outcome Redeem(Account account, BudgetRequest request)
    {
        if (account.Find(request.Token) is not { } reservation)
        {
            return Closed(account, request.Token);
        }

        long left;
        if (request.Verb == BudgetVerb.Draw)
        {
            left = reservation.Remaining - request.Amount!.Value;
            account.Draw(reservation, left >= 0 ? request.Amount.Value : throw new BudgetException($"BUDGETEXHAUSTED the token has {reservation.Remaining} left"));
        }
        else
        {
            long spent = request.Verb == BudgetVerb.Release ? reservation.Drawn : request.Amount ?? reservation.Amount;
            if (spent < reservation.Drawn || spent > reservation.Amount)
            {
                throw new BudgetException($"ERR the spent amount must be from {reservation.Drawn} to {reservation.Amount}");
            }

            account.Settle(reservation, spent);
            left = reservation.Amount - spent;
        }

        account.Commit();
        Notify(account.Key, request.Verb == BudgetVerb.Draw ? "bg.draw" : request.Verb == BudgetVerb.Commit ? "bg.commit" : "bg.release");
        return Outcome.Integer(left);
    }

    /// <summary>A client may take <c>TOKENUSED</c> as proof of its commit, which therefore has to be synced.</summary>
    private static Outcome Closed(Account account, Token token)
    {
        if (account.HasExpired(token) || token.Deadline <= account.Ledger.ExpiredThrough)
        {
            account.Save(force: false);
            return Outcome.Error(BudgetErrors.TokenExpired);
        }

        account.Commit();
        return Outcome.Error(BudgetErrors.TokenUsed);
    }

    private Outcome Create(Key key, BudgetRequest request)
    {
        if (peers.Members.Count > 0 && !key.Exists)
        {
            return Outcome.Error("ERR BG.CREATE cannot run in a transaction or a script in a cluster", Need.Members);
        }

        Create(key, request, others: []);
        Budget.Open(key).Confirm();
        key.Call.SyncBeforeReply();
        return Outcome.Ok;
    }

    /// <summary>Without other members there is nobody to agree with.</summary>
    private Outcome RunAlone(Budget budget, BudgetRequest request)
    {
        if (request.Verb == BudgetVerb.Reserve && custody.IsInDoubt(budget, budget.FindLedger(budget.Self)))
        {
            return Outcome.Error($"BUDGETEXHAUSTED {BudgetErrors.ReasonOf(BudgetErrors.InDoubt(budget.Self))}");
        }

        custody.Advance(budget);
        custody.Advance(Budget.Open(budget.Key));
        return custody.IsHeld(Budget.Open(budget.Key)) ? Run(budget.Key, request) : Outcome.Error(BudgetErrors.Contended);
    }

    private Outcome Reserve(Budget budget, Account account, BudgetRequest request)
    {
        (long amount, Ledger ledger) = (request.Amount!.Value, account.Ledger);
        if (ledger.Free < amount || ledger.Tokens >= Limits.BudgetTokensMax)
        {
            account.Collect();
        }

        if (ledger.Free < amount || ledger.Tokens >= Limits.BudgetTokensMax)
        {
            account.Save(force: false);
            return ledger.Free < amount
                ? Short(budget, ledger, amount)
                : Outcome.Error($"ERR this node has {Limits.BudgetTokensMax} open tokens of the budget; commit or release some");
        }

        var receipt = new Receipt(account.Reserve(amount, request.Milliseconds ?? budget.Settings.TokenMilliseconds), amount);
        if (request.RequestId is { } id)
        {
            budget.Put(id, receipt);
        }

        account.Commit();
        Notify(budget.Key, "bg.reserve");
        bool hasHalved = BitOperations.LeadingZeroCount((ulong)ledger.Free) != BitOperations.LeadingZeroCount((ulong)(ledger.Free + amount));
        return Outcome.Of(receipt) with { IsLow = hasHalved && budget.ReadCurrentLedgers().Exists(other => Transfers.IsMuchRicher(other, ledger)) };
    }

    private Outcome Short(Budget budget, Ledger own, long amount)
    {
        List<Ledger> others = budget.ReadCurrentLedgers().FindAll(other => other.Node != own.Node);
        long available = own.Free + others.Total(other => peers.IsConnected(other.Node) ? other.Free : 0);
        Dot head = budget.Head;
        var supply = new Supply(available, [
            .. from other in others
               where !peers.IsConnected(other.Node)
               select (other, other.Head == head ? BudgetErrors.Unreachable(other.Node) : BudgetErrors.InDoubt(other.Node))]);
        return Outcome.Error(available >= amount ? Fetching : supply.ErrorFor(amount), peers.Members.Count == 0 ? Need.Nothing : Need.Share);
    }
}
