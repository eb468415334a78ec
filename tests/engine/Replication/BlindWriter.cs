using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Makes a node drop its partitions and write blindly, after all writes of the owner.</summary>
internal sealed class BlindWriter(KeyspaceRunner owner) : IBlindWrites
{
    public static void Run(KeyspaceRunner writer, KeyspaceRunner owner, string line)
    {
        writer.Advance(1000);
        writer.Cluster.UsesLocks = false;
        writer.Keyspace.EnabledEvents = default;
        var leases = new FakeLeases(writer, owner) { BlindWrites = new BlindWriter(owner) };
        Assert.DoesNotStartWith("-", leases.Run(line));
        Assert.AreEqual(0, leases.Asked);
    }

    public bool MayWrite(ReadOnlySpan<byte> name) => true;

    public void RaiseToClocks(VersionVector horizon) => horizon.Raise(new Origin(Sites.Of(owner).Origin.Node, 0), owner.Keyspace.Context.Clock.Last);

    public void NoteWritten(KeyName key, Dot write)
    {
    }
}
