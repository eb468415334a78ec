using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Streams;

[TestClass]
[Covers("XINFO|CONSUMERS", "XINFO|GROUPS", "XINFO|HELP", "XINFO|STREAM")]
public sealed class XinfoTests : CommandTests
{
    [TestMethod]
    public void XinfoStream_Stream_TellsItsFigures()
    {
        Given("XADD x 1-1 f 1", "XADD x 2-1 f 2", "XADD x 3-1 f 3", "XDEL x 2-1", "XGROUP CREATE x g 0");
        string expected = Resp.Array(
            Resp.Bulk("length"), Resp.Integer(2),
            Resp.Bulk("radix-tree-keys"), Resp.Integer(1),
            Resp.Bulk("radix-tree-nodes"), Resp.Integer(2),
            Resp.Bulk("last-generated-id"), Resp.Bulk("3-1"),
            Resp.Bulk("max-deleted-entry-id"), Resp.Bulk("2-1"),
            Resp.Bulk("entries-added"), Resp.Integer(3),
            Resp.Bulk("recorded-first-entry-id"), Resp.Bulk("1-1"),
            Resp.Bulk("idmp-duration"), Resp.Integer(100),
            Resp.Bulk("idmp-maxsize"), Resp.Integer(100),
            Resp.Bulk("pids-tracked"), Resp.Integer(0),
            Resp.Bulk("iids-tracked"), Resp.Integer(0),
            Resp.Bulk("iids-added"), Resp.Integer(0),
            Resp.Bulk("iids-duplicates"), Resp.Integer(0),
            Resp.Bulk("groups"), Resp.Integer(1),
            Resp.Bulk("first-entry"), StreamReading.Entry("1-1", "f", "1"),
            Resp.Bulk("last-entry"), StreamReading.Entry("3-1", "f", "3"));
        Expect(expected, "XINFO STREAM x");
        Expect(Resp.Error("ERR no such key"), "XINFO STREAM none");
    }

    [TestMethod]
    public void XinfoStreamFull_Stream_ListsGroupsAndConsumers()
    {
        Given("XADD x 1-1 f 1", "XGROUP CREATE x g 0", "XREADGROUP GROUP g c STREAMS x >");
        const long Now = KeyspaceRunner.StartMilliseconds;
        string reply = Run("XINFO STREAM x FULL");
        string group = Resp.Array(
            Resp.Bulk("name"), Resp.Bulk("g"),
            Resp.Bulk("last-delivered-id"), Resp.Bulk("1-1"),
            Resp.Bulk("entries-read"), Resp.Integer(1),
            Resp.Bulk("lag"), Resp.Integer(0),
            Resp.Bulk("pel-count"), Resp.Integer(1),
            Resp.Bulk("nacked-count"), Resp.Integer(0),
            Resp.Bulk("pending"),
            Resp.Array(Resp.Array(Resp.Bulk("1-1"), Resp.Bulk("c"), Resp.Integer(Now), Resp.Integer(1))),
            Resp.Bulk("consumers"),
            Resp.Array(Resp.Array(
                Resp.Bulk("name"), Resp.Bulk("c"),
                Resp.Bulk("seen-time"), Resp.Integer(Now),
                Resp.Bulk("active-time"), Resp.Integer(Now),
                Resp.Bulk("pel-count"), Resp.Integer(1),
                Resp.Bulk("pending"),
                Resp.Array(Resp.Array(Resp.Bulk("1-1"), Resp.Integer(Now), Resp.Integer(1))))));
        Assert.EndsWith(Resp.Bulk("groups") + Resp.Array(group), reply);
    }

    [TestMethod]
    public void XinfoConsumers_Consumer_TellsHowLongItIsIdle()
    {
        Given("XADD x 1-1 f 1", "XGROUP CREATE x g 0", "XREADGROUP GROUP g c STREAMS x >");
        Keyspace.Advance(200);
        Given("XREADGROUP GROUP g c STREAMS x >");
        Keyspace.Advance(100);
        Expect(
            Resp.Array(Resp.Array(
                Resp.Bulk("name"), Resp.Bulk("c"), Resp.Bulk("pending"), Resp.Integer(1),
                Resp.Bulk("idle"), Resp.Integer(100), Resp.Bulk("inactive"), Resp.Integer(300))),
            "XINFO CONSUMERS x g");
        Expect(Resp.Error("NOGROUP No such consumer group 'h' for key name 'x'"), "XINFO CONSUMERS x h");
    }

