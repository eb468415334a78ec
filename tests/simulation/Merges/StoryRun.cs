using Marekvs.Simulation.Tests.Scenarios;

namespace Marekvs.Simulation.Tests.Merges;

/// <summary>Plays many stories at once on three nodes, each on its own key. The sides are nodes A and C.</summary>
internal sealed class StoryRun : IDisposable
{
    /// <summary>Seconds from the start to a time after every expiry time of every story.</summary>
    private const long EndSeconds = 10_000_000;

    private readonly Play[] _plays;

    /// <param name="stories">The stories.</param>
    /// <param name="delivery">How writes cross after a network partition.</param>
    /// <param name="isCold">See <see cref="SimulationOptions.IsCold"/>.</param>
    /// <param name="swapsSides">Whether each story also runs with C as X. Otherwise X is A, and Y is C.</param>
    public StoryRun(IEnumerable<ExpiryStory> stories, Delivery delivery, bool isCold = false, bool swapsSides = true)
    {
        Cluster = new ScenarioCluster(delivery, options => options with { IsCold = isCold });
        IEnumerable<Play> plays = stories.Select(story => new Play(story, "", Cluster.A, Cluster.C));
        plays = swapsSides ? plays.Concat(plays.Select(play => play with { X = play.Y, Y = play.X })) : plays;
        _plays = [.. plays.Select((play, number) => play with { Key = KeyText.Name(number) })];
        Run(static story => string.Join("; ", Split(story.Shared).Select(command => $"X {command}")));
        Cluster.Agree();
    }

    public ScenarioCluster Cluster { get; }

    public static void PlayAcross(Outage outage, Delivery delivery, IEnumerable<ExpiryStory> stories)
    {
        using var run = new StoryRun(stories, delivery, isCold: outage == Outage.DaysOnDisk);
        ScenarioCluster cluster = run.Cluster;
        void passTo(long seconds)
        {
            cluster.SkipTo(seconds);
            if (outage == Outage.DaysWithRestarts)
            {
                run.RestartAll();
            }
        }

        cluster.Cut(cluster.C);
        run.Run(static story => story.Early);
        passTo(200);
        run.Run(static story => story.Late);
        passTo(outage == Outage.Minutes ? 480 : 5 * 86_400);
        cluster.Meet();
        run.Verify();
    }

    /// <summary>Runs one phase. Each story's commands are 10 ms apart.</summary>
    public void Run(Func<ExpiryStory, string> phase)
    {
        var steps = _plays.SelectMany(play => Split(phase(play.Story)).Select((text, step) => (play, text, step)));
        foreach (var round in steps.GroupBy(static one => one.step))
        {
            foreach ((Play play, string text, _) in round)
            {
                SimulatedNode node = text[0] == 'X' ? play.X : play.Y;
                ReplyText reply = ReplyText.Read(node.Run(KeyText.Words(text[2..], play.Key)));
                Assert.IsFalse(reply.IsError, $"{play.Story.Name}: {text}: {reply.Text}");
            }

            Cluster.Wait(10);
        }
    }

    /// <summary>Checks the keys once the nodes agree, after a restart, and after all their TTLs have ended.</summary>
    public void Verify()
    {
        Cluster.Agree();
        Expect("after the merge", Cluster.Nodes);
        Cluster.Wait(5000);
        RestartAll();
        Cluster.Agree();
        Expect("after a restart", Cluster.Nodes);
        Cluster.SkipTo(EndSeconds);
        Cluster.Agree();
        Expect("after the TTL", Cluster.Nodes, EndSeconds);
        Cluster.Check();
    }

    /// <summary>Checks that some nodes show what the stories expect, without what has expired by a time.</summary>
    public void Expect(string when, IReadOnlyList<SimulatedNode> nodes, long seconds = 0)
    {
        List<string> wrong = [];
        foreach ((ExpiryStory story, string key, SimulatedNode x, _) in _plays)
        {
            string[] allowed = [.. story.Expected.Split('|').Select(one => KeyText.At(seconds, one))];
            string[] found = [.. nodes.Select(node => KeyText.Describe(node, key)).Distinct()];
            if (found.Length > 1 || !allowed.Contains(found[0]))
            {
                wrong.Add($"{story.Name} (X is {x}): {string.Join(" / ", found)}, not {string.Join('|', allowed)}");
            }
        }

        Assert.IsTrue(wrong.Count == 0, $"{when}:\n{string.Join('\n', wrong)}");
    }

    public void Dispose() => Cluster.Dispose();

    private static string[] Split(string commands) => commands.Split("; ", StringSplitOptions.RemoveEmptyEntries);

    private void RestartAll()
    {
        foreach (SimulatedNode node in Cluster.Nodes)
        {
            node.Crash(losesTail: false);
            Cluster.Start(node);
        }

        Cluster.Wait(1000);
    }

    private sealed record Play(ExpiryStory Story, string Key, SimulatedNode X, SimulatedNode Y);
}
