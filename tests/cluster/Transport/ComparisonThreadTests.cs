using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Gossip.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Cluster.Tests.Transport;

[TestClass]
public sealed class ComparisonThreadTests
{
    [TestMethod]
    public void Reads_GoOnAfterOneHasFailed_AndHaveEndedWhenItHas()
    {
        int woken = 0;
        Task[] reads;
        using (var thread = new ComparisonThread(new Complaints(TimeProvider.System, NullLogger.Instance), () => woken++))
        {
            thread.Start();
            reads = [thread.Read(static () => throw new StorageException("the disk has failed")), thread.Read(static () => { })];
        }

        Assert.AreEqual((TaskStatus.Faulted, TaskStatus.RanToCompletion, 2), (reads[0].Status, reads[1].Status, woken));
    }
}
