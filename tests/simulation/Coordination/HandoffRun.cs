using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>Clients on all nodes compete for numbers, locks and jobs, while nodes join, restart gracefully and learn of that at different
/// times. The global coordinator starts and ends, and the global prefixes change. No link fails, so nothing may be handed out twice.
/// </summary>
internal sealed class HandoffRun : IDisposable
{
    private const int ClientsPerNode = 3;
    private const string NextOfTwo = "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])";
    private const string NextUndeclared = "return redis.call('INCR', ARGV[1])";

    /// <summary>Makes scripts distinct: all simulations share the cache that remembers which ones use undeclared keys.</summary>
    private static int _scripts;

    private readonly Random _random;
    private readonly MovingCluster _cluster;
    private readonly Layout _layout;
    private readonly string[] _tags;
    private readonly List<Competitor> _competitors = [];
    private readonly HashSet<string> _handedOut = [];
    private readonly bool _hasOneClientRegion;

    /// <summary>A sharded home orders calls across partitions by a distributed lock, which does not wait for the writes of other regions.
    /// So a seed has either such calls, or changes of the home and transactions that run in their client's region.</summary>
    private readonly bool _spansInShardedHome;
    private readonly bool _maySpan;
    private GlobalPrefixes _prefixes;
    private string? _fault;
    private bool _spansCoordinators;
    private bool _isEnding;
    private int _jobs;

    /// <param name="seed">Selects the layout and all events.</param>
    /// <param name="ignored">A planted fault: nodes refuse the handoff requests that contain this word.</param>
    public HandoffRun(int seed, string? ignored = null)
    {
        (_random, _layout) = (new Random(seed), (Layout)(seed % 3));
        _prefixes = GlobalPrefixes.Parse(_layout == Layout.Regions ? "{" : "");
        _hasOneClientRegion = _layout == Layout.Regions && seed % 4 == 1;
        _spansInShardedHome = _layout == Layout.Regions && seed % 4 == 0;
        _maySpan = _layout != Layout.Regions || seed % 4 != 2;
        SimulationOptions options = MovingOptions.Hasty();
        options = options with
        {
            Ownership = options.Ownership with { Keeps = IsSharded(seed) ? Keeping.Part : Keeping.All },
            Routing = options.Routing with
            {
                GlobalPrefixes = _prefixes,
                GlobalCoordinatorIdleTime = TimeSpan.FromMilliseconds(100),
                SendsInParallel = seed % 5 == 0,
            },
        };
        _cluster = new MovingCluster(options, replicas: IsSharded(seed) ? 2 : 5, seed)
        {
            Started = node => node.Routing.Refuses = request =>
                ignored is not null && Encoding.Latin1.GetString(request.Arguments).Contains(ignored, StringComparison.Ordinal),

            // A real node fetches the cluster-wide settings before it becomes active.
            Joined = node => node.Routing.ChangePrefixes(_prefixes),
        };
        _cluster.Network.DelayMax = _random.Next(5, 30);
        _tags = [.. _cluster.Keys($"t{seed}").Take(4).Select(tag => $"{{{tag}}}")];
    }

    private enum Layout
    {
        FullyReplicated,
        Sharded,

        /// <summary>Two regions, in which all keys are global. If only one has clients, the keys are regional at times.</summary>
        Regions,
    }

    public IReadOnlyList<string> History => _cluster.History;

    /// <returns>The first violation, or null.</returns>
    public string? Run()
    {
        _cluster.FormRegions(_layout == Layout.Regions ? [("b", 2), ("c", 2)] : [("b", 3)]);
        _cluster.Run(500);
        _cluster.Stepped = Compete;
        int switchAt = _random.Next(4);
        for (int round = 0; round < 3 && _fault is null; round++)
        {
            ChangeMembers(round);
            _cluster.Run(_random.Next(200));
            _spansCoordinators |= round == switchAt && _maySpan;
            _cluster.Await(() => !_cluster.IsOnTheMove, () => "the nodes do not settle");
            _cluster.Run(500);
        }

        _isEnding = true;
        _cluster.Await(() => _competitors.TrueForAll(one => one.Client.IsIdle), () => "a call does not end");
        _cluster.Await(() => !_cluster.Active.Any(static node => node.Routing.IsGlobal), () => "the global coordinator does not end");
        return _fault ?? (_handedOut.Count < 50 ? $"only {_handedOut.Count} calls succeeded" : null);
    }

    public void Dispose() => _cluster.Dispose();

    private bool IsSharded(int seed) => _layout == Layout.Sharded || (_layout == Layout.Regions && seed % 2 == 0);

