using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Tests.Budgets;

[TestClass]
public sealed class BudgetRecordTests
{
    private static readonly Dot Generation = new(new Stamp(0x0102030405060708), new Origin(1, 2));
    private static readonly Token Token = new(Generation, Node: 3, Deadline: 4, Term: 5, Serial: 6);

    [TestMethod]
    public void Ledgers_Merge_AsAJoin_InWhichTheHigherRankWins()
    {
        var random = new Random(1);
        for (int round = 0; round < 5000; round++)
        {
            (byte[] a, byte[] b, byte[] c) = (Draw(random), Draw(random), Draw(random));
            CollectionAssert.AreEqual(a, Join(a, a));
            CollectionAssert.AreEqual(Join(a, b), Join(b, a));
            CollectionAssert.AreEqual(Join(Join(a, b), c), Join(a, Join(b, c)));
            Assert.AreEqual(new[] { RankOf(a), RankOf(b) }.Max(), RankOf(Join(a, b)));
        }
    }

    [TestMethod]
    public void Formats_ArePinned()
    {
        var ledger = new Ledger(3) { Term = 1, Claims = 2, Version = 300, Holder = new Holder(new Origin(3, 7), Run: 9), Head = Generation, Funded = 5, Share = 4, Spent = 1 };
        ledger.Transfers[2] = new TransferTotals(Given: 6, Taken: 5);
        Assert.AreEqual(
            "0102AC02" + "0300" + "07000300" + "0900000000000000" + "080706050403020102000100" + "0005040100000000" + "0102000605", Convert.ToHexString(ledger.ToBytes()));
        Assert.AreEqual(
            "010203040506070800010002" + "0003" + "00000007" + "0000000000000004" + "00000005" + "0000000000000006",
            Convert.ToHexString(RecordNames.Reservation(Token, term: 7)));
        Assert.AreEqual("010203", Convert.ToHexString(new BudgetSettings(1, 2, 3).ToBytes()));
        Assert.AreEqual("030201", Convert.ToHexString(new Reservation(Token, Amount: 3, Drawn: 2, Window: 1).ToBytes()));
        Assert.AreEqual(Token, Token.Parse(Token.ToText()));
    }

    [TestMethod]
    public void MutatedRecords_AreValidOrRefused()
    {
        (RecordKind Kind, byte[] Name, byte[] Payload)[] samples =
        [
            (BudgetRecords.Head, RecordNames.Generation(Generation), new BudgetSettings(1000, 5, 1000).ToBytes()),
            (BudgetRecords.Ledgers, RecordNames.Account(Generation, 3), Draw(new Random(1))),
            (BudgetRecords.Reservations, RecordNames.Reservation(Token, 5), new Reservation(Token, 300, 2, 1).ToBytes()),
            (BudgetRecords.Receipts, RecordNames.Receipt(Generation, [1], 3), new Receipt(Token, 300).ToBytes()),
        ];
        var random = new Random(1);
        foreach ((RecordKind kind, byte[] name, byte[] payload) in samples)
        {
            Assert.IsTrue(kind.Test!(name, payload));
            int refused = Enumerable.Range(0, 2000).Count(_ => !Passes(kind, random.Next(4) == 0 ? Mutate(name, random) : name, Mutate(payload, random)));
            Assert.IsGreaterThan(200, refused, kind.Name);
        }
    }

    [TestMethod]
    public async Task MutatedDumpsTokensAndRequests_EndInCleanErrors()
    {
        await using var budgets = new StandaloneBudgets();
        budgets.Runner.Run("BG.CREATE k 1000 MODE WINDOW 500");
        byte[] token = Encoding.Latin1.GetBytes(budgets.Runner.Run("BG.RESERVE k 300").Split("\r\n")[2]);
        byte[] dump = Encoding.Latin1.GetBytes(RespReading.String(budgets.Runner.Run("DUMP k")));
        byte[][] requests = [[1, 0, 1, (byte)'k', 1, 0], [2, 0, 1, (byte)'k', .. new byte[12], 2, 0, 0, 1, 1, 1], [3, 0, 1, (byte)'k', 8, .. "BG.TOPUP"u8, 1, (byte)'k', 1, (byte)'1']];
        var random = new Random(1);
        for (int i = 0; i < 2000; i++)
        {
            var value = new RdbWriter();
            value.WriteBytes(Mutate(dump[..^10], random));
            string restored = budgets.Runner.Connection.RunArguments("RESTORE", "copy", "0", Encoding.Latin1.GetString(RdbPayload.Seal(value)), "REPLACE");
            Assert.IsTrue(restored[0] == '-' || budgets.Runner.Run("BG.INFO copy") is ['*', ..] or ['-', 'W', ..], restored);
            Assert.MatchesRegex("^(:|-ERR|-TOKEN|-TRYAGAIN|-BUDGET)", budgets.Runner.Connection.RunArguments("BG.DRAW", "k", Encoding.Latin1.GetString(Mutate(token, random)), "1"));
            Assert.IsNotNull(await budgets.Node.AnswerAsync(Mutate(requests[i % requests.Length], random)));
        }
    }

    private static bool Passes(RecordKind kind, byte[] name, byte[] payload)
    {
        try
        {
            return kind.Test!(name, payload);
        }
        catch (RecordFormatException)
        {
            return false;
        }
    }

    private static byte[] Mutate(byte[] bytes, Random random)
    {
        int at = random.Next(bytes.Length);
        return random.Next(4) switch
        {
            0 => bytes[..at],
            1 => [.. bytes[..at], .. Enumerable.Repeat((byte)0xFF, random.Next(1, 20)), .. bytes[at..]],
            _ => [.. bytes[..at], (byte)random.Next(256), .. bytes[(at + 1)..]],
        };
    }

    /// <summary>Few values, so that ties occur, and on both sides of a varint's first byte.</summary>
    private static byte[] Draw(Random random)
    {
        var ledger = new Ledger(3)
        {
            Term = (uint)random.Next(2) * 129,
            Claims = (uint)random.Next(3),
            Version = random.Next(127, 130) * random.Next(1, 3),
            Holder = new Holder(new Origin(3, 1), (ulong)random.Next(2)),
            Share = 10,
            Spent = random.Next(2),
        };
        ledger.Transfers[1] = new TransferTotals(random.Next(2), 1);
        return ledger.ToBytes();
    }

    private static (uint Term, uint Claims, long Version) RankOf(byte[] payload) => Ledger.Read(payload) is var ledger ? (ledger.Term, ledger.Claims, ledger.Version) : default;

    private static byte[] Join(byte[] left, byte[] right)
    {
        var joined = new RecordWriter();
        BudgetRecords.Ledgers.Merge!(left, right, joined);
        return joined.ToArray();
    }
}
