using Marekvs.Modules.Probabilistic.TopK;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Probabilistic;

[TestClass]
[Covers("TOPK.ADD", "TOPK.COUNT", "TOPK.INCRBY", "TOPK.INFO", "TOPK.LIST", "TOPK.QUERY", "TOPK.RESERVE")]
public sealed class TopKTests : SketchTests
{
    [TestMethod]
    public void HeavierItem_ExpelsTheLightest()
    {
        Given("TOPK.RESERVE k 2 100 4 0.9");
        Shows("[(nil), (nil), (nil), (nil)]", "TOPK.ADD k a a b a");
        Shows("[b]", "TOPK.INCRBY k c 10");
        Shows("[c, 10, a, 3]", "TOPK.LIST k WITHCOUNT");
        Shows("[3, 1, 0]", "TOPK.COUNT k a b d");
        Assert.AreEqual(Resp.Array("#t\r\n", "#f\r\n"), Keyspace.Run3("TOPK.QUERY k a b"));
        Shows("[k, 2, width, 100, depth, 4, decay, 0.9]", "TOPK.INFO k");
    }

    [TestMethod]
    public void Items_MayBeEmptyOrEndInZeros()
    {
        Given("TOPK.RESERVE k 3 100 4 0.9");
        Send("TOPK.INCRBY", "k", "a\0", "3", "a", "2", "", "1");
        Expect(Resp.Bulks("a\0", "a", ""), "TOPK.LIST k");
    }

    [TestMethod]
    [DataRow("TopK: invalid k", "TOPK.RESERVE k 0")]
    [DataRow("TopK: invalid decay value", "TOPK.RESERVE k 1 1 1 1.5")]
    [DataRow("TopK: the limits are", "TOPK.RESERVE k 100001")]
    [DataRow("TopK: the limits are", "TOPK.RESERVE k 1 4294967295 4294967295 0.9")]
    [DataRow("TopK: key does not exist", "TOPK.ADD k a")]
    public void BadArguments_CreateNothing(string error, string line)
    {
        Refuses(error, line);
        Shows("0", "EXISTS k");
    }

    [TestMethod]
    public void IncrementOrItem_BeyondTheLimit_IsRefused()
    {
        Given("TOPK.RESERVE k 3");
        Assert.StartsWith("*2\r\n$-1\r\n-TopK: increment must be", Run("TOPK.INCRBY k a 1 b 100001"));
        Refuses("TopK: an item may have at most", $"TOPK.ADD k c {new string('x', 65_537)}");
        Shows("[a]", "TOPK.LIST k");
    }

    [TestMethod]
    [DataRow(0.9, 20U, 30U)]
    [DataRow(0.9, 40U, 1000U)]
    [DataRow(0.999, 2000U, 3000U)]
    [DataRow(0.99999, 50_000U, 100_000U)]
    [DataRow(1.0, 70_000U, 100_000U)]
    public void Decay_AgreesWithUnitSteps_InFewDraws(double decay, uint count, uint increment)
    {
        var random = new CountingRandom();
        int runs = (int)Math.Min(5000, 2_000_000 / increment);
        double drawn = Enumerable.Range(0, runs).Select(_ => Decay.Apply(count, increment, decay, random)).Average(end => end.IsTaken ? -(double)end.Count : end.Count);
        Assert.IsLessThan(200, random.Draws / runs);
        double stepped = Enumerable.Range(0, runs).Average(_ =>
        {
            (long held, long left) = (count, increment);
            while (left > 0 && (held -= random.NextDouble() < Math.Pow(decay, held) ? 1 : 0) > 0)
            {
                left--;
            }

            return held > 0 ? held : -left;
        });
        Assert.AreEqual(stepped, drawn, 0.02 * (count + increment));
    }

    private sealed class CountingRandom() : Random(1)
    {
        public int Draws { get; private set; }

        public override double NextDouble()
        {
            Draws++;
            return base.NextDouble();
        }
    }
}
