using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Strings;

/// <summary>The commands that take a string for bits. What they answer over many random calls is compared with Redis by
/// <see cref="DifferentialTests"/>.</summary>
[TestClass]
[Covers("SETBIT", "GETBIT", "BITCOUNT", "BITPOS", "BITOP", "BITFIELD", "BITFIELD_RO")]
public sealed class BitmapTests : CommandTests
{
    private const string NoOffset = "-ERR bit offset is not an integer or out of range\r\n";

    [TestMethod]
    public void Setbit_GrowsTheString_AndAnswersWhatWasThere()
    {
        Expect(Resp.Integer(0), "SETBIT k 7 1");
        Expect(Resp.Integer(1), "SETBIT k 7 1");
        Expect(Resp.Integer(0), "SETBIT k 16 0");
        Expect(Resp.Integer(1), "SETBIT k 7 0");
        Expect(Resp.Bulk("\0\0\0"), "GET k");
        Expect(Resp.Integer(0), "GETBIT k 7");
        Expect(Resp.Integer(0), "GETBIT k 9999");
        ExpectEvents("$ setbit k", "$ setbit k", "$ setbit k");
    }

    [TestMethod]
    public void Setbit_OfACounter_ChangesItsText()
    {
        Given("INCRBY k 12", "EXPIRE k 100");
        Expect(Resp.Integer(1), "SETBIT k 14 0");
        Expect(Resp.Bulk("10"), "GET k");
        Expect(Resp.Integer(100), "TTL k");
    }

    [TestMethod]
    [DataRow("SETBIT k -1 1", NoOffset)]
    [DataRow("SETBIT k x 1", NoOffset)]
    [DataRow("SETBIT k 4294967296 1", NoOffset)]
    [DataRow("GETBIT k -1", NoOffset)]
    [DataRow("SETBIT k 1 2", "-ERR bit is not an integer or out of range\r\n")]
    [DataRow("BITPOS k 2", "-ERR The bit argument must be 1 or 0.\r\n")]
    [DataRow("BITPOS k x", Resp.NotInteger)]
    [DataRow("BITPOS k 1 0 1 BITS", Resp.SyntaxError)]
    [DataRow("BITPOS k 1 0 x BITS", Resp.SyntaxError)]
    [DataRow("BITCOUNT k 0 1 BIT 1", Resp.SyntaxError)]
    [DataRow("BITCOUNT k 0 x", Resp.NotInteger)]
    [DataRow("BITCOUNT k 0 1 BITS", Resp.SyntaxError)]
    [DataRow("BITOP NOT d k k", "-ERR BITOP NOT must be called with a single source key.\r\n")]
    [DataRow("BITOP DIFF d k", "-ERR BITOP DIFF must be called with at least two source keys.\r\n")]
    [DataRow("BITOP NAND d k k", Resp.SyntaxError)]
    [DataRow("BITFIELD_RO k SET u8 0 1", "-ERR BITFIELD_RO only supports the GET subcommand\r\n")]
    [DataRow("BITFIELD k OVERFLOW FOO", "-ERR Invalid OVERFLOW type specified\r\n")]
    [DataRow("BITFIELD k GET u8", Resp.SyntaxError)]
    public void Mistakes_AreTold_WhetherTheKeyExistsOrNot(string line, string reply)
    {
        Expect(reply, line);
        Given("SET k v");
        Expect(reply, line);
        Expect(Resp.Bulk("v"), "GET k");
    }

    [TestMethod]
    [DataRow("SETBIT l 0 1")]
    [DataRow("GETBIT l 0")]
    [DataRow("BITCOUNT l")]
    [DataRow("BITPOS l 1")]
    [DataRow("BITOP AND d l")]
    [DataRow("BITFIELD l GET u1 0")]
    [DataRow("BITFIELD l SET u1 0 1")]
    public void OtherType_IsRefused(string line)
    {
        Given("RPUSH l a");
        Expect(Resp.WrongType, line);
    }

    [TestMethod]
    public void Bitcount_CountsWithinARange_OfBytesOrBits()
    {
        Given("SET k foobar");
        Expect(Resp.Integer(26), "BITCOUNT k");
        Expect(Resp.Integer(4), "BITCOUNT k 0 0");
        Expect(Resp.Integer(6), "BITCOUNT k 1 1 BYTE");
        Expect(Resp.Integer(17), "BITCOUNT k 5 30 BIT");
        Expect(Resp.Integer(0), "BITCOUNT k -1 -2");
        Expect(Resp.Integer(7), "BITCOUNT k -2");
        Expect(Resp.Integer(0), "BITCOUNT none");
    }

    [TestMethod]
    public void Bitpos_LooksBehindTheEnd_OnlyWithoutOne()
    {
        Given("SETBIT k 7 1", "SETBIT ones 0 1");
        Expect(Resp.Integer(7), "BITPOS k 1");
        Expect(Resp.Integer(0), "BITPOS k 0");
        Given("BITFIELD ones SET u8 0 255");
        Expect(Resp.Integer(8), "BITPOS ones 0");
        Expect(Resp.Integer(8), "BITPOS ones 0 0");
        Expect(Resp.Integer(-1), "BITPOS ones 0 0 -1");
        Expect(Resp.Integer(-1), "BITPOS none 1");
        Expect(Resp.Integer(0), "BITPOS none 0");
    }

    /// <summary>x is 00001111, y is 00000011, z is 00010001.</summary>
    [TestMethod]
    [DataRow("AND", 0b0000_0001)]
    [DataRow("OR", 0b0001_1111)]
    [DataRow("XOR", 0b0001_1101)]
    [DataRow("DIFF", 0b0000_1100)]
    [DataRow("DIFF1", 0b0001_0000)]
    [DataRow("ANDOR", 0b0000_0011)]
    [DataRow("ONE", 0b0001_1100)]
    public void Bitop_JoinsBits(string how, int expected)
    {
        // Long enough for many bits at once, and for a rest.
        const int Length = 101;
        foreach ((string key, int bits) in new[] { ("x", 0b0000_1111), ("y", 0b0000_0011), ("z", 0b0001_0001) })
        {
            for (int i = 0; i < Length; i += 50)
            {
                Given($"BITFIELD {key} SET u8 #{i} {bits}");
            }
        }

        Expect(Resp.Integer(Length), $"BITOP {how} d x y z");
        for (int i = 0; i < Length; i += 50)
        {
            Expect(Resp.Array(Resp.Integer(expected)), $"BITFIELD_RO d GET u8 #{i}");
        }
    }

    [TestMethod]
    public void Bitop_OfNothing_RemovesTheDestination()
    {
        Given("RPUSH d a");
        Expect(Resp.Integer(0), "BITOP OR d none nothing");
        Expect(Resp.Integer(0), "EXISTS d");
        ExpectEvents("g del d");
    }

    [TestMethod]
    public void Bitfield_Overflow_IsAsAsked()
    {
        Expect(
            Resp.Array(Resp.Integer(1), Resp.Integer(1), Resp.Integer(3), Resp.Nil),
            "BITFIELD k INCRBY u2 100 1 OVERFLOW SAT INCRBY u2 102 1 INCRBY u2 100 9 OVERFLOW FAIL INCRBY u2 100 1");
        Expect(
            Resp.Array(Resp.Integer(0), Resp.Integer(-128), Resp.Integer(-128)),
            "BITFIELD b SET i8 #0 127 INCRBY i8 #0 1 GET i8 0");
        Expect(Resp.Array(), "BITFIELD k");
    }
}
