using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Diagnostics.Conflicts;

namespace Marekvs.Host.Tests.Diagnostics;

/// <summary>The bounds and counts of a node's conflict log, and its summary line.</summary>
[TestClass]
public sealed class ConflictLogTests
{
    private const int LogBytes = 100_000;
    private const long Start = 1_000_000;

    private readonly ConflictLog _log = new(LogBytes);
    private ulong _ids;

    [TestMethod]
    public void Flood_KeepsTheNewestWithinTheLimit_AndCountsAll()
    {
        for (int i = 0; i < 50_000; i++)
        {
            _log.Add(Entry($"key{i}"));
        }

        Settle();
        ConflictStatistics statistics = _log.ReadStatistics();
        Assert.IsInRange(LogBytes - 1000L, LogBytes, statistics.Bytes);
        Assert.AreEqual(50_000, statistics.Totals["value"]);
        Assert.AreEqual(50_000, statistics.Entries + statistics.Dropped);
        Assert.IsNotNull(_log.Find(_ids));
        Assert.IsNull(_log.Find(1));
    }

    [TestMethod]
    public void RoutineEntries_AndAHotKey_DoNotCrowdOutTheRest()
    {
        LoggedConflict[] others = [.. Enumerable.Range(0, 100).Select(i => Entry($"key{i}"))];
        Array.ForEach(others, entry => _log.Add(entry));
        for (int i = 0; i < 5000; i++)
        {
            _log.Add(Entry($"race{i}", winner: 2));
            _log.Add(Entry("hot"));
        }

        Assert.IsTrue(Array.TrueForAll(others, entry => _log.Find(entry.Id) is not null));
        Assert.IsNotNull(_log.Find(_ids));
        Assert.IsNotNull(_log.Find(_ids - 1));
        Assert.IsLessThanOrEqualTo(LogBytes, _log.ReadStatistics().Bytes);
    }

    [TestMethod]
    public void Entry_IsRoutine_OnlyForARaceOfConnectedNodesInOneRegion()
    {
        Assert.AreEqual("routine", Entry("k", winner: 2).Label);
        Assert.AreEqual("value", Entry("k", winner: 3).Label);
        Assert.AreEqual("value", Entry("k", winner: 2, foundAfter: 60_000).Label);
        Assert.AreEqual("lock", Entry("k", winner: 2, kind: ConflictKind.Lock).Label);
    }

    [TestMethod]
    public void Counts_LeaveOutWithdrawnAndRepeatedReports()
    {
        LoggedConflict kept = Entry("kept");
        _log.Add(kept);
        _log.Add(Entry("withdrawn"));
        _log.Settle();
        _log.Remove(_ids);
        Settle();
        _log.Add(kept);
        Settle();

        Assert.AreEqual(1, _log.ReadStatistics().Totals["value"]);
        Assert.AreEqual(kept.Id, _log.ToList().Single().Id);
    }

    [TestMethod]
    public void Summary_ComesOnceAfterABurst_AndRarelyWhileItLasts()
    {
        var summary = new ConflictSummary();
        List<string> lines = [];
        for (int second = 0; second < 2000; second++)
        {
            _log.Add(Entry("race", winner: 2));
            if (second is < 20 or >= 1000)
            {
                _log.Add(Entry($"key{second}", kind: second == 0 ? ConflictKind.Lock : ConflictKind.Value));
            }

            _log.Settle();
            if (summary.Take(_log.ReadStatistics().Totals, DateTimeOffset.UnixEpoch.AddSeconds(second)) is var (count, kinds))
            {
                lines.Add($"{second}: {count} ({kinds})");
            }
        }

        Assert.AreEqual("26: 20 (value 19, lock 1); 1602: 601 (value 601)", string.Join("; ", lines));
    }

    private void Settle()
    {
        for (int i = 0; i < 3; i++)
        {
            _log.Settle();
        }
    }

    /// <summary>Node 1 loses, and finds the conflict. Nodes 1 and 2 are in one region.</summary>
    private LoggedConflict Entry(string key, ushort winner = 3, long foundAfter = 10, ConflictKind kind = ConflictKind.Value) => LoggedConflict.Of(
        new Conflict
        {
            Id = ++_ids,
            Kind = kind,
            Key = Encoding.ASCII.GetBytes(key),
            Type = "string",
            Loser = new Dot(Stamp.FromUnixMilliseconds(Start), new Origin(1, 1)),
            Winner = new Dot(Stamp.FromUnixMilliseconds(Start + 1), new Origin(winner, 1)),
            Value = new byte[20],
        },
        static node => node < 3 ? "eu" : "us", self: 1, Start + foundAfter);
}
