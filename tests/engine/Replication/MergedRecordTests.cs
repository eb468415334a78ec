using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Records with a merge function that were deleted and written anew, as by COPY over a key: what they held before is
/// not merged into them when nodes compare.</summary>
[TestClass]
public sealed class MergedRecordTests
{
    [TestMethod]
    [DataRow("XADD a 1-1 f v; XADD b 2-1 f v; XSETID b 9-1", "XINFO STREAM {0}", DisplayName = "the head of a stream")]
    [DataRow(
        "XADD a 1-1 f v; XADD a 2-1 f v; XGROUP CREATE a g 0; XREADGROUP GROUP g c COUNT 1 STREAMS a >; COPY a b; " +
        "XREADGROUP GROUP g c STREAMS b >",
        "XINFO GROUPS {0}",
        DisplayName = "the cursor of a group")]
    [DataRow("RPUSH a pushed; COPY a b; LSET b 0 set", "LRANGE {0} 0 -1", DisplayName = "an element of a list")]
    public async Task Copy_OverAKey_LeavesNothingOfIt_WhoeverComparesFirst(string before, string read)
    {
        await using var sites = new Sites(3);
        Array.ForEach(before.Split("; "), line => sites.A.Run(line));
        sites.PullAll();
        Assert.AreEqual(Resp.Integer(1), sites.A.Run("COPY a b REPLACE"));
        string expected = sites.A.Run(string.Format(null, read, "a"));
        string readCopy = string.Format(null, read, "b");

        Sites.Exchange(sites.B, sites.A);
        Sites.Exchange(sites.A, sites.C);
        Sites.Exchange(sites.C, sites.A);
        sites.AssertAll(expected, readCopy);
        await sites.B.CrashAsync();
        sites.AssertAll(expected, readCopy);
        sites.AssertSame();
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("XADD s 9-1 f v", "DEL s", "XADD s 2-1 f v", "XINFO STREAM s")]
    [DataRow("XADD s 9-1 f v; XDEL s 9-1", "DEL s", "XADD s 2-1 f v; XDEL s 2-1", "XINFO STREAM s")]
    [DataRow("XADD s 1-1 f v; XSETID s 9-1", "DEL s", "XADD s 2-1 f v; XSETID s 3-1", "XINFO STREAM s")]
    [DataRow(
        "XADD s 9-1 f v; XGROUP CREATE s g 0; XREADGROUP GROUP g c STREAMS s >", "DEL s", "XADD s 2-1 f v; XGROUP CREATE s g 0",
        "XINFO GROUPS s")]
    [DataRow(
        "XADD s 9-1 f v; XGROUP CREATE s g 0; XREADGROUP GROUP g c STREAMS s >", "XGROUP DESTROY s g", "XGROUP CREATE s g 0",
        "XINFO GROUPS s")]
    [DataRow("RPUSH a pushed; COPY a b; LSET b 0 set", "DEL b", "COPY a b", "LRANGE b 0 -1")]
    [DataRow("RPUSH a pushed; COPY a b; LSET b 0 set", "LPOP b", "RENAME a b", "LRANGE b 0 -1")]
    [DataRow("RPUSH a pushed; LSET a 0 first; COPY a b; LSET b 0 second", "DEL b", "COPY a b", "LRANGE b 0 -1")]
    [DataRow("RPUSH a pushed; COPY a b", "DEL b", "COPY a b; LSET b 0 set", "LRANGE b 0 -1")]
    [DataRow("XADD a 1-1 f v; XADD b 2-1 f v; XSETID b 9-1", "DEL b", "COPY a b", "XINFO STREAM b")]
    [DataRow("XADD a 1-1 f v; COPY a b; XADD b 2-1 f v; XDEL b 2-1", "DEL b", "COPY a b", "XINFO STREAM b")]
    [DataRow(
        "XADD a 1-1 f v; XADD a 2-1 f v; XGROUP CREATE a g 0; XREADGROUP GROUP g c COUNT 1 STREAMS a >; COPY a b; " +
        "XREADGROUP GROUP g c STREAMS b >",
        "DEL b", "COPY a b", "XINFO GROUPS b")]
    [DataRow("XADD a 1-1 f v; XCFGSET a IDMP-MAXSIZE 5; COPY a b; XCFGSET b IDMP-MAXSIZE 9", "DEL b", "COPY a b", "XINFO STREAM b")]
    [DataRow("XADD a 1-1 f v; XADD b 2-1 f v; XSETID b 9-1", "DEL b", "RESTORE b 0 {a}", "XINFO STREAM b")]
    [DataRow("XADD a 1-1 f v; XCFGSET a IDMP-MAXSIZE 5; COPY a b; XCFGSET b IDMP-MAXSIZE 9", "DEL b", "RESTORE b 0 {a}", "XINFO STREAM b")]
    public async Task Write_ThatOvertakesTheDeleteBeforeIt_TakesNothingOfWhatWasDeleted(
        string before, string delete, string after, string read)
    {
        await using var sites = new Sites(3);
        Array.ForEach(before.Split("; "), line => sites.A.Run(line));
        sites.PullAll();
        sites.A.Run(delete);
        Sites.Pull(sites.B, sites.A);
        sites.B.Advance(10);
        Array.ForEach(after.Replace("{a}", DumpOf(sites.B.Run("DUMP a")), StringComparison.Ordinal).Split("; "), line => sites.B.Run(line));
        string expected = sites.B.Run(read);

        Sites.Pull(sites.C, sites.B);
        sites.PullAll();
        sites.AssertAll(expected, read);
        sites.ExchangeAll();
        sites.AssertAll(expected, read);
        sites.AssertSame();
    }

