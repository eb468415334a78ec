using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Budgets.Records;

/// <summary>A budget for DUMP and backups: <c>settings | capacity | spent and reserved | window</c>. The original may have been used since, so
/// it is restored as one account in doubt.</summary>
internal static class BudgetDump
{
    public static RdbForm Form { get; } = RdbForm.OfModule(new RdbModuleType("mkvbudget", version: 0), Save, Load).AsPrivate();

    private static void Save(Key key, RdbModuleWriter writer)
    {
        if (!Budget.TryOpen(key, out Budget budget))
        {
            // Its records are not in memory, and the call runs again.
            return;
        }

        List<Ledger> ledgers = budget.ReadLedgers();
        long window = ledgers.Select(static ledger => ledger.Window).DefaultIfEmpty().Max();
        ledgers.ForEach(ledger => ledger.AdvanceTo(window));
        long capacity = ledgers.Total(static ledger => ledger.Funded);
        writer.WriteString(budget.Settings.ToBytes());
        writer.WriteInt64(capacity);
        writer.WriteInt64(Math.Min(capacity, ledgers.Total(static ledger => ledger.Spent + ledger.Reserved)));
        writer.WriteInt64(window);
    }

    private static void Load(ref RdbModuleReader reader, Key key)
    {
        var settings = BudgetSettings.Read(reader.ReadString());
        (ulong capacity, ulong spent, ulong window) = (reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUInt64());
        if (capacity > RecordFields.NumberMax / 2 || spent > capacity || window > RecordFields.NumberMax)
        {
            throw RecordFields.Invalid();
        }

        (Dot generation, Origin origin) = (key.Dot, key.Call.Origin);
        var ledger = new Ledger(origin.Node)
        {
            Holder = new Holder(origin, Run: 0),
            Funded = (long)capacity,
            Share = (long)capacity,
            Spent = (long)spent,
            Window = (long)window,
        };
        key.Put(BudgetRecords.Head, RecordNames.Generation(generation), settings.ToBytes());
        key.Put(BudgetRecords.Ledgers, RecordNames.Account(generation, origin.Node), ledger.ToBytes());
    }
}
