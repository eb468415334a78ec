using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Budgets.Records;

/// <summary>The key type and its record kinds; see <see cref="RecordNames"/>.</summary>
internal static class BudgetRecords
{
    /// <summary>Written once, so that its dot tells a budget from its copies.</summary>
    public static readonly RecordKind Head = new(58, "budget")
    {
        Test = static (name, payload) => name.Length == RecordNames.GenerationBytes && BudgetSettings.Read(payload) != default,
    };

    /// <summary>Says that all members have shown this generation.</summary>
    public static readonly RecordKind Confirmation = new(59, "budget confirmation")
    {
        IsDependent = true,
        Test = static (name, payload) => name.Length == RecordNames.GenerationBytes && payload.IsEmpty,
    };

    public static readonly RecordKind Ledgers = new(60, "budget ledger", Ledger.Merge)
    {
        IsDependent = true,
        Copy = CopyLedger,
        Test = static (name, payload) => name.Length == RecordNames.AccountBytes && Ledger.Read(payload).Node == RecordNames.NodeIn(name),
    };

    public static readonly RecordKind Reservations = new(61, "budget reservation")
    {
        IsDependent = true,
        Test = static (name, payload) => name.Length == RecordNames.ReservationBytes && Reservation.Read(default, payload).Amount > 0,
    };

    public static readonly RecordKind Receipts = new(62, "budget receipt")
    {
        IsDependent = true,
        Test = static (name, payload) => name.Length > RecordNames.AccountBytes && Receipt.Read(payload).Amount > 0,
    };

    public static readonly KeyType Type = new("budget", order: 110, isSingle: false, static _ => "raw", Head, Confirmation, Ledgers, Reservations, Receipts)
    {
        Rdb = BudgetDump.Form,
        FindGarbage = FindGarbage,
    };

    /// <summary>Only a standalone node knows that nobody goes on using a key that it has moved. Heads are copied first.</summary>
    private static void CopyLedger(Key source, ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, Key destination)
    {
        var ledger = Ledger.Read(payload);
        ReadOnlySpan<byte> generation = name[..RecordNames.GenerationBytes];
        bool isMoved = source.Call is { IsAlone: true, IsMoving: true } && source.TryGet(Head, generation, out ElementValue old) && old.Dot == ledger.Head;
        ledger.Head = isMoved && destination.TryGet(Head, generation, out ElementValue head) ? head.Dot : default;
        destination.Put(Ledgers, name, ledger.ToBytes());
    }

    private static List<Garbage> FindGarbage(Key key, IReadOnlyList<(RecordKind Kind, byte[] Name)> records)
    {
        List<Garbage> garbage = [];
        foreach ((RecordKind kind, byte[] name) in records)
        {
            if (!key.TryGet(Head, name.AsSpan(0, RecordNames.GenerationBytes), out _) || (kind == Reservations && IsOfEarlierTerm(key, name)))
            {
                garbage.Add(new Garbage(kind, name));
            }
        }

        return garbage;
    }

    private static bool IsOfEarlierTerm(Key key, byte[] name) =>
        key.TryGet(Ledgers, name.AsSpan(0, RecordNames.AccountBytes), out ElementValue ledger) &&
        new RecordReader(ledger.Payload).ReadVarint() > RecordNames.TermIn(name);
}
