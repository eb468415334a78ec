using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class OutOfMemoryGuardTests
{
    [TestMethod]
    public void Run_EntersTheLoopAgain_OnlyAfterLackOfMemory()
    {
        var failures = new Queue<Exception>(
            [new InsufficientMemoryException(), new AggregateException(new InsufficientMemoryException()), new IOException()]);

        Assert.ThrowsExactly<IOException>(() => OutOfMemoryGuard.Run(() => throw failures.Dequeue()));
    }
}
