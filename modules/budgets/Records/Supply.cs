namespace Marekvs.Modules.Budgets.Records;

/// <summary>What the usable accounts have free, if that is too little for a reservation.</summary>
/// <param name="Available">That amount; <see cref="long.MaxValue"/> if it is worth trying again.</param>
/// <param name="Unusable">The other accounts as recorded here, each with the error that says why it cannot give.</param>
internal sealed record Supply(long Available, List<(Ledger Ledger, string Error)> Unusable)
{
    public static Supply Enough { get; } = new(long.MaxValue, []);

    /// <summary><c>TRYAGAIN</c> if the accounts that are only temporarily unusable may have the rest, else <c>BUDGETEXHAUSTED</c>.</summary>
    public string ErrorFor(long amount)
    {
        List<(Ledger Ledger, string Error)> away = Unusable.FindAll(static one => BudgetErrors.IsTemporary(one.Error) && one.Ledger.Unspent > 0);
        if (away.Count > 0 && Available + away.Total(static one => one.Ledger.Unspent) >= amount)
        {
            return away.MaxBy(static one => one.Ledger.Unspent).Error;
        }

        long withheld = Unusable.Total(static one => one.Ledger.Free);
        return $"BUDGETEXHAUSTED {Available} available" + (withheld > 0 ? $"; another {withheld} is on unreachable nodes or in doubt" : "");
    }
}
