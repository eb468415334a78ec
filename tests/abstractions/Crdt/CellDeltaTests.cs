using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Tests.Crdt;

[TestClass]
public sealed class CellDeltaTests
{
    /// <summary>Digests leave out dead deadlines, so repair would not notice that a replica has missed the first TTL.</summary>
    [TestMethod]
    public void Expire_AtAReplicaThatMissedAnEarlierOne_GivesTheValueItsTtl()
    {
        Cell writer = CellDelta.Put(current: null, DotOf(node: 1), "value"u8.ToArray());
        Cell replica = writer.Clone();
        writer.Join(CellDelta.Expire(writer, DotOf(node: 2), deadline: 5000));

        replica.Join(CellDelta.Expire(writer, DotOf(node: 3), deadline: 6000));

        Assert.AreEqual(6000, replica.EffectiveDeadline);
    }

    private static Dot DotOf(ushort node) => new(Stamp.FromUnixMilliseconds(node), new Origin(node, 1));
}
