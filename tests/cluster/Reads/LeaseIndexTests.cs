using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Reads;

namespace Marekvs.Cluster.Tests.Reads;

[TestClass]
public sealed class LeaseIndexTests
{
    [TestMethod]
    [DataRow(5)]
    [DataRow(3000)]
    public void Leases_ThatComeAndGo_AreFoundAsInADictionary(int names)
    {
        (var index, var random) = (new LeaseIndex(seed: 1), new Random(names));
        Dictionary<int, KeyLease> expected = [];
        for (int step = 0; step < 50_000; step++)
        {
            int number = random.Next(names);
            KeyLease lease = LeaseOf(number);
            index.Fetch([index.HashOf(lease.Key.Name)]);
            Assert.AreSame(expected.GetValueOrDefault(number), index.Find(lease.Key.Name));
            Assert.IsFalse(index.Remove(lease), "Another lease of that name is not this one.");
            if (expected.Remove(number, out KeyLease? old))
            {
                Assert.IsTrue(index.Remove(old));
            }
            else
            {
                index.Add(expected[number] = lease);
            }
        }

        Assert.AreEqual(expected.Count, index.Count);
        CollectionAssert.AreEquivalent(expected.Values, index.ToArray());
    }

    [TestMethod]
    public async Task Lease_ThatStays_IsAlwaysFound_WhileOthersComeAndGo()
    {
        var index = new LeaseIndex(seed: 1);
        KeyLease[] staying = [.. Enumerable.Range(0, 20).Select(LeaseOf)];
        Array.ForEach(staying, index.Add);
        Task writer = Task.Run(
            () =>
            {
                foreach (KeyLease[] passing in Enumerable.Range(staying.Length, 300_000).Select(LeaseOf).Chunk(100))
                {
                    Array.ForEach(passing, index.Add);
                    Array.ForEach(passing, lease => index.Remove(lease));
                }
            },
            CancellationToken.None);
        do
        {
            Assert.IsTrue(Array.TrueForAll(staying, lease => index.Find(lease.Key.Name) == lease));
        }
        while (!writer.IsCompleted);
        await writer;
    }

    private static KeyLease LeaseOf(int number) => new(new KeyName(0, Encoding.ASCII.GetBytes($"key{number}")), now: 0);
}
