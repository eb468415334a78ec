using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Coordination;

/// <summary>Clients on all nodes compete for numbers, locks and jobs, while nodes join, restart gracefully and learn of that at different
/// times. No link fails, so nothing may be handed out twice.</summary>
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
    private string? _fault;
    private bool _spansCoordinators;
    private bool _isEnding;
    private int _jobs;

    /// <param name="seed">Selects the layout and all events.</param>
    /// <param name="ignored">A planted fault: nodes refuse the handoff requests that contain this word.</param>
    public HandoffRun(int seed, string? ignored = null)
    {
        (_random, _layout) = (new Random(seed), (Layout)(seed % 3));
        SimulationOptions options = MovingOptions.Hasty();
        options = options with
        {
            Ownership = options.Ownership with { Keeps = IsSharded(seed) ? Keeping.Part : Keeping.All },
            Routing = options.Routing with { GlobalPrefixes = _layout == Layout.Regions ? [[.. "{"u8]] : [], SendsInParallel = seed % 5 == 0 },
        };
        _cluster = new MovingCluster(options, replicas: IsSharded(seed) ? 2 : 5, seed)
        {
            Started = node => node.Routing.Refuses = request =>
                ignored is not null && Encoding.Latin1.GetString(request.Arguments).Contains(ignored, StringComparison.Ordinal),
        };
        _cluster.Network.DelayMax = _random.Next(5, 30);
        _tags = [.. _cluster.Keys($"t{seed}").Take(4).Select(tag => $"{{{tag}}}")];
    }

    private enum Layout
    {
        FullyReplicated,
        Sharded,

        /// <summary>Two regions, in which all keys are global.</summary>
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
            _spansCoordinators |= round == switchAt;
            _cluster.Await(() => !_cluster.IsOnTheMove, () => "the nodes do not settle");
            _cluster.Run(500);
        }

        _isEnding = true;
        _cluster.Await(() => _competitors.TrueForAll(one => one.Client.IsIdle), () => "a call does not end");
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

    private void Compete()
    {
        _competitors.RemoveAll(one => !one.Client.IsConnected);
        foreach (SimulatedNode node in _cluster.Active.Where(node => _competitors.Count(one => one.Client.Node == node) < ClientsPerNode))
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
        return _random.Next(_spansCoordinators ? 12 : 9) switch
        {
            0 => ([$"INCR {tag}n"], number),
            1 => ([$"INCR {tag}n", $"INCR {tag}n"], number),
            2 => (["MULTI", $"INCR {tag}n", $"EXPIRE {tag}n 9999", "EXEC"], reply => number(reply.Parts[0])),
            3 => ([$"SET {mutex} 1 NX"], reply => reply.Text is null ? null : mutex),
            4 => ([$"RPUSH {tag}q job{_jobs++} job{_jobs++}"], static _ => null),
            5 => ([$"LPOP {tag}q"], static reply => reply.Text),
            6 => ([$"BLPOP {other}q {tag}q 0.2"], static reply => reply.Texts.LastOrDefault()),
            7 => (["MULTI", "SCRIPT LOAD return", $"INCR {tag}n", "EXEC"], reply => number(reply.Parts[1])),
            8 => ([$"DEL {other}x {tag}x"], static _ => null),
            9 => ([$"EVAL \"{NextOfTwo}\" 2 {other}x {tag}n"], number),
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
