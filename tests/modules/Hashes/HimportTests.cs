using Marekvs.Abstractions;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Hashes;

[TestClass]
[Covers("HIMPORT|PREPARE", "HIMPORT|SET", "HIMPORT|DISCARD", "HIMPORT|DISCARDALL")]
public sealed class HimportTests : CommandTests
{
    [TestMethod]
    public void Set_OnAHash_ReplacesItWhole()
    {
        Given("HSET h old 1", "EXPIRE h 9", "HIMPORT PREPARE u other", "HIMPORT PREPARE u name age");
        Expect(Resp.Ok, "HIMPORT SET h u Ann 30");
        ExpectEvents("h hset h");
        Expect(Resp.Bulks("Ann", "30", null), "HMGET h name age old");
        Expect(Resp.Integer(-1), "TTL h");
    }

    [TestMethod]
    [DataRow("SET h U 2", "ERR no such fieldset")]
    [DataRow("SET h u 2 3", "ERR value count does not match fieldset field count")]
    [DataRow("PREPARE u a b a", "ERR duplicate field name in fieldset")]
    [DataRow("SET text u 2", "WRONGTYPE Operation against a key holding the wrong kind of value")]
    public void Mistake_OfEachKind_ChangesNothing(string arguments, string error)
    {
        Given("SET text t", "HIMPORT PREPARE u a", "HIMPORT SET h u 1");
        Expect(Resp.Error(error), $"HIMPORT {arguments}");
        Expect(Resp.Bulks("a", "1"), "HGETALL h");
        Expect(Resp.Ok, "HIMPORT SET h u 2");
    }

    [TestMethod]
    public void Discard_OfItsOwnConnection_CountsWhatIsGone()
    {
        Given("HIMPORT PREPARE u a", "HIMPORT PREPARE v a", "HIMPORT PREPARE w a");
        Assert.AreEqual(Resp.Integer(0), Keyspace.Connect().Run("HIMPORT DISCARDALL"));
        Expect(Resp.Integer(1), "HIMPORT DISCARD u");
        Expect(Resp.Integer(0), "HIMPORT DISCARD u");
        Expect(Resp.Integer(2), "HIMPORT DISCARDALL");
    }

    [TestMethod]
    public void Prepare_BeyondTheLimit_IsRefusedUntilOneIsDiscarded()
    {
        string half = new('f', Limits.FieldsetBytesMax / 2);
        string Prepare(string name) => Keyspace.Connection.RunArguments("HIMPORT", "PREPARE", name, half);
        Assert.AreEqual(Resp.Ok + Resp.Ok, Prepare("u") + Prepare("u"));
        Assert.StartsWith("-ERR the fieldsets", Prepare("v"));
        Given("HIMPORT DISCARD u");
        Assert.AreEqual(Resp.Ok, Prepare("v"));
    }

    [TestMethod]
    public async Task Transaction_ThatRunsAgainForAKeyOnDisk_FindsTheFieldsetsItBeganWith()
    {
        Given("SET cold v");
        await Keyspace.ReopenAsync();
        Given("HIMPORT PREPARE u a");
        string reply = Keyspace.Connection.RunTransaction(
            [["HIMPORT", "SET", "h", "u", "1"], ["HIMPORT", "DISCARD", "u"], ["EVAL", "return redis.call('GET', 'cold')", "0"]]);
        Assert.AreEqual(Resp.Array(Resp.Ok, Resp.Integer(1), Resp.Bulk("v")), reply);
        Expect(Resp.Integer(0), "HIMPORT DISCARDALL");
    }
}
