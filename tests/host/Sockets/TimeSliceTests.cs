using System.Globalization;
using Marekvs.Host.Sockets;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Sockets;

[TestClass]
[TestCategory(Tier.Quick)]
[OSCondition(OperatingSystems.Linux)]
public sealed class TimeSliceTests
{
    private const string Statistics = "/proc/thread-self/sched";

    [TestMethod]
    public async Task Shorten_ConcernsThisThread_AndNoneThatItStarts()
    {
        if (Environment.OSVersion.Version < new Version(6, 12) || await OnNewThread(ReadSlice) is not { } usual)
        {
            throw Prerequisites.Missing($"Linux 6.12 or later, with time slices in {Statistics}");
        }

        (long? own, Task<long?> started) = await OnNewThread(() =>
        {
            TimeSlice.Shorten();
            return (ReadSlice(), OnNewThread(ReadSlice));
        });

        Assert.AreEqual(TimeSlice.ShortNanoseconds, own);
        Assert.AreEqual(usual, await started);
    }

    private static Task<T> OnNewThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static long? ReadSlice() => (File.Exists(Statistics) ? File.ReadAllLines(Statistics) : [])
        .Where(line => line.StartsWith("se.slice", StringComparison.Ordinal))
        .Select(line => (long?)long.Parse(line.Split(':')[1], CultureInfo.InvariantCulture))
        .FirstOrDefault();
}