    [TestMethod]
    public void XinfoGroups_Lag_IsWhatIsLeftToRead()
    {
        Given(
            "XADD x 1-1 f 1", "XADD x 2-1 f 2", "XADD x 3-1 f 3", "XGROUP CREATE x g 0",
            "XREADGROUP GROUP g c COUNT 1 STREAMS x >");
        Expect(
            Resp.Array(Resp.Array(
                Resp.Bulk("name"), Resp.Bulk("g"), Resp.Bulk("consumers"), Resp.Integer(1),
                Resp.Bulk("pending"), Resp.Integer(1), Resp.Bulk("last-delivered-id"), Resp.Bulk("1-1"),
                Resp.Bulk("entries-read"), Resp.Integer(1), Resp.Bulk("lag"), Resp.Integer(2))),
            "XINFO GROUPS x");
        Assert.Contains("CONSUMERS", Run("XINFO HELP"));
    }

    /// <summary>A group that lies before the first entry has all that is left to read, however much was
    /// trimmed.</summary>
    [TestMethod]
    public void XinfoGroups_CappedStream_HasNoLagOnceAllIsRead()
    {
        Given("XGROUP CREATE x g 0 MKSTREAM");
        for (int round = 1; round <= 3; round++)
        {
            for (int i = 1; i <= 100; i++)
            {
                Run($"XADD x MAXLEN 10 {round}-{i} f v");
            }

            ExpectLag("10");
            Run("XREADGROUP GROUP g c COUNT 4 STREAMS x >");
            ExpectLag("6");
            Run("XREADGROUP GROUP g c STREAMS x >");
            ExpectLag("0");
        }
    }

    [TestMethod]
    [DataRow("XDEL x 1-1", "3")]
    [DataRow("XDEL x 1-1 2-1", "2")]
    [DataRow("XDEL x 1-1 2-1 3-1", "1")]
    [DataRow("XDEL x 3-1", null)]
    [DataRow("XDEL x 1-1 2-1 3-1 4-1", "0")]
    [DataRow("XTRIM x MAXLEN 1", "1")]
    public void XinfoGroups_EntriesDeletedAhead_DoNotCount(string command, string? expected)
    {
        Given("XADD x 1-1 f 1", "XADD x 2-1 f 2", "XADD x 3-1 f 3", "XADD x 4-1 f 4", "XGROUP CREATE x g 0");
        Run(command);
        ExpectLag(expected);
        Run("XREADGROUP GROUP g c STREAMS x >");
        ExpectLag("0");
        Given("XADD x 5-1 f 5");
        ExpectLag("1");
    }

    [TestMethod]
    public void XinfoGroups_EntryDeletedBehindTheGroup_ChangesNothing()
    {
        Given(
            "XADD x 1-1 f 1", "XADD x 2-1 f 2", "XADD x 3-1 f 3", "XADD x 4-1 f 4", "XGROUP CREATE x g 0",
            "XREADGROUP GROUP g c COUNT 3 STREAMS x >", "XDEL x 2-1");
        ExpectLag("1");
    }

    [TestMethod]
    public void XinfoGroups_CountSetTooLow_LagIsNeverNegative()
    {
        for (int i = 1; i <= 10; i++)
        {
            Run($"XADD x {i}-0 f v");
        }

        Given(
            "XGROUP CREATE x g 0", "XGROUP CREATE x unread 10-0 ENTRIESREAD 100", "XREADGROUP GROUP g c STREAMS x >",
            "XTRIM x MAXLEN 2", "XSETID x 10-0 ENTRIESADDED 2 MAXDELETEDID 8-0");
        ExpectLag("0", "0");
        Given("XADD x 11-0 f v", "XADD x 12-0 f v");
        ExpectLag("2", "2");
        Run("XREADGROUP GROUP g c COUNT 1 STREAMS x >");
        ExpectLag("1", "2");
    }

    private void ExpectLag(params string?[] lags)
    {
        string[] told = [.. Run("XINFO GROUPS x").Split("lag\r\n").Skip(1)];
        string?[] read = [.. told.Select(rest => rest[0] == ':' ? rest[1..].Split('\r')[0] : null)];
        CollectionAssert.AreEqual(lags, read);
    }
}
