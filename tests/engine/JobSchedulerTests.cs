using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class JobSchedulerTests
{
    private readonly RecordingLogger _logger = new();
    private readonly List<string> _steps = [];
    private readonly JobScheduler _jobs;

    public JobSchedulerTests() => _jobs = new JobScheduler(isInline: true, _logger);

    /// <summary>As on a full disk: each attempt names another file, and between attempts the job has nothing to do.
    /// </summary>
    [TestMethod]
    [DataRow(2, 1)]
    [DataRow(200, 5)]
    public async Task RecurringFailure_IsLoggedAgain_OnlyAfterALongPause(int failsEvery, int logged)
    {
        int round = 0;
        _jobs.Maintenance
            .Add(() => round % failsEvery == 0 ? throw new IOException($"no space for {round}.sst") : Pass("a"))
            .Add(() => _steps.Add("b"));

        for (; round < 1000; round++)
        {
            await _jobs.TickAsync();
        }

        Assert.HasCount(logged, _logger.Text.Split('\n'));
        Assert.AreEqual(1000, _steps.Count(static step => step == "b"));
    }

    [TestMethod]
    public async Task Bug_InAJob_ReachesTheTick()
    {
        _jobs.Maintenance.Add(static () => Invariant.That(false, "never"));

        await Assert.ThrowsAsync<InvariantException>(_jobs.TickAsync);
    }

    [TestMethod]
    public void Jobs_OfOneWorker_TakeTurnsUntilAllAreIdle()
    {
        _jobs.Maintenance.Add(() => Pass("a", JobStatus.More, JobStatus.Pause)).Add(() => _steps.Add("b"));

        _jobs.Maintenance.Run();

        Assert.AreEqual("a0 b a1 b b", string.Join(' ', _steps));
    }

    [TestMethod]
    public async Task IncrementalWorker_TakesOneStepPerTick_UnlessItIsAwaited()
    {
        JobWorker worker = _jobs.AddWorker(JobOptions.Periodic | JobOptions.Incremental)
            .Add(() => Pass("a", JobStatus.More, JobStatus.More, JobStatus.More));
        _jobs.Begin(time: null);

        worker.Wake();
        await _jobs.TickAsync();
        Assert.HasCount(1, _steps);

        worker.Run();
        Assert.HasCount(3, _steps);
    }

    [TestMethod]
    public void Job_WhoseCheckpointFails_DoesNotContinue_ButBeginsAgain()
    {
        bool fails = true;
        _jobs.ForcedCheckpoints.Add(() => _steps.Add(fails ? throw new StorageException("full") : "checkpoint"));
        _jobs.Trims.Add(() => Pass("a", JobStatus.Checkpoint, JobStatus.More));

        Assert.Throws<StorageException>(() => _jobs.Trims.Run());
        Assert.IsTrue(_jobs.Trims.HasFailed);
        fails = false;
        _jobs.Trims.Run();

        Assert.IsFalse(_jobs.Trims.HasFailed);
        Assert.AreEqual("a0 a0 checkpoint a1", string.Join(' ', _steps));
    }

    [TestMethod]
    public async Task Requests_DuringARun_ShareTheNextOne()
    {
        var held = new TaskCompletionSource<JobStatus>();
        int runs = 0;
        _jobs.Checkpoints.Add(() => ++runs == 1 ? new ValueTask<JobStatus>(held.Task) : default);
        Task[] requests = [.. Enumerable.Range(0, 4).Select(_ => _jobs.Checkpoints.RunAsync())];

        held.SetResult(JobStatus.Idle);
        await Task.WhenAll(requests);

        Assert.AreEqual(2, runs);
    }

    [TestMethod]
    public async Task Stop_EndsAnEndlessJob_AndRefusesLaterRuns()
    {
        var jobs = new JobScheduler(isInline: false, _logger);
        jobs.Flushes.Add(static () => Enumerable.InfiniteSequence(0, 0).Select(static _ => JobStatus.More));
        Task<Exception?> run = jobs.Flushes.RunAsync();

        await jobs.StopAsync();

        Assert.IsInstanceOfType<StorageException>(await run);
        Assert.Throws<StorageException>(() => jobs.Flushes.Run());
    }

    private IEnumerable<JobStatus> Pass(string name, params JobStatus[] results)
    {
        for (int i = 0; i < results.Length; i++)
        {
            _steps.Add($"{name}{i}");
            yield return results[i];
        }
    }
}
