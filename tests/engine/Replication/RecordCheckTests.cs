using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Hashes;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

[TestClass]
public sealed class RecordCheckTests
{
    [TestMethod]
    [DataRow(-1_000_000L)]
    [DataRow(long.MinValue + 46_571_873_952_252)]
    public async Task KeyWithANegativeDeadline_Expires_WithoutMovingTheClock(long deadline)
    {
        await using var sites = new Sites(1);
        KeyspaceRunner node = sites.A;
        byte[] name = "k"u8.ToArray();
        var value = new RecordWriter();
        CellCodec.WriteSimple(value, new Dot(Stamp.FromUnixMilliseconds(node.Now), new Origin(2, 1)), deadline, "v"u8);
        var chunk = new RecordWriter();
        StoredElement record = new([node.Modules.Types.Single!.Kind.Tag], RecordState.Read(value.Written));
        KeyChunk.Write(chunk, name, from: [], to: null, [record], static (one, writer) => one.State.Write(writer));
        Sites.Of(node).Partitions.Join(KeyspaceData.PartitionOf(name), chunk.Written, new VersionVector());
        Assert.AreEqual(1, node.Keyspace.Data.Keys);

        await node.Keyspace.TickAsync();

        Assert.AreEqual((0, node.Now), (node.Keyspace.Data.Keys, node.Keyspace.Clock.Last.UnixMilliseconds));
    }

    [TestMethod]
    public async Task Element_WithANegativeDeadline_IsRefused()
    {
        await using var runner = new KeyspaceRunner(new HashesModule());
        byte tag = runner.Modules.Types.Types.Single().Kind.Tag;
        var dot = new Dot(new Stamp(7), new Origin(2, 1));

        Assert.AreEqual(dot.Stamp, Check(deadline: 1));
        Assert.ThrowsExactly<RecordFormatException>(() => Check(deadline: -1));

        Stamp Check(long deadline)
        {
            var delta = new RecordWriter();
            CellCodec.WriteSimple(delta, dot, deadline, "value"u8);
            return RecordCheck.Delta(runner.Modules.Types, runner.Keyspace.Context.Origins, tag, "field"u8, delta.Written);
        }
    }
}
