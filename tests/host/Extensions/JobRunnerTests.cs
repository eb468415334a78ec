using Marekvs.Abstractions.Hosting;
using Marekvs.Host.Extensions;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Extensions;

[TestClass]
public sealed class JobRunnerTests
{
    [TestMethod]
    public async Task Pauses_KeepAJobWithinItsShare_AndAFailureOnlyDelaysIt()
    {
        using var stop = new CancellationTokenSource();
        var time = new SkippingTime();
        var logger = new RecordingLogger();
        var job = new Job(time, (10, () => true), (10, () => false), (1000, () => false), (1, () => throw new InvalidOperationException("planted")), (0, () =>
        {
            stop.Cancel();
            return true;
        }
        ));

        await JobRunner.RunAsync(job, time, logger, stop.Token).WaitAsync(Eventually.Patience);

        CollectionAssert.AreEqual(new[] { 500, 30, 500, 3000, 500 }, time.Pauses);
        Assert.Contains("failed, and runs again", logger.Text);
    }

    private sealed class Job(SkippingTime time, params (int Milliseconds, Func<bool> Result)[] steps) : IBackgroundJob
    {
        private int _next;

        public TimeSpan Interval => TimeSpan.FromMilliseconds(500);

        public ValueTask<bool> RunStepAsync(CancellationToken stopping)
        {
            time.Milliseconds += steps[_next].Milliseconds;
            return new(steps[_next++].Result());
        }
    }

    /// <summary>Records each delay, and ends it at once.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        public long Milliseconds { get; set; }

        public List<int> Pauses { get; } = [];

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Milliseconds;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Pauses.Add((int)dueTime.TotalMilliseconds);
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
