using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Lists;

[TestClass]
[Covers("BLMOVEM")]
public sealed class LmovemTests : ListCommandTests
{
    /// <summary>The source is 1 2 3 4, the destination x.</summary>
    [TestMethod]
    [DataRow("LEFT LEFT COUNT 2 OBO", "2 1", "2 1 x")]
    [DataRow("LEFT LEFT COUNT 2 BULK", "1 2", "1 2 x")]
    [DataRow("LEFT RIGHT count 2 obo", "1 2", "x 1 2")]
    [DataRow("LEFT RIGHT COUNT 2 BULK", "1 2", "x 1 2")]
    [DataRow("RIGHT LEFT COUNT 2 OBO", "3 4", "3 4 x")]
    [DataRow("RIGHT LEFT COUNT 2 BULK", "3 4", "3 4 x")]
    [DataRow("RIGHT RIGHT COUNT 2 OBO", "4 3", "x 4 3")]
    [DataRow("RIGHT RIGHT EXACTLY 2 BULK", "3 4", "x 3 4")]
    [DataRow("LEFT RIGHT", "1", "x 1")]
    [DataRow("LEFT RIGHT COUNT 9 OBO", "1 2 3 4", "x 1 2 3 4")]
    public void Lmovem_Order_IsAsAsked(string how, string moved, string destination)
    {
        Given("RPUSH s 1 2 3 4", "RPUSH d x");
        Expect(Resp.Bulks(moved.Split(' ')), $"LMOVEM s d {how}");
        Expect(Resp.Bulks(destination.Split(' ')), "LRANGE d 0 -1");
        Expect(Resp.Integer(4 - moved.Split(' ').Length), "LLEN s");
    }

    [TestMethod]
    public void Lmovem_WithinOneList_TurnsIt()
    {
        Given("RPUSH l 1 2 3 4");
        Expect(Resp.Bulks("1", "2"), "LMOVEM l l LEFT RIGHT COUNT 2 OBO");
        Expect(Resp.Bulks("3", "4", "1", "2"), "LRANGE l 0 -1");
    }

    [TestMethod]
    public void Lmovem_TooFew_MovesNothing()
    {
        Given("RPUSH s 1");
        Expect(Resp.NilArray, "LMOVEM s d LEFT LEFT EXACTLY 2 OBO");
        Expect(Resp.NilArray, "LMOVEM none d LEFT LEFT COUNT 2 OBO");
        Expect(Resp.NilArray, "LMOVEM none d LEFT LEFT");
        Assert.AreEqual(Resp.Array(Resp.NilArray), Keyspace.Connection.RunTransaction([["BLMOVEM", "none", "d", "LEFT", "LEFT", "0"]]));
        Expect(Resp.NilArray, "LMOVEM none d LEFT LEFT EXACTLY 2 OBO");
        Expect(Resp.Integer(1), "LLEN s");
        Expect(Resp.SyntaxError, "LMOVEM s d LEFT LEFT COUNT 2");
        Expect(Resp.SyntaxError, "LMOVEM s d LEFT UP");
        Expect("-ERR value is out of range, must be positive\r\n", "LMOVEM s d LEFT LEFT COUNT 0 OBO");
    }

    [TestMethod]
    public async Task Blmovem_WaitsForAsManyAsAsked()
    {
        Given("RPUSH s 1");
        Task<string> waiting = Start("BLMOVEM s d LEFT RIGHT 0 EXACTLY 2 OBO");
        Assert.IsFalse(waiting.IsCompleted);
        Given("RPUSH s 2");
        Assert.AreEqual(Resp.Bulks("1", "2"), await waiting);
    }
}
