namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class ShardQueueTests
{
    /// <summary>It resumes on another thread. The next entry of a peer would have the lock first, and park it again.</summary>
    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public void ParkedCall_IsAwaited_UntilItIsBack_OrHasHadItsChance(bool returns)
    {
        var queue = new ShardQueue();
        queue.Begin();
        Assert.IsTrue(queue.TryWait(new CallTicket()));
        queue.End();
        Assert.IsTrue(queue.ExpectsCall);

        if (returns)
        {
            queue.Acquisitions++;
        }
        else
        {
            queue.GiveWay();
        }

        Assert.IsFalse(queue.ExpectsCall);
    }

    [TestMethod]
    public void LongCall_ThatNobodyWaitedFor_LeavesNobodyToAwait()
    {
        var queue = new ShardQueue();
        queue.Begin();
        queue.End();

        Assert.IsFalse(queue.ExpectsCall);
    }
}