    [TestMethod]
    [DataRow("RPUSH a pushed", "LSET {0} 0 set", "LRANGE {0} 0 -1")]
    [DataRow("XADD a 1-1 f v; XSETID a 9-1", "XSETID {0} 2-1", "XINFO STREAM {0}")]
    [DataRow("XADD a 1-1 f v; XCFGSET a IDMP-MAXSIZE 9", "XCFGSET {0} IDMP-MAXSIZE 5", "XINFO STREAM {0}")]
    [DataRow("XADD a 1-1 f v; XGROUP CREATE a g 0; XREADGROUP GROUP g c STREAMS a >", "XGROUP SETID {0} g 0", "XINFO GROUPS {0}")]
    public async Task Change_OfACopy_InTheTransactionThatMadeIt_Holds(string before, string change, string read)
    {
        await using var sites = new Sites(2);
        Array.ForEach(before.Split("; "), line => sites.A.Run(line));
        sites.A.Connection.RunTransaction([["COPY", "a", "b"], string.Format(null, change, "b").Split(' ')]);
        sites.A.Run(string.Format(null, change, "a"));
        sites.PullAll();
        sites.AssertAll(sites.A.Run(string.Format(null, read, "a")), string.Format(null, read, "b"));
    }

    [TestMethod]
    public async Task Writes_ThatKnowNothingOfEachOther_AreMerged()
    {
        await using var sites = new Sites(2);
        Array.ForEach(["XADD s 1-1 f v", "XADD s 2-1 f v", "XADD s 3-1 f v"], line => sites.A.Run(line));
        sites.PullAll();
        sites.A.Run("XDEL s 3-1");
        sites.B.Advance(10);
        sites.B.Run("XDEL s 1-1");
        sites.ExchangeAll();
        await sites.A.CrashAsync();
        Assert.Contains($"max-deleted-entry-id\r\n{Resp.Bulk("3-1")}", sites.A.Run("XINFO STREAM s"));
        sites.AssertSame();
    }

    /// <summary>The reply of DUMP as an argument of a command line.</summary>
    private static string DumpOf(string reply) =>
        $"\"{string.Concat(reply[(reply.IndexOf('\n', StringComparison.Ordinal) + 1)..].SkipLast(2).Select(c => $"\\x{(int)c:x2}"))}\"";
}
