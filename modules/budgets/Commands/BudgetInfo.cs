using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Budgets.Accounts;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Commands;

/// <summary>The reply to <c>BG.INFO</c>, from this node's copy.</summary>
internal static class BudgetInfo
{
    public static void Write(Budget budget, Custody custody, RespWriter writer)
    {
        List<Ledger> ledgers = budget.ReadCurrentLedgers();
        HashSet<Ledger> inDoubt = [];
        foreach (Ledger ledger in ledgers)
        {
            if (custody.IsInDoubt(budget, ledger))
            {
                inDoubt.Add(ledger);
            }
            else
            {
                // Their holder removes expired tokens only at its next write.
                List<Reservation> expired = budget.ReadReservations(ledger, budget.Now);
                ledger.Reserved = Math.Max(0, ledger.Reserved - expired.Total(one => one.Window == ledger.Window ? one.Remaining : 0));
                ledger.Tokens = Math.Max(0, ledger.Tokens - expired.Count);
            }
        }

        // Ledgers of different ages can both count an amount that was released at one node and then reserved at another.
        (long capacity, long spent) = (ledgers.Total(static ledger => ledger.Funded), ledgers.Total(static ledger => ledger.Spent));
        long reserved = Math.Min(ledgers.Total(static ledger => ledger.Reserved), Math.Max(0, capacity - spent));
        writer.Map(9);
        Write(writer, "capacity", capacity);
        Write(writer, "reserved", reserved);
        Write(writer, "spent", spent);
        Write(writer, "available", Math.Max(0, capacity - spent - reserved - inDoubt.Total(static ledger => ledger.Free)));
        Write(writer, "tokens", ledgers.Total(static ledger => ledger.Tokens));
        Write(writer, "ttl", budget.Settings.TokenMilliseconds);
        Write(writer, "maxamount", budget.Settings.AmountMax);
        Write(writer, "window", budget.Settings.WindowMilliseconds);
        writer.Bulk("nodes");
        ledgers.RemoveAll(static ledger => ledger.IsVacant);
        writer.Array(ledgers.Count);
        foreach (Ledger ledger in ledgers)
        {
            writer.Map(5);
            Write(writer, "node", ledger.Node);
            Write(writer, "reserved", ledger.Reserved);
            Write(writer, "spent", ledger.Spent);
            Write(writer, "free", ledger.Free);
            Write(writer, "in-doubt", inDoubt.Contains(ledger) ? 1 : 0);
        }
    }

    private static void Write(RespWriter writer, string name, long number)
    {
        writer.Bulk(name);
        writer.Integer(number);
    }
}
