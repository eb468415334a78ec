using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Budgets.Accounts;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Peers;

/// <summary>
/// Moves shares to this node's account, and gives them to others.
/// <code>
/// request   generation | receiver u16 | taken so far | needed | wanted | whether to complete incoming transfers first u8
/// answer    the giver's ledger
/// </code>
/// </summary>
internal sealed class Transfers(ushort self, Custody custody, KeySteps steps, IPeerChannel peers, INodeJournal journal, Agreement agreement)
{
    /// <summary>The factor, and the least difference, at which a share moves without being needed yet.</summary>
    private const int Imbalance = 4;

    private readonly SharedAttempts<Supply> _attempts = new();

    public static bool IsMuchRicher(Ledger other, Ledger own) => other.Free / Imbalance > own.Free;

    /// <summary>Tries once to get the free amount of this node's account up to an amount.</summary>
    /// <param name="at">The key.</param>
    /// <param name="amount">The amount.</param>
    /// <param name="patience">The command's.</param>
    /// <param name="polls">Whether to ask all nodes first, even if this node's copy shows enough.</param>
    public Task<Supply> BorrowAsync(BudgetKey at, long amount, Patience patience, bool polls) => _attempts.RunAsync(
        at,
        async () =>
        {
            patience.Check();
            if (await ReadAsync(at) is not { } view || view.Own.Free >= amount)
            {
                return Supply.Enough;
            }

            List<Ledger> givers = view.Others.FindAll(other => peers.IsConnected(other.Node));
            if (polls || view.Own.Free + givers.Total(static giver => giver.Free) < amount)
            {
                (givers, Dictionary<ushort, string> errors) = await AskAsync(at, view, givers.ConvertAll(static giver => (giver.Node, 0L, 0L)));
                if (await ReadAsync(at) is not { } later || later.Generation != view.Generation)
                {
                    return Supply.Enough;
                }

                view = later;
                if (Available([view.Own, .. givers]) is var available && available < amount)
                {
                    return new Supply(available, [
                        .. from other in view.Others
                           where !givers.Exists(giver => giver.Node == other.Node)
                           select (other, errors.GetValueOrDefault(other.Node, BudgetErrors.Unreachable(other.Node)))]);
                }
            }

            await AskAsync(at, view, Plan(view.Own, givers, amount));
            return Supply.Enough;
        },
        supply => supply.Available < amount);

    /// <summary>Evens out the free amounts of this node and the richest one, if they differ much.</summary>
    public async Task RebalanceAsync(BudgetKey at)
    {
        if (await ReadAsync(at) is { } view &&
            view.Others.Where(other => peers.IsConnected(other.Node)).MaxBy(static other => other.Free) is { } richest && IsMuchRicher(richest, view.Own))
        {
            await AskAsync(at, view, [(richest.Node, 0, (richest.Free - view.Own.Free) / 2)]);
        }
    }

    /// <summary>Takes all that another node has free.</summary>
    /// <returns>The amount.</returns>
    /// <exception cref="BudgetException">That node does not give it.</exception>
    public async Task<long> DrainAsync(BudgetKey at, ushort node)
    {
        View view = await ReadAsync(at) ?? throw new BudgetException(BudgetErrors.Contended);
        Ledger giver = await AskAsync(at, view, node, RecordFields.NumberMax, wanted: 0, completes: true);
        return (long)Int128.Clamp(giver.InTransitTo(view.Own), 0, RecordFields.NumberMax);
    }

    /// <summary>Gives what another node asks for, as far as it is free.</summary>
    public async Task<byte[]> AnswerAsync(BudgetKey at, byte[] body, Patience patience)
    {
        var request = Request.Read(body);
        if (await agreement.OpenAccountAsync(at, patience) is { Length: > 0 } error)
        {
            throw new BudgetException(error);
        }

        if (request.Completes && await ReadAsync(at) is { } view)
        {
            // The reply to an earlier request was lost, or is on its way.
            await AskAsync(
                at, view, [.. view.Others.Where(other => other.InTransitTo(view.Own) > 0).Select(static other => (other.Node, 0L, 0L))], completes: false);
        }

        Ledger ledger = await steps.WriteAsync(at, key =>
        {
            Budget budget = Budget.Open(key);
            if (budget.Generation != request.Generation || request.Receiver == self || !custody.TryOpen(budget, out Account account))
            {
                throw new BudgetException(BudgetErrors.Contended);
            }

            account.Collect();
            long free = account.Ledger.Free;
            account.Give(request.Receiver, Math.Min(free, Math.Max(request.Needed, Math.Min(request.Wanted, free / 2))));
            account.Save(force: account.Ledger.Free != free);
            return account.Ledger;
        });
        if (ledger.With(request.Receiver).Given > request.Taken)
        {
            await journal.WhenSyncedAsync();
        }

        return ledger.ToBytes();
    }

