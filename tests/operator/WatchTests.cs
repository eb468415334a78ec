using k8s.Models;
using Marekvs.Operator.Control;
using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

[TestClass]
public sealed class WatchTests : ModelTest
{
    [TestMethod]
    public async Task Change_BeginsARound_BeforeTheIntervalIsOver()
    {
        int rounds = 0;
        World.Server.After = request => Interlocked.Add(ref rounds, request == "update leases" ? 1 : 0);
        using var stopping = new CancellationTokenSource();
        Task running = World.Operator("first").RunAsync(stopping.Token);
        for (int round = 1; round * ControlLoop.Gap < ControlLoop.Interval; round++)
        {
            await Eventually.HoldsAsync($"round {round}", () => Volatile.Read(ref rounds) == round);
            World.Ask(spec => spec with { Paused = !spec.Paused });
            World.Time.Advance(ControlLoop.Gap);
        }

        await stopping.CancelAsync();
        await running;
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("ends")]
    [DataRow("is refused")]
    [DataRow("is too old")]
    [DataRow("is refused as too old")]
    public async Task Watch_ThatEnds_IsTakenUpAgain(string how)
    {
        int changes = 0;
        using var stopping = new CancellationTokenSource();
        Task running = new Watches(World.Api, ObjectStore.Namespace, World.Time, TextWriter.Synchronized(World.Log))
            .RunAsync(() => Interlocked.Increment(ref changes), stopping.Token);
        await Eventually.HoldsAsync("three watches", () => World.Server.Watched.Count == 3);
        Volatile.Write(ref changes, 0);
        World.Ask(spec => spec with { Size = 5 });
        await Eventually.HoldsAsync("news of the first change", () => Volatile.Read(ref changes) == 1);

        string known = World.Cluster.ResourceVersion();
        World.Store.EndWatches();
        World.Ask(spec => spec with { Paused = true });
        World.Store.EndWatches(forgetting: how == "is too old");
        World.Server.Watched.Clear();
        bool isRefusing = how.StartsWith("is refused", StringComparison.Ordinal);
        bool isTooOld = how.EndsWith("too old", StringComparison.Ordinal);
        bool hasListed = false;
        World.Server.Before = request =>
        {
            hasListed |= request == "list marekvsclusters";
            if (!request.EndsWith(MarekvsCluster.Plural, StringComparison.Ordinal) || Interlocked.Exchange(ref isRefusing, false))
            {
                throw new ApiException(isTooOld ? 410 : 503, "no");
            }
        };

        await Eventually.HoldsAsync("news of the second change", () =>
        {
            World.Time.Advance(ControlLoop.Gap);
            return Volatile.Read(ref changes) > 1;
        });
        await stopping.CancelAsync();
        await running;
        Assert.AreEqual((known, isTooOld), (World.Server.Watched.First(watch => watch.Resource == MarekvsCluster.Plural).Since, hasListed));
        Assert.DoesNotContain("end of the stream", World.Log.ToString());
    }
}
