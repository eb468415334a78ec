using Marekvs.Host.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Startup;

[TestClass]
public sealed class GuardedTimeProviderTests
{
    [TestMethod]
    [DataRow(1)]
    [DataRow(Timeout.Infinite)]
    public async Task Callback_OutOfMemory_RunsAgain(int periodMilliseconds)
    {
        int calls = 0;
        void tick(object? state)
        {
            if (Interlocked.Increment(ref calls) == 1)
            {
                throw new InsufficientMemoryException();
            }
        }

        using ITimer timer = new GuardedTimeProvider().CreateTimer(tick, null, TimeSpan.Zero, TimeSpan.FromMilliseconds(periodMilliseconds));

        await Eventually.HoldsAsync("the callback runs again", () => Volatile.Read(ref calls) > 1);
    }
}