    /// <summary>Transfers between the ledgers count once, whichever of their two ends was read first.</summary>
    private static long Available(List<Ledger> ledgers)
    {
        Int128 sum = 0;
        foreach (Ledger ledger in ledgers)
        {
            sum = ledgers.Aggregate(sum + ledger.Free, (total, other) => total + ledger.InTransitTo(other));
        }

        return (long)Int128.Clamp(sum, 0, RecordFields.NumberMax);
    }

    /// <summary>Asks the richest first, and for a surplus too, so that the next reservations need no round trip.</summary>
    private static List<(ushort Node, long Needed, long Wanted)> Plan(Ledger own, List<Ledger> givers, long amount)
    {
        List<(ushort, long, long)> plan = [];
        long missing = amount - own.Free;
        foreach (Ledger giver in givers.OrderByDescending(static giver => giver.Free).TakeWhile(giver => missing > 0 && giver.Free > 0))
        {
            plan.Add((giver.Node, Math.Min(missing, giver.Free), giver.Free / 2));
            missing -= giver.Free;
        }

        return plan;
    }

    private Task<View?> ReadAsync(BudgetKey at) => steps.ReadAsync(at, key =>
    {
        Budget budget = Budget.Open(key);
        List<Ledger> ledgers = budget.ReadCurrentLedgers();
        return custody.IsHeld(budget) && ledgers.Find(ledger => ledger.Node == self) is { } own
            ? new View(budget.Generation, own, ledgers.FindAll(ledger => ledger != own && !ledger.IsVacant))
            : null;
    });

    /// <returns>The ledgers of the nodes that answered, and the errors of the others.</returns>
    private async Task<(List<Ledger> Givers, Dictionary<ushort, string> Errors)> AskAsync(
        BudgetKey at, View view, List<(ushort Node, long Needed, long Wanted)> plan, bool completes = true)
    {
        List<Ledger> givers = [];
        Dictionary<ushort, string> errors = [];
        foreach ((ushort node, Task<Ledger> asked) in plan.ConvertAll(one => (one.Node, AskAsync(at, view, one.Node, one.Needed, one.Wanted, completes))))
        {
            try
            {
                givers.Add(await asked);
            }
            catch (BudgetException e)
            {
                errors[node] = e.Message;
            }
        }

        return (givers, errors);
    }

    private async Task<Ledger> AskAsync(BudgetKey at, View view, ushort node, long needed, long wanted, bool completes)
    {
        var request = new Request(view.Generation, self, view.Own.With(node).Taken, needed, wanted, completes);
        Answer answer = await peers.AskAsync(node, MessageKind.Transfer, at, request.ToBytes());
        var giver = Ledger.Read(answer.Body ?? throw new BudgetException(answer.Error));
        return giver.With(self).Given > request.Taken ? await steps.WriteAsync(at, key => Take(key, view.Generation, giver)) : giver;
    }

    private Ledger Take(Key key, Dot generation, Ledger giver)
    {
        // A giver whose account has been claimed since may have been written off without this transfer.
        Budget budget = Budget.Open(key);
        if (budget.Generation != generation || giver.Head != budget.Head || !custody.TryOpen(budget, out Account account) ||
            (budget.FindLedger(giver.Node) is { } known && (known.Term, known.Claims).CompareTo((giver.Term, giver.Claims)) > 0))
        {
            throw new BudgetException(BudgetErrors.Contended);
        }

        account.Take(giver);
        account.Save(force: false);
        return giver;
    }

    private sealed record View(Dot Generation, Ledger Own, List<Ledger> Others);

    private readonly record struct Request(Dot Generation, ushort Receiver, Int128 Taken, long Needed, long Wanted, bool Completes)
    {
        public static Request Read(byte[] body)
        {
            var reader = new RecordReader(body);
            return new Request(reader.ReadDot(), reader.ReadUInt16(), (Int128)reader.ReadVarint(), reader.ReadNumber(), reader.ReadNumber(), reader.ReadByte() != 0);
        }

        public byte[] ToBytes()
        {
            var writer = new RecordWriter(64);
            writer.WriteDot(Generation);
            writer.WriteUInt16(Receiver);
            writer.WriteVarint((UInt128)Taken);
            writer.WriteNumber(Needed);
            writer.WriteNumber(Wanted);
            writer.WriteByte(Completes ? (byte)1 : (byte)0);
            return writer.ToArray();
        }
    }
}
