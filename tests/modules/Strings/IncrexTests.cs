using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Strings;

[TestClass]
public sealed class IncrexTests : CommandTests
{
    [TestMethod]
    public void Increx_LimitsARate()
    {
        for (int i = 1; i <= 3; i++)
        {
            Expect(Resp.Array(Resp.Integer(i), Resp.Integer(1)), "INCREX user UBOUND 3 EX 60 ENX");
            Keyspace.Time.Advance(TimeSpan.FromSeconds(10));
        }

        Expect(Resp.Array(Resp.Integer(3), Resp.Integer(0)), "INCREX user UBOUND 3 EX 60 ENX");
        Expect(Resp.Integer(30), "TTL user");
        Keyspace.Time.Advance(TimeSpan.FromSeconds(31));
        Expect(Resp.Array(Resp.Integer(1), Resp.Integer(1)), "INCREX user UBOUND 3 EX 60 ENX");
    }

    [TestMethod]
    public void Increx_BeyondABound_StopsThereOrChangesNothing()
    {
        Expect(Resp.Array(Resp.Integer(0), Resp.Integer(0)), "INCREX k BYINT 5 UBOUND 4");
        Expect(Resp.Integer(0), "EXISTS k");
        Expect(Resp.Array(Resp.Integer(4), Resp.Integer(4)), "INCREX k BYINT 5 UBOUND 4 SATURATE");
        Expect(Resp.Array(Resp.Integer(-2), Resp.Integer(-6)), "INCREX k LBOUND -2 BYINT -50 SATURATE");
        Expect(Resp.Bulk("-2"), "GET k");
        Expect(Resp.Array(Resp.Bulk("0.5"), Resp.Bulk("2.5")), "INCREX k BYFLOAT 2.5 UBOUND 0.75");
        Expect(Resp.Array(Resp.Bulk("0.75"), Resp.Bulk("0.25")), "INCREX k BYFLOAT 2.5 UBOUND 0.75 SATURATE");
        ExpectEvents("$ incrby k", "$ incrby k", "$ incrbyfloat k", "$ incrbyfloat k");
    }

    [TestMethod]
    public void Increx_TimeToLive_StaysUnlessAsked()
    {
        Given("SET k 1 EX 100");
        Expect(Resp.Array(Resp.Integer(2), Resp.Integer(1)), "INCREX k");
        Expect(Resp.Integer(100), "TTL k");
        Expect(Resp.Array(Resp.Integer(3), Resp.Integer(1)), "INCREX k PERSIST");
        Expect(Resp.Integer(-1), "TTL k");
        Expect(Resp.Array(Resp.Integer(4), Resp.Integer(1)), "INCREX k PXAT 1");
        Expect(Resp.Integer(0), "EXISTS k");
        ExpectEvents("$ incrby k", "$ incrby k", "g persist k", "g del k");
    }

    [TestMethod]
    [DataRow("INCREX k BYINT x", "ERR Increment is not an integer or out of range")]
    [DataRow("INCREX k BYFLOAT x", "ERR Increment is not a valid float")]
    [DataRow("INCREX k LBOUND 1.5", "ERR LBOUND is not an integer or out of range")]
    [DataRow("INCREX k BYFLOAT 1 UBOUND x", "ERR UBOUND is not a valid float")]
    [DataRow("INCREX k LBOUND 2 UBOUND 1", "ERR LBOUND can't be greater than UBOUND")]
    [DataRow("INCREX k ENX", "ERR ENX flag requires an expiration")]
    [DataRow("INCREX k EX 0", "ERR invalid expire time in 'increx' command")]
    [DataRow("INCREX k EX 1 PERSIST", "ERR syntax error")]
    [DataRow("INCREX k BYINT 1 BYFLOAT 1", "ERR syntax error")]
    [DataRow("INCREX k SATURATE SATURATE", "ERR syntax error")]
    [DataRow("INCREX t", "ERR value is not an integer or out of range")]
    [DataRow("INCREX t BYFLOAT 1", "ERR value is not a valid float")]
    [DataRow("INCREX l", "WRONGTYPE Operation against a key holding the wrong kind of value")]
    public void Increx_Mistakes_ChangeNothing(string line, string error)
    {
        Given("SET k 1", "SET t text", "RPUSH l a");
        Expect(Resp.Error(error), line);
        Expect(Resp.Bulk("1"), "GET k");
    }

    [TestMethod]
    [DataRow("inf", "UBOUND 5", "value cannot be Infinity")]
    [DataRow("1", "LBOUND inf", "LBOUND can't be greater than UBOUND")]
    [DataRow("1", "LBOUND inf UBOUND inf", "applied increment would be Infinity")]
    public void Increx_SaturatingWithInfinity_IsRefused(string value, string bounds, string error)
    {
        Given($"SET k {value}");
        Expect(Resp.Error($"ERR {error}"), $"INCREX k BYFLOAT 1 {bounds} SATURATE");
    }

    [TestMethod]
    public void Increx_SaturatingFromFarAway_StoresTheBound()
    {
        Given("SET k 1e300 EX 9", "INCREX k BYFLOAT 1 UBOUND 4 SATURATE");
        Expect(Resp.Bulk("4"), "GET k");
        Expect(Resp.Integer(9), "TTL k");
    }
}
