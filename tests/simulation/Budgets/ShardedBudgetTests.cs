using System.Globalization;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Budgets;

[TestClass]
public sealed class ShardedBudgetTests
{
    [TestMethod]
    public void Stock_WhilePartitionsMoveAndNodesFail_IsNeverOverspent_AndWhollyUsableAfterwards()
    {
        List<string> failures = Seeds.RunNamed("MAREKVS_BUDGET_SEED", "MAREKVS_BUDGET_SEEDS", count: 2, static seed =>
        {
            using var sale = new Sale(seed);
            try
            {
                sale.Run();
                return (null, sale.Cluster.History);
            }
            catch (Exception e)
            {
                return (e.ToString(), sale.Cluster.History);
            }
        });
        Assert.IsEmpty(failures, string.Join('\n', failures));
    }

    /// <summary>Each node reserves from several budgets, most of which it does not store. No token ends.</summary>
    private sealed class Sale : IDisposable
    {
        private const long Capacity = 150;

        private readonly Random _random;
        private readonly Dictionary<SimulatedNode, BudgetHost> _hosts = [];
        private readonly List<(BudgetHost Host, string Key, Task<ReplyText> Reply)> _pending = [];
        private readonly Dictionary<string, (long Granted, long Unknown)> _sold;
        private bool _isSelling;

        public Sale(int seed)
        {
            _random = new Random(seed);
            Cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2, seed)
            {
                Started = node => _hosts[node] = new BudgetHost(node, (ulong)_random.NextInt64()),
                Stepped = Step,
            };
            _sold = Cluster.Keys($"stock{seed}").Take(3).ToDictionary(static key => key, static _ => (0L, 0L));
        }

        public MovingCluster Cluster { get; }

        public void Run()
        {
            SimulatedNode[] first = Cluster.Form(3);
            Cluster.Run(500);
            _sold.Keys.ToList().ForEach(key => Assert.AreEqual("OK", Call(first[0], $"BG.CREATE {key} {Capacity} TTL 6000000").Text));
            _isSelling = true;
            for (int round = 0; round < 2; round++)
            {
                Cluster.Add();
                Cluster.Run(_random.Next(200, 1500));
                SimulatedNode victim = first[_random.Next(first.Length)];
                if (_random.Next(2) == 0)
                {
                    Cluster.CutOff(victim);
                    Cluster.Run(_random.Next(1500));
                }

                Cluster.Kill(victim, backAfter: 300, losesPower: true);
                Cluster.Heal();
                Cluster.Await(() => !Cluster.IsOnTheMove, static () => "the nodes do not settle");
                Cluster.Run(1500);
            }

            _isSelling = false;
            Cluster.Await(() => _pending.Count == 0, static () => "a command does not end");
            foreach ((string key, (long granted, long unknown)) in _sold)
            {
                SimulatedNode last = Cluster.Nodes[_random.Next(Cluster.Nodes.Count)];
                string refusal = Call(last, $"BG.RESERVE {key} {Capacity + 1}").Text!;
                Assert.MatchesRegex(@"^-BUDGETEXHAUSTED \d+ available$", refusal);
                long left = long.Parse(refusal.Split(' ')[1], CultureInfo.InvariantCulture);
                Assert.IsInRange(Capacity - granted - unknown, Capacity - granted, left);
                Assert.IsTrue(left == 0 || !Call(last, $"BG.RESERVE {key} {left}").IsError, $"{last} cannot reserve the {left} left of {key}");
                Cluster.Nodes.ForEach(node => Assert.StartsWith("-BUDGETEXHAUSTED", Call(node, $"BG.RESERVE {key} 1").Text));
            }
        }

        public void Dispose() => Cluster.Dispose();

        private ReplyText Call(SimulatedNode node, string line)
        {
            Task<ReplyText> reply = _hosts[node].Send(line);
            Cluster.Await(() => reply.IsCompleted, () => $"{line} does not end");
            return reply.GetAwaiter().GetResult();
        }

        private void Step()
        {
            _hosts.Values.Where(host => host.IsRunning && _random.Next(2) == 0).ToList().ForEach(static host => host.Sync());
            foreach ((BudgetHost Host, string Key, Task<ReplyText> Reply) done in _pending.FindAll(static one => one.Reply.IsCompleted || !one.Host.IsRunning))
            {
                _pending.Remove(done);
                ReplyText? reply = done.Reply.IsCompleted ? done.Reply.GetAwaiter().GetResult() : null;
                bool isUnknown = reply is null || reply.Text?.StartsWith("-INDOUBT", StringComparison.Ordinal) == true;
                _sold[done.Key] = (_sold[done.Key].Granted + (reply is { IsError: false } ? 1 : 0), _sold[done.Key].Unknown + (isUnknown ? 1 : 0));
            }

            if (_isSelling && _pending.Count < 6 && _random.Next(3) == 0 && Cluster.Active.ToArray() is [_, ..] active)
            {
                (BudgetHost host, string key) = (_hosts[active[_random.Next(active.Length)]], _sold.Keys.ElementAt(_random.Next(_sold.Count)));
                _pending.Add((host, key, host.Send($"BG.RESERVE {key} 1")));
            }
        }
    }
}
