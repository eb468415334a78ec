using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Accounts;

/// <summary>The account that this node holds, within one call. Changes to the ledger count only after <see cref="Save"/>.</summary>
internal readonly ref struct Account
{
    /// <summary>More than a command adds, so expired tokens do not pile up.</summary>
    private const int ExpiredPerWrite = 8;

    private readonly Budget _budget;
    private readonly long _syncedPosition;
    private readonly (long Window, long Tokens, long Share) _opened;

    public Account(Budget budget, Ledger ledger, long syncedPosition)
    {
        _budget = budget;
        (Ledger, _syncedPosition, _opened) = (ledger, syncedPosition, (ledger.Window, ledger.Tokens, ledger.Share));
        ledger.AdvanceTo(budget.Window);
        Expire(ExpiredPerWrite);
    }

    public Ledger Ledger { get; }

    public Key Key => _budget.Key;

    /// <summary>Follows the call's timestamp, so that not even a call that was rolled back has used a token's name.</summary>
    private long NextVersion => Math.Max(Ledger.Version + 1, (long)Key.Dot.Stamp.Value);

    /// <summary>Finds all that is free without asking other nodes: expired tokens, and transfers from reclaimed accounts.</summary>
    public void Collect()
    {
        Expire(int.MaxValue);
        foreach (Ledger other in _budget.ReadLedgers())
        {
            if (other.IsVacant && other.Head == _budget.Head)
            {
                Take(other);
            }
        }
    }

    /// <summary>Issues a token for an amount that is free. The next save must follow.</summary>
    public Token Reserve(long amount, long milliseconds)
    {
        Invariant.That(amount <= Ledger.Free && Ledger.Tokens < Limits.BudgetTokensMax, "an account grants only what is free");
        Key.RenewDot();
        var token = new Token(_budget.Generation, Ledger.Node, _budget.Now + milliseconds, Ledger.Term, NextVersion);
        _budget.Put(Ledger, new Reservation(token, amount, Drawn: 0, Ledger.Window), isNew: true);
        Ledger.Reserved += amount;
        Ledger.Tokens++;
        return token;
    }

    public bool HasExpired(Token token) => token.Deadline <= _budget.Now;

    /// <summary>Null if the token is settled or has expired.</summary>
    public Reservation? Find(Token token) => HasExpired(token) ? null : _budget.FindReservation(Ledger, token);

    public void Draw(Reservation reservation, long amount)
    {
        Charge(reservation, unreserved: amount, spent: amount);
        _budget.Put(Ledger, reservation with { Drawn = reservation.Drawn + amount }, isNew: false);
    }

    /// <summary>Ends a reservation.</summary>
    /// <param name="reservation">An open one.</param>
    /// <param name="spent">Its total, including what was drawn.</param>
    public void Settle(Reservation reservation, long spent)
    {
        // A record that is only on disk stays until the call runs again, and must not be counted twice meanwhile.
        if (_budget.Remove(Ledger, reservation.Token))
        {
            Charge(reservation, unreserved: reservation.Remaining, spent: spent - reservation.Drawn);
            Ledger.Tokens--;
        }
    }

    public void Give(ushort to, long amount)
    {
        Invariant.That(amount <= Ledger.Free, "an account gives only what is free");
        if (amount > 0)
        {
            TransferTotals totals = Ledger.With(to);
            Ledger.Transfers[to] = totals with { Given = totals.Given + amount };
            Ledger.Share -= amount;
        }
    }

    /// <summary>Credits what another account has given.</summary>
    /// <param name="giver">A state of its ledger that it cannot lose.</param>
    public void Take(Ledger giver)
    {
        Int128 amount = giver.InTransitTo(Ledger);
        if (amount > 0 && amount <= RecordFields.NumberMax - Ledger.Share)
        {
            // The giver may have spent it in all earlier windows.
            Ledger.AdvanceTo(giver.Window);
            Ledger.Transfers[giver.Node] = Ledger.With(giver.Node) with { Taken = giver.With(Ledger.Node).Given };
            Ledger.Share += (long)amount;
        }
    }

    /// <summary>Writes the ledger, and holds the reply until it is synced.</summary>
    public void Commit()
    {
        Save(force: true);
        Key.Call.SyncBeforeReply();
    }

    /// <summary>Writes the ledger.</summary>
    /// <param name="force">False to do so only after a refill, an expiry or a credit, whose work a refused command should not leave to the next.</param>
    public void Save(bool force)
    {
        if (force || _opened != (Ledger.Window, Ledger.Tokens, Ledger.Share))
        {
            Ledger.Version = NextVersion;
            Ledger.SyncedPosition = _syncedPosition;
            _budget.Put(Ledger);
        }
    }

    private void Charge(Reservation reservation, long unreserved, long spent)
    {
        if (reservation.Window == Ledger.Window)
        {
            Ledger.Reserved -= unreserved;
            Ledger.Spent += spent;
        }
    }

    private void Expire(int most)
    {
        foreach (Reservation expired in _budget.ReadReservations(Ledger, _budget.Now, most))
        {
            Settle(expired, expired.Drawn);
            Ledger.ExpiredThrough = Math.Max(Ledger.ExpiredThrough, expired.Token.Deadline);
        }
    }
}
