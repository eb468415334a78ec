using Marekvs.Cluster.Tests.Histories;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>The checker of the long run finds each kind of violation, and lets pass what differs from one in one answer.
/// </summary>
[TestClass]
public sealed class SoakCheckTests
{
    [TestMethod]
    [DataRow("1 Increment x 1, 2 Increment y ANSWER", "2", "1", "out 2 times")]
    [DataRow("1 Increment x 2, 1 Increment y ANSWER", "3", "1", "1 after 2")]
    [DataRow("1 Take - a, 2 Take - ANSWER", "b", "a", "out 2 times")]
    [DataRow("1 Take - a, 1 Remove a ANSWER", "1", "0", "its own")]
    [DataRow("1 Write 1:a OK, 1 Write 1:b OK, 1 Read - ANSWER", "1:b", "1:a", "is back")]
    [DataRow("1 ReadBoth - ANSWER", "a a", "a b", "half a transaction")]
    [DataRow("1 ReadBoth - ANSWER", " ", "a ", "half a transaction")]
    [DataRow("1 Follow - a, 2 Follow - a, 1 Follow - ANSWER", "b", "c", "skipped")]
    [DataRow("1 Lock x OK, 3 Unlock z nil, 2 Lock y ANSWER, 1 Unlock x nil, 3 Lock z OK", "nil", "OK", "had it")]
    public void Answer_OfConnectedNodes(string calls, string right, string wrong, string complaint)
    {
        Assert.IsEmpty(SoakCheck.OfConnected(History(calls, right), State("a b c")));
        Assert.Contains(complaint, SoakCheck.OfConnected(History(calls, wrong), State("a b c")).Single());
    }

    [TestMethod]
    [DataRow("1 Expect v ANSWER", "v", "nil")]
    [DataRow("1 Expect v ANSWER", "-CLUSTERDOWN no node", "-ERR oops")]
    [DataRow("1 Write a ?, 1 Write b -TRYAGAIN, 2 Read - ANSWER", "a", "b")]
    public void Answer_WhateverHappens(string calls, string right, string wrong)
    {
        Assert.IsEmpty(SoakCheck.OfAnswers(History(calls, right)));
        Assert.HasCount(1, SoakCheck.OfAnswers(History(calls, wrong)));
    }

    [TestMethod]
    [DataRow("1 Add a 1, 1 Add b 2, 2 Take - a, 2 Remove a 1", "b", "a b", "was removed")]
    [DataRow("1 Add a 1, 2 Take - a", "a", "a a", "2 times")]
    [DataRow("1 Add a 1, 1 Add b 2, 1 Take - ?, 2 Take - a, 2 Remove a 1", "a b", "a", "lacks b")]
    [DataRow("1 Add a 1, 1 Take - a, 2 Take - a", "a a", "a z", "nobody added")]
    public void Jobs_InTheEnd(string calls, string right, string wrong, string complaint)
    {
        Assert.IsEmpty(SoakCheck.OfState(History(calls), State(right)));
        Assert.Contains(complaint, SoakCheck.OfState(History(calls), State(wrong)).Single());
    }

    /// <summary>Clients 1 and 2 are in one region, and 3 is in the other.</summary>
    [TestMethod]
    [DataRow("1 Take - a, 3 Take - a", false, true, 0)]
    [DataRow("1 Take - a, 2 Take - a", false, false, 1)]
    [DataRow("1 Lock x OK, 3 Lock y OK", true, true, 1)]
    [DataRow("1 Lock x OK, 3 Lock y OK, 2 Lock z ?", true, false, 0)]
    [DataRow("1 Take - -TRYAGAIN", false, false, 1)]
    public void Answers_InTwoRegions(string calls, bool isGlobal, bool wereConnected, int violations)
    {
        var round = new Round(1, SoakLayout.TwoRegions);
        Array.ForEach(History(calls), call => round.History.Enqueue(isGlobal ? call with { Place = round.GlobalLock } : call));
        Assert.HasCount(violations, SoakCheck.OfRegions(round, State("a"), wereConnected));
    }

    [TestMethod]
    public void LongValue_ThatIsCutShort_IsNoticed()
    {
        Assert.AreEqual("1:2", Round.Shorten(Round.Lengthen("1:2")));
        Assert.AreEqual("damaged", Round.Shorten(Round.Lengthen("1:2")[..^4]));
    }

    private static ObservedState State(string elements) => new(
        new Dictionary<string, string>(), new Dictionary<string, IReadOnlyList<string>> { ["k"] = elements.Split(' ') });

    /// <summary>Each call is "client verb value answer"; the answer is "?" for none, and begins with "-" for an error.</summary>
    private static Operation[] History(string calls, string answer = "") =>
    [
        .. calls.Replace("ANSWER", answer, StringComparison.Ordinal).Split(", ").Select(call => call.Split(' ', 4))
            .Select(words => new Operation(
                words[0][0] - '0', Session: 1, Enum.Parse<Verb>(words[1]), "k", words[2],
                words[3] switch { "?" => Outcome.Indeterminate, ['-', ..] => Outcome.Failed, _ => Outcome.Acknowledged },
                words[3] is "nil" or "?" ? null : words[3].TrimStart('-'))),
    ];
}
