using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Accounts;

/// <summary>Decides whether this run holds its node's account, and takes the local steps of a change of holder. In a cluster, all members
/// must show the state that a step starts from.</summary>
internal sealed class Custody(RunHistory runs, INodeJournal journal)
{
    /// <summary>This run, for a ledger that is about to name it.</summary>
    public Holder Register(Key key)
    {
        runs.Register();
        return new Holder(key.Call.Origin, runs.Run);
    }

    public bool TryOpen(Budget budget, out Account account)
    {
        Ledger? ledger = budget.FindLedger(budget.Self);
        bool isHeld = budget.IsConfirmed && ledger is { Claims: 0 } && NamesThisRun(budget, ledger);
        account = isHeld ? new Account(budget, ledger!, journal.Synced) : default;
        return isHeld;
    }

    public bool IsHeld(Budget budget) => budget.IsConfirmed && budget.FindLedger(budget.Self) is { Claims: 0 } ledger && NamesThisRun(budget, ledger);

    /// <summary>Whether an account may have granted more than its ledger says. Only a copy, or this node's own account, can be judged.</summary>
    public bool IsInDoubt(Budget budget, Ledger? ledger) => ledger is { IsVacant: false } &&
        (ledger.Head != budget.Head || (ledger.Node == budget.Self && !runs.Covers(ledger)));

    /// <summary>Takes the next step towards holding this node's account: confirms the budget, and claims or activates the account.</summary>
    /// <exception cref="BudgetException">The account is in doubt, or cannot be opened.</exception>
    public void Advance(Budget budget)
    {
        Ledger? ledger = budget.FindLedger(budget.Self);
        if (IsInDoubt(budget, ledger))
        {
            throw new BudgetException(BudgetErrors.InDoubt(budget.Self));
        }

        if (!budget.IsConfirmed)
        {
            budget.Confirm();
        }

        if (ledger is null || !NamesThisRun(budget, ledger))
        {
            Claim(budget, ledger ?? NewLedger(budget));
        }
        else if (ledger.Claims > 0)
        {
            Activate(budget, ledger);
        }
    }

    /// <summary>Claims an account on the operator's word. Its open tokens count as spent.</summary>
    /// <param name="budget">The budget.</param>
    /// <param name="ledger">The account.</param>
    /// <param name="unrecorded">What it has granted beyond its ledger.</param>
    /// <returns>What is free in it.</returns>
    public long Force(Budget budget, Ledger ledger, long unrecorded)
    {
        List<Ledger> others = budget.ReadLedgers();
        Int128 share = ledger.Share + Reconcile(ledger, others);
        ledger.AdvanceTo(others.Select(static other => other.Window).Append(budget.Window).Max());

        // To have given more than its ledger owns, it must have been topped up.
        ledger.Funded = (long)Int128.Min(ledger.Funded + Int128.Max(-share, 0), RecordFields.NumberMax);
        ledger.Share = (long)Int128.Clamp(share, 0, RecordFields.NumberMax);
        (ledger.Spent, ledger.Reserved, ledger.Tokens) = (Math.Min(ledger.Share, ledger.Spent + ledger.Reserved), 0, 0);
        if (unrecorded > ledger.Free)
        {
            throw new BudgetException($"ERR only {ledger.Free} of the share of node {ledger.Node} is free; charge the rest to other nodes");
        }

        ledger.Spent += unrecorded;
        Claim(budget, ledger);
        return ledger.Free;
    }

    /// <summary>Completes this run's claim on another node's account, by moving its share into this node's.</summary>
    /// <returns>False if either account has another holder.</returns>
    public bool TryAbsorb(Budget budget, ushort node)
    {
        if (budget.FindLedger(node) is not { Claims: > 0 } ledger || !NamesThisRun(budget, ledger) || !TryOpen(budget, out Account own))
        {
            return false;
        }

        own.Ledger.AdvanceTo(ledger.Window);
        ledger.AdvanceTo(own.Ledger.Window);
        own.Ledger.Share += ledger.Share;
        own.Ledger.Spent += ledger.Spent;
        own.Commit();
        (ledger.Share, ledger.Spent, ledger.Holder) = (0, 0, default);
        Activate(budget, ledger);
        return true;
    }

    /// <summary>Raises a ledger's totals to what the other accounts have recorded.</summary>
    /// <returns>The change of its share that this implies.</returns>
    private static Int128 Reconcile(Ledger ledger, List<Ledger> others)
    {
        Int128 change = 0;
        foreach (Ledger other in others.Where(other => other.Transfers.ContainsKey(ledger.Node)))
        {
            (Int128 received, Int128 sent) = (Int128.Max(other.InTransitTo(ledger), 0), Int128.Max(-ledger.InTransitTo(other), 0));
            TransferTotals totals = ledger.With(other.Node);
            ledger.Transfers[other.Node] = new TransferTotals(totals.Given + sent, totals.Taken + received);
            change += received - sent;
        }

        return change;
    }

    private static Ledger NewLedger(Budget budget)
    {
        List<Ledger> others = budget.ReadLedgers();
        if (others.Count >= Limits.BudgetAccountsMax)
        {
            throw new BudgetException($"ERR a budget has shares on at most {Limits.BudgetAccountsMax} nodes");
        }

        // If a flush has removed an earlier ledger, what that took must not be taken again.
        var ledger = new Ledger(budget.Self);
        _ = Reconcile(ledger, others);
        return ledger;
    }

    private static void Activate(Budget budget, Ledger ledger)
    {
        List<Reservation> stored = budget.ReadReservations(ledger);
        List<Reservation> open = stored.FindAll(one => ledger.Tokens > 0 && one.Token.Serial <= ledger.Version);
        long reserved = open.Total(one => one.Window == ledger.Window ? one.Remaining : 0);
        if (reserved > ledger.Reserved || open.Count > ledger.Tokens)
        {
            throw new BudgetException($"TRYAGAIN the tokens of node {ledger.Node} are not replicated yet");
        }

        foreach (Reservation reservation in stored)
        {
            budget.Remove(ledger, reservation.Token);
        }

        // Adding the claims lets this outrank the activation of an earlier claim too.
        (ledger.Term, ledger.Claims) = (ledger.Term + ledger.Claims, 0);
        foreach (Reservation reservation in open)
        {
            budget.Put(ledger, reservation, isNew: false);
        }

        (ledger.Spent, ledger.Reserved, ledger.Tokens) = (ledger.Spent + ledger.Reserved - reserved, reserved, open.Count);
        budget.Put(ledger);
    }

    private bool NamesThisRun(Budget budget, Ledger ledger) => ledger.Head == budget.Head && ledger.Holder == new Holder(budget.Key.Call.Origin, runs.Run);

    private void Claim(Budget budget, Ledger ledger)
    {
        (ledger.Holder, ledger.Head, ledger.SyncedPosition) = (Register(budget.Key), budget.Head, journal.Synced);
        ledger.Claims++;
        budget.Put(ledger);
    }
}
