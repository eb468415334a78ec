using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>One client sets and extends short TTLs through changing nodes while another node is away. Its writes are never concurrent,
/// so the cluster must end with the data of a single node, in whatever order the absent node receives them.</summary>
[TestClass]
public sealed class ExpiryChaosTests
{
    private const string SeedVariable = "MAREKVS_SIM_EXPIRY_SEED";
    private const string SeedsVariable = "MAREKVS_SIM_EXPIRY_SEEDS";

    /// <summary>The commands on a key of each type, without the key. The first reads all of it; # stands for a number, @ for a TTL,
    /// and ~ for the other key of that type.</summary>
    private static readonly string[][] Families =
    [
        ["GET", "SET # PX @", "SET # KEEPTTL", "APPEND #", "GETEX PX @"],
        ["GET", "INCRBY #", "INCRBY #", "PEXPIRE @ NX"],
        ["HMGET f1 f2 f3", "HSET f# #", "HINCRBY f# 1", "HDEL f#"],
        ["HMGET f1 f2 f3", "HSETEX PX @ FIELDS 1 f# #", "HPEXPIRE @ FIELDS 3 f1 f2 f3", "HPEXPIRE @ FIELDS 1 f#", "HPERSIST FIELDS 1 f#"],
        ["HMGET f1 f2 f3", "HINCRBY f# 1", "HINCRBY f# 1", "HPEXPIRE @ FIELDS 3 f1 f2 f3", "HPEXPIRE @ FIELDS 1 f#"],
        ["ZRANGE 0 -1 WITHSCORES", "ZADD # m#", "ZINCRBY 1 m#", "ZPOPMIN"],
        ["SMISMEMBER 1 2 3", "SADD #", "SADD #", "SREM #"],
        ["LRANGE 0 -1", "RPUSH #", "LPUSH #", "LPOP", "LSET 0 #", "LTRIM 0 #"],
        ["BITCOUNT", "SETBIT 2#000 1", "SETBIT 2#000 0", "SETRANGE 2#00 x"],
        ["PFCOUNT", "PFADD #", "PFADD a#"],
        ["XLEN", "XADD * f #", "XADD * f #", "XTRIM MAXLEN #"],
        ["ARGETRANGE 0 4", "ARSET # #", "ARDEL #", "ARINSERT #"],
        ["JSON.GET", "JSON.SET $ {\"n\":#,\"a\":[]}", "JSON.NUMINCRBY $.n #", "JSON.ARRAPPEND $.a #", "JSON.SET $.f# #"],
        ["BF.MEXISTS 1 2 3", "BF.ADD #"],
        ["TS.RANGE - +", "TS.ADD #000 # ON_DUPLICATE LAST", "TS.DEL #000 #000"],
    ];

    private static readonly string[] AnyType = ["PEXPIRE @", "PEXPIRE @", "PEXPIRE @", "PERSIST", "DEL", "PEXPIRETIME", "RENAME ~", "COPY ~ REPLACE"];

    [TestMethod]
    public void SlidingTtls_WhileANodeIsAway_LeaveTheDataOfOneNode()
    {
        List<string> failures = Seeds.RunNamed(SeedVariable, SeedsVariable, TestSize.Of(2, 6, whenLong: 500), static seed =>
        {
            using var run = new SeededRun(seed);
            return (run.FindFault(), run.History);
        });
        Assert.IsEmpty(failures, string.Join('\n', failures));
    }

    private sealed class SeededRun : IDisposable
    {
        private const int Absences = 3;

        private readonly Random _random;
        private readonly bool _isSharded;
        private readonly MovingCluster _cluster;
        private readonly MovingCluster _single = new(MovingOptions.Hasty() with { ClockSpread = 0 }, replicas: 1);
        private readonly string[] _keys;

        public SeededRun(int seed)
        {
            (_random, _isSharded) = (new Random(seed), seed % 3 == 0);
            SimulationOptions options = MovingOptions.Hasty() with
            {
                ClockSpread = 0,
                IsCold = seed % 5 == 2,
                DefersApplies = seed % 2 == 1,
                StoresEveryTombstone = seed % 7 < 4,
                SplitsEveryEntry = seed % 13 < 3,
                LargeKeyRecords = seed % 17 < 5 ? 1 : null,
                RangeTombstoneElements = seed % 19 < 6 ? 1 : MovingOptions.Hasty().RangeTombstoneElements,
                SentWholeBytes = seed % 23 < 8 ? 0 : MovingOptions.Hasty().SentWholeBytes,
                RetainBytes = seed % 4 == 0 ? 0 : 1L << 30,
                CheckpointMilliseconds = seed % 7 < 3 ? 700 : 5000,
                Replication = MovingOptions.Hasty().Replication with { AbsentAfterMilliseconds = seed % 11 < 3 ? 2000 : 600_000 },
            };
            _cluster = new MovingCluster(options, replicas: _isSharded ? 2 : 3, seed);
            _single.Form(1, keepAll: true);
            _cluster.Form(_isSharded ? 4 : 3, keepAll: !_isSharded);
            _cluster.Settle();
            _cluster.Run(_single.Now - _cluster.Now);
            _keys = [.. _cluster.Keys("k").Take(2 * Families.Length)];
            if (Environment.GetEnvironmentVariable("MAREKVS_SIM_KEY") is { Length: > 0 } watched)
            {
                MovingRun.Watch(_cluster, watched);
            }
        }

        public IReadOnlyList<string> History => _cluster.History;

