using System.Text;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Membership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Tests.Membership;

[TestClass]
public sealed class MemberMapTests
{
    private const int Room = DatagramSeal.DatagramBytesMax - 100;

    /// <summary>Of more nodes than a digest has room for a newcomer hears all the same.</summary>
    [TestMethod]
    public void Exchange_MoreNodesThanADigestHolds_TellsOfAll()
    {
        const int Count = 300;
        var random = new Random(3);
        var old = new MemberMap(Node(1));
        for (ushort number = 2; number <= Count; number++)
        {
            old.Adopt(Node(number));
        }

        var newcomer = new MemberMap(Node(Count + 1));
        int exchanges = 0;
        while (newcomer.Records.Count <= Count)
        {
            List<DigestLine> digest = newcomer.Digest(Room, random, out bool isWhole);
            foreach (MemberDelta delta in old.DeltasFor(new GossipBody(Affiliation.None, isWhole, digest, []), Room / 2, random))
            {
                var record = new MemberRecord(delta.Number, delta.Generation);
                Assert.IsTrue(record.Apply(delta));
                newcomer.Adopt(record);
            }

            Assert.IsLessThan(1500, ++exchanges, $"{newcomer.Records.Count} nodes are known");
        }
    }

    /// <summary>What its sender is known to lack comes before what it may lack.</summary>
    [TestMethod]
    public void Deltas_ForAPartOfADigest_BeginWithWhatIsLacking()
    {
        var map = new MemberMap(Node(1));
        for (ushort number = 2; number <= 100; number++)
        {
            map.Adopt(Node(number));
        }

        var body = new GossipBody(Affiliation.None, IsWhole: false, [new DigestLine(50, 7, 0, 0)], []);

        Assert.AreEqual(50, map.DeltasFor(body, Room, new Random(1))[0].Number);
    }

    private static MemberRecord Node(ushort number)
    {
        var record = new MemberRecord(number, generation: 7);
        record.Set(MemberKey.Host, Encoding.UTF8.GetBytes($"marekvs-{number}.marekvs.default.svc.cluster.local"));
        return record;
    }
}
