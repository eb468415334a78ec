using Marekvs.Abstractions.Storage;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>A replica's store fails. A read on its protocol thread would throw out of the simulation.</summary>
[TestClass]
public sealed class FailingStoreTests
{
    [TestMethod]
    public void Change_ThatCannotBeLoaded_EndsTheLease()
    {
        using var story = new Story();
        (SimulatedNode owner, string key) = (story.Client(2).Node, story.KeyOf(2));
        story.Run(2, $"SADD {key} a");
        Assert.AreEqual(1, story.Run(1, $"SCARD {key}").Number);

        owner.Run("SADD", key, "b");
        owner.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        owner.Keyspace.Data.Memory.DropClean();
        owner.Store.BeforeGet = static () => throw new StorageException("The disk is failing.");
        story.Cluster.Run(200);
        Assert.AreEqual(0, owner.Reads!.Grantor.Leases);

        owner.Store.BeforeGet = null;
        Assert.AreEqual(2, story.Run(1, $"SCARD {key}").Number);
    }
}