    private void ChangeMembers(int round)
    {
        SimulatedNode[] active = [.. _cluster.Active];
        Array.ForEach(active, node => _cluster.Of(node).ViewMilliseconds = 50 * _random.Next(1, 6));
        if (round < 2 && _random.Next(2) == 0)
        {
            // Region "a" becomes the home of the global keys.
            _cluster.Add(region: _layout == Layout.Regions && round == 1 ? "a" : "b");
        }
        else
        {
            SimulatedNode[] replaceable = [.. active.Where(node => node.Region != "a")];
            _cluster.Leave(replaceable[_random.Next(replaceable.Length)], backAfter: 300);
        }
    }

    /// <summary>Sets another value now and then. Each node learns of it after a random time.</summary>
    private void ChangePrefixes()
    {
        if (!_isEnding && _random.Next(60) == 0)
        {
            string[] values = ["{ home=c", _hasOneClientRegion ? "" : "{ home=b", "{"];
            _prefixes = GlobalPrefixes.Parse(values[_random.Next(values.Length)]);
            _cluster.Trace($"routing.global is '{_prefixes}'");
        }

        foreach (SimulatedNode node in _cluster.Nodes.Where(node => node.IsUp && _random.Next(8) == 0))
        {
            node.Routing.ChangePrefixes(_prefixes);
        }
    }

    private void Compete()
    {
        if (_layout == Layout.Regions && !_spansInShardedHome)
        {
            ChangePrefixes();
        }

        _competitors.RemoveAll(one => !one.Client.IsConnected);
        foreach (SimulatedNode node in _cluster.Active.Where(node =>
            (!_hasOneClientRegion || node.Region == "b") && _competitors.Count(one => one.Client.Node == node) < ClientsPerNode))
        {
            _competitors.Add(new Competitor(new RoutedClient(node)));
        }

        foreach (Competitor one in _competitors.Where(one => one.Client.IsIdle))
        {
            one.Client.Replies.ForEach(reply => Record(one, reply));
            one.Client.Replies.Clear();
            if (!_isEnding && _cluster.Of(one.Client.Node).State == MemberState.Active && _random.Next(2) == 0)
            {
                (one.Commands, one.PrizeOf) = Draw();
                one.Client.Send(one.Commands);
            }
        }
    }

    private (string[] Commands, Func<ReplyText, string?> PrizeOf) Draw()
    {
        (string tag, string other) = (_tags[_random.Next(_tags.Length)], _tags[_random.Next(_tags.Length)]);
        string mutex = $"{tag}lock{_cluster.Now / 100}";
        string number(ReplyText reply) => $"{tag}n {reply.Number}";

        // The pauses let the global coordinator end.
        return _random.Next(_spansCoordinators && _cluster.Now % 700 < 200 ? 12 : 9) switch
        {
            0 => ([$"INCR {tag}n"], number),
            1 => ([$"INCR {tag}n", $"INCR {tag}n"], number),
            2 => (["MULTI", $"INCR {tag}n", $"EXPIRE {tag}n 9999", "EXEC"], reply => number(reply.Parts[0])),
            3 => ([$"SET {mutex} 1 NX"], reply => reply.Text is null ? null : mutex),
            4 => ([$"RPUSH {tag}q job{_jobs++} job{_jobs++}"], static _ => null),
            5 => ([$"LPOP {tag}q"], static reply => reply.Text),
            6 => ([$"BLPOP {other}q {tag}q 0.2"], static reply => reply.Texts.LastOrDefault()),
            7 when !_spansInShardedHome => (["MULTI", "SCRIPT LOAD return", $"INCR {tag}n", "EXEC"], reply => number(reply.Parts[1])),
            7 or 8 => ([$"DEL {other}x {tag}x"], static _ => null),
            9 => ([.. Enumerable.Repeat($"EVAL \"{NextOfTwo}\" 2 {other}x {tag}n", _random.Next(1, 3))], number),
            10 => ([$"EVAL \"{NextUndeclared} -- {Interlocked.Increment(ref _scripts)}\" 1 {other}x {tag}n"], number),
            _ => (["MULTI", $"INCR {other}x", $"LPOP {tag}q", "EXEC"], static reply => reply.Parts[1].Text),
        };
    }

    private void Record(Competitor one, ReplyText reply)
    {
        string? prize = reply.IsError ? null : one.PrizeOf(reply);
        string line = $"{one.Client.Node} {string.Join("; ", one.Commands).Split(" --")[0]}: {prize ?? reply.Text}";
        _cluster.Trace(line);

        // A node may stop while a request to it is in flight.
        if ((reply.IsError && !reply.Text!.StartsWith("-INDOUBT", StringComparison.Ordinal)) || (prize is not null && !_handedOut.Add(prize)))
        {
            _fault ??= $"{_layout}, {line}{(prize is null ? "" : " was handed out twice")}";
        }
    }

    private sealed class Competitor(RoutedClient client)
    {
        public RoutedClient Client => client;

        public string[] Commands { get; set; } = [];

        public Func<ReplyText, string?> PrizeOf { get; set; } = static _ => null;
    }
}
