using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Budgets.Records;

/// <summary>The records of the generation that counts in a key: the latest confirmed one, or else the latest.</summary>
internal readonly ref struct Budget
{
    private Budget(Key key, Dot generation, Dot head, BudgetSettings settings, bool isConfirmed)
    {
        Key = key;
        (Generation, Head, Settings, IsConfirmed) = (generation, head, settings, isConfirmed);
    }

    public Key Key { get; }

    public Dot Generation { get; }

    /// <inheritdoc cref="Ledger.Head"/>
    public Dot Head { get; }

    public BudgetSettings Settings { get; }

    /// <summary>As it was when the budget was opened.</summary>
    public bool IsConfirmed { get; }

    public ushort Self => Key.Call.Origin.Node;

    public long Now => Key.Call.Now;

    public long Window => Settings.WindowAt(Now);

    /// <exception cref="BudgetException">The key is absent, or has another type.</exception>
    public static Budget Open(Key key) => TryOpen(key, out Budget budget) ? budget : throw new BudgetException(BudgetErrors.NoBudget);

    /// <exception cref="BudgetException">The key has another type.</exception>
    public static bool TryOpen(Key key, out Budget budget)
    {
        budget = default;
        if (key.Type is not { } type)
        {
            return false;
        }

        if (type != BudgetRecords.Type)
        {
            throw new BudgetException(Encoding.ASCII.GetString(RespErrors.WrongType));
        }

        bool isFound = false;
        for (ElementCursor heads = key.Scan(BudgetRecords.Head); heads.MoveNext(); isFound = true)
        {
            (Dot generation, Dot head, BudgetSettings settings) = (RecordNames.GenerationIn(heads.Element), heads.Value.Dot, BudgetSettings.Read(heads.Value.Payload));
            bool isConfirmed = key.TryGet(BudgetRecords.Confirmation, RecordNames.Generation(generation), out _);
            if (isConfirmed || !budget.IsConfirmed)
            {
                budget = new Budget(key, generation, head, settings, isConfirmed);
            }
        }

        return isFound;
    }

    /// <summary>Writes an unconfirmed budget into an absent key, and splits its capacity evenly.</summary>
    /// <param name="key">The key.</param>
    /// <param name="settings">The options.</param>
    /// <param name="capacity">The capacity.</param>
    /// <param name="holders">One per node. The first also gets the remainder.</param>
    /// <returns>The generation.</returns>
    public static Dot Create(Key key, BudgetSettings settings, long capacity, IReadOnlyList<Holder> holders)
    {
        Dot generation = key.Dot;
        key.Put(BudgetRecords.Head, RecordNames.Generation(generation), settings.ToBytes());
        Budget budget = Open(key);
        foreach ((int index, Holder holder) in holders.Index())
        {
            long share = (capacity / holders.Count) + (index == 0 ? capacity % holders.Count : 0);
            budget.Put(new Ledger(holder.Origin.Node) { Holder = holder, Head = budget.Head, Funded = share, Share = share });
        }

        return generation;
    }

    /// <summary>Makes the generation usable, and removes those that were created concurrently.</summary>
    public void Confirm()
    {
        Key.Put(BudgetRecords.Confirmation, RecordNames.Generation(Generation), []);
        List<Dot> generations = [];
        for (ElementCursor heads = Key.Scan(BudgetRecords.Head); heads.MoveNext();)
        {
            generations.Add(RecordNames.GenerationIn(heads.Element));
        }

        generations.Remove(Generation);
        foreach (Dot loser in generations)
        {
            Key.Remove(BudgetRecords.Head, RecordNames.Generation(loser));
        }
    }

    public Ledger? FindLedger(ushort node) =>
        Key.TryGet(BudgetRecords.Ledgers, RecordNames.Account(Generation, node), out ElementValue value) ? Ledger.Read(value.Payload) : null;

    public List<Ledger> ReadLedgers()
    {
        List<Ledger> ledgers = [];
        byte[] prefix = RecordNames.Generation(Generation);
        for (ElementCursor walk = Key.Scan(BudgetRecords.Ledgers, prefix); walk.MoveNext() && walk.Element.StartsWith(prefix);)
        {
            ledgers.Add(Ledger.Read(walk.Value.Payload));
        }

        return ledgers;
    }

    /// <summary>The ledgers, advanced to the current window; not to be written.</summary>
    public List<Ledger> ReadCurrentLedgers()
    {
        (List<Ledger> ledgers, long window) = (ReadLedgers(), Window);
        ledgers.ForEach(ledger => ledger.AdvanceTo(window));
        return ledgers;
    }

    public void Put(Ledger ledger) => Key.Put(BudgetRecords.Ledgers, RecordNames.Account(Generation, ledger.Node), ledger.ToBytes());

    public Reservation? FindReservation(Ledger ledger, Token token) =>
        Key.TryGet(BudgetRecords.Reservations, RecordNames.Reservation(token, ledger.Term), out ElementValue value) ? Reservation.Read(token, value.Payload) : null;

    /// <summary>An account's reservations in the order of their deadlines.</summary>
    /// <param name="ledger">The account.</param>
    /// <param name="through">The latest deadline.</param>
    /// <param name="most">The greatest number.</param>
    public List<Reservation> ReadReservations(Ledger ledger, long through = long.MaxValue, int most = int.MaxValue)
    {
        List<Reservation> found = [];
        byte[] prefix = RecordNames.Term(Generation, ledger.Node, ledger.Term);
        ElementCursor walk = Key.Scan(BudgetRecords.Reservations, prefix);
        while (found.Count < most && walk.MoveNext() && walk.Element.StartsWith(prefix) && RecordNames.TokenIn(walk.Element) is var token && token.Deadline <= through)
        {
            found.Add(Reservation.Read(token, walk.Value.Payload));
        }

        return found;
    }

    /// <param name="ledger">The account.</param>
    /// <param name="reservation">The record.</param>
    /// <param name="isNew">Whether its name is unused, so that the store need not be asked.</param>
    public void Put(Ledger ledger, Reservation reservation, bool isNew) =>
        Key.Put(BudgetRecords.Reservations, RecordNames.Reservation(reservation.Token, ledger.Term), reservation.ToBytes(), new PutOptions(isNew: isNew));

    public bool Remove(Ledger ledger, Token token) => Key.Remove(BudgetRecords.Reservations, RecordNames.Reservation(token, ledger.Term));

    /// <summary>This node's receipt for a request ID, or else another node's.</summary>
    public Receipt? FindReceipt(byte[] requestId)
    {
        Receipt? found = null;
        byte[] prefix = RecordNames.Request(Generation, requestId);
        for (ElementCursor walk = Key.Scan(BudgetRecords.Receipts, prefix); found?.Token.Node != Self && walk.MoveNext() && walk.Element.StartsWith(prefix);)
        {
            found = Receipt.Read(walk.Value.Payload);
        }

        return found;
    }

    public void Put(byte[] requestId, Receipt receipt) =>
        Key.Put(BudgetRecords.Receipts, RecordNames.Receipt(Generation, requestId, Self), receipt.ToBytes(), new PutOptions(receipt.Token.Deadline));
}
