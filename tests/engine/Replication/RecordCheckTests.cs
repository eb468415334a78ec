using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Hashes;
using Marekvs.Storage.Engine.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

[TestClass]
public sealed class RecordCheckTests
{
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
