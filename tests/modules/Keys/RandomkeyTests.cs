using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Keys;

[TestClass]
public sealed class RandomkeyTests : CommandTests
{
    [TestMethod]
    public void Randomkey_Empty_AnswersNil() => Expect(Resp.Nil, "RANDOMKEY");

    [TestMethod]
    public async Task Randomkey_ManyTimesInATransaction_OfKeysOnDisk_DrawsEachTimeAnew()
    {
        Keyspace.Connection.RunArguments(["MSET", .. Enumerable.Range(0, 5000).SelectMany(i => new[] { $"key:{i}", "v" })]);
        await Keyspace.ReopenAsync();

        string replies = Keyspace.Connection.RunTransaction(Enumerable.Repeat<string[]>(["RANDOMKEY"], 50));

        Assert.IsGreaterThan(40, RespReading.Strings(replies).Distinct().Count());
    }

    [TestMethod]
    public void Randomkey_SomeKeys_AnswersEachSoonerOrLater()
    {
        Given("MSET a 1 b 2 c 3");
        var seen = new HashSet<string>();
        for (int i = 0; i < 200; i++)
        {
            seen.Add(Run("RANDOMKEY"));
        }

        CollectionAssert.AreEquivalent(new[] { Resp.Bulk("a"), Resp.Bulk("b"), Resp.Bulk("c") }, seen.ToArray());
    }

    [TestMethod]
    [DataRow(0)]
    [DataRow(1)]
    public void Randomkey_KeysInSeveralDatabases_DrawsEvenlyFromTheSelectedOne(int database)
    {
        Keyspace.Connection.Database = 2;
        LargeKeys.Fill(Keyspace, "SET other# v", count: 300);
        Keyspace.Connection.Database = database;
        LargeKeys.Fill(Keyspace, "SET k# v", count: 40);

        var draws = Enumerable.Range(0, 4000).CountBy(_ => Keyspace.Run("RANDOMKEY")).ToDictionary();

        Assert.HasCount(40, draws);
        Assert.IsTrue(draws.All(static draw => draw.Key.Contains("\nk", StringComparison.Ordinal) && draw.Value is > 50 and < 150));
    }

    [TestMethod]
    public void Randomkey_KeyExpired_IsNotChosen()
    {
        Given("SET a 1 PX 1", "SET b 1");
        Keyspace.Advance(1);
        for (int i = 0; i < 20; i++)
        {
            Expect(Resp.Bulk("b"), "RANDOMKEY");
        }
    }
}