        public string? FindFault()
        {
            for (int absence = 0; absence < Absences; absence++)
            {
                SimulatedNode absent = _random.GetItems([.. _cluster.Nodes], 1)[0];
                if (!Visit(_cluster.Nodes, visits: 4))
                {
                    return History[^1];
                }

                Remove(absent);
                if (!Visit(_cluster.Nodes.FindAll(node => node != absent), visits: _random.Next(4, 20)))
                {
                    return History[^1];
                }

                if (!Return(absent) || !_cluster.Nodes.TrueForAll(node => _keys.Index().All(key => Agrees(node, key.Index, Families[key.Index % Families.Length][0]))))
                {
                    return History[^1];
                }
            }

            return null;
        }

        public void Dispose()
        {
            _cluster.Dispose();
            _single.Dispose();
        }

        private static string TextOf(ReplyText reply) => reply.Text ?? string.Join(' ', reply.Parts.Select(TextOf));

        private bool Visit(List<SimulatedNode> nodes, int visits)
        {
            for (; visits > 0; visits--)
            {
                SimulatedNode node = nodes[_random.Next(nodes.Count)];
                for (int left = _keys.Length; left > 0; left--)
                {
                    int key = _random.Next(_keys.Length);
                    if (!Agrees(node, key, _random.GetItems<string>([.. Families[key % Families.Length], .. AnyType], 1)[0]))
                    {
                        return false;
                    }
                }

                // Where every copy is built in batches, the streams have several times as many entries.
                _cluster.Run(_cluster.Options.LargeKeyRecords is null ? 300 : 2500);
                Disturb(node, areAllUp: nodes.Count == _cluster.Nodes.Count);
            }

            return true;
        }

        private void Disturb(SimulatedNode node, bool areAllUp)
        {
            switch (_random.Next(12))
            {
                case 0:
                    _cluster.Trace($"{node} FLUSHALL");
                    _cluster.Run(node, "FLUSHALL");
                    _single.Nodes[0].Run("FLUSHALL");
                    _cluster.Run(300);
                    break;
                case 1 when areAllUp:
                    _cluster.Nodes.ForEach(crashed => _cluster.Kill(crashed, backAfter: _random.Next(10, 3000)));
                    _cluster.Settle(withCopies: true);
                    _cluster.Run(500);
                    break;
            }
        }

        /// <summary>A command on two partitions can wait for an absent node, and its source must not expire meanwhile.</summary>
        private void AwaitExpiry(string key)
        {
            _single.Run(_cluster.Now - _single.Now);
            long left = ReplyText.Read(_single.Nodes[0].Run("PTTL", key)).Number;
            _cluster.Run(left is >= 0 and < 2000 ? left + 1 : 0);
        }

        private void Remove(SimulatedNode node)
        {
            if (_random.Next(2) == 0)
            {
                _cluster.CutOff(node);
            }
            else
            {
                _cluster.Kill(node, backAfter: SimulationOptions.NeverMilliseconds);
                if (_random.Next(4) == 0)
                {
                    node.Wipe();
                }
            }

            // Keys that are cached under the node's leases are stale until those end.
            _cluster.Run(_isSharded ? _cluster.Options.Reads!.LeaseMilliseconds : 0);
        }

        /// <summary>The streams of its peers reach the node at different times, and it may crash before they all have.</summary>
        private bool Return(SimulatedNode node)
        {
            _cluster.Nodes.FindAll(peer => peer != node && _random.Next(2) == 0).ForEach(_cluster.OutrunJournal);
            int[] latencies = [.. _cluster.Nodes.Select(_ => _random.Next(150))];
            _cluster.Heal();
            _cluster.Network.Latency = (from, to) => to == node.Number ? latencies[from - 1] : 0;
            _cluster.Of(node).UpAt = _cluster.Now;
            _cluster.Run(_random.Next(10, 400));

            // When sharded, the client could be served by the returning node before it has caught up.
            if (!_isSharded && !Visit(_cluster.Nodes.FindAll(peer => peer != node), visits: _random.Next(4)))
            {
                return false;
            }

            _cluster.Run(_random.Next(1000));
            if (_random.Next(2) == 0)
            {
                _cluster.Kill(node, backAfter: 10);
            }

            _cluster.Run(1000);
            _cluster.Network.Latency = static (_, _) => 0;
            _cluster.Settle(withCopies: true);
            _cluster.Run(1000);
            return true;
        }

        private bool Agrees(SimulatedNode node, int key, string template)
        {
            string[] words = template
                .Replace("#", $"{_random.Next(1, 4)}", StringComparison.Ordinal)
                .Replace("~", _keys[(key + Families.Length) % _keys.Length], StringComparison.Ordinal)
                .Replace("@", $"{_random.Next(1000, _random.Next(4) == 0 ? 60_000 : 4000)}", StringComparison.Ordinal).Split(' ');
            words = [words[0], _keys[key], .. words[1..]];
            if (_isSharded && template.Contains('~', StringComparison.Ordinal))
            {
                AwaitExpiry(_keys[key]);
            }

            string actual = TextOf(_cluster.Run(node, words));
            if (_isSharded && actual.StartsWith("-CLUSTERDOWN", StringComparison.Ordinal))
            {
                // The owner that is left has yet to repair what it missed in its own absence. The command did not run.
                _cluster.Run(1000);
                actual = TextOf(_cluster.Run(node, words));
            }

            _single.Run(_cluster.Now - _single.Now);
            string expected = TextOf(ReplyText.Read(_single.Nodes[0].Run(words)));
            _cluster.Trace($"{node} {string.Join(' ', words)} -> {actual}; one node: {expected}");

            // Stream IDs include the node's number.
            return actual == expected || (words[0] == "XADD" && actual[0] != '-' && expected[0] != '-');
        }
    }
}
