using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>
/// The long run. In each round clients work on new keys while a fault happens, or none; then all nodes have to come to show
/// the same, and that has to fit what the clients were told. The keys of a round must last through the next fault, are
/// deleted then, and must stay away through another. It ends with the first round in which a promise is broken.
/// </summary>
internal sealed class SoakRun(ProcessCluster cluster, NodeNetwork network, SoakLayout layout, Random random, TextWriter output)
{
    public const int Nodes = 5;
    public const int Clients = 2 * Nodes;

    private const int RoundsKept = 2;
    private const int FaultFreeAttempts = 3;

    private readonly ClusterWatch _watch = new(cluster, layout);
    private readonly SoakFaults _faults = new(cluster, network, layout, random);
    private readonly SoakReport _report = new(cluster, output);
    private readonly Queue<Round> _kept = [];
    private readonly Queue<Round> _deleted = [];
    private readonly List<string> _violations = [];
    private int _rounds;

    /// <summary>Starts nodes, and plays a round for each fault.</summary>
    /// <returns>The promises that were broken.</returns>
    public static async Task<IReadOnlyList<string>> RunAsync(
        NodeNetwork network, SoakLayout layout, IEnumerable<string> faults, Random random, TextWriter output)
    {
        if (layout.HasRegions)
        {
            network.DelayBetween(layout.RegionByNode, SoakLayout.RoundTrip);
        }

        var settings = new Dictionary<string, string>(ProcessCluster.Partial)
        {
            ["MAREKVS_MEMORY_MAX"] = "128mb",
            ["MAREKVS_DROP_SECONDS"] = "8",
        };
        using ProcessCluster cluster = await ProcessCluster.StartAsync(0, secret: "hush", settings, network, showsLogs: false);
        await Task.WhenAll(layout.RegionByNode.Select(region => cluster.AddAsync(layout.SettingsIn(region), ClusterWatch.Patience)));
        return await new SoakRun(cluster, network, layout, random, output).PlayAllAsync(faults);
    }

    private static string? FindReturned(Round round, RespClient client) =>
        client.Demand(["EXISTS", .. round.AllKeys]).Integer == 0 ? null
        : $"deleted keys are there: {string.Join(' ', round.AllKeys.Where(key => client.Demand("EXISTS", key).Integer > 0))}";

    private async Task<IReadOnlyList<string>> PlayAllAsync(IEnumerable<string> faults)
    {
        _report.Begin();
        await RequireAsync(_watch.FindUnrest);
        await DoAsync(LastingData.Write);
        await RequireOfAllAsync(LastingData.FindLoss);
        foreach (string fault in faults.TakeWhile(_ => _violations.Count == 0))
        {
            await PlayUntilCheckedAsync(fault);
        }

        await RequireAtOnceAsync(() => _watch.FindAtAny(LastingData.FindLoss));
        _report.End(_violations, _deleted.Concat(_kept));
        return _violations;
    }

    /// <summary>Uniqueness and atomicity can be checked only if all links held. A fault-free round in which they did not is
    /// repeated, and fails the run if that keeps happening.</summary>
    private async Task PlayUntilCheckedAsync(string fault)
    {
        for (int attempt = 0; attempt < FaultFreeAttempts; attempt++)
        {
            bool wasChecked = await PlayAsync(new Round(++_rounds, layout), fault);
            await LookBackAsync();
            if (wasChecked || fault != SoakFaults.None || _violations.Count > 0)
            {
                return;
            }
        }

        _violations.Add($"links broke or calls went unanswered in {FaultFreeAttempts} consecutive rounds without a fault");
    }

    /// <returns>Whether the guarantees for connected nodes were checked.</returns>
    private async Task<bool> PlayAsync(Round round, string fault)
    {
        _kept.Enqueue(round);
        await RequireOfAllAsync(round.CreateGroups);

        bool isWanCut = SoakFaults.WanCuts.Contains(fault);
        string? links = null;
        await RequireAsync(() =>
        {
            // Read first: what breaks after the look at the nodes is noticed then.
            links = isWanCut ? _watch.ReadRegionLinks() : _watch.ReadLinks();
            return _watch.FindUnrest();
        });
        SoakClient[] clients = await WorkAsync(round, fault);
        long ended = TimeProvider.System.GetTimestamp();

        // A call that its client gave up may still run, behind later ones.
        bool wasConnected = isWanCut ? _watch.HasKeptInRegions(links) : fault is SoakFaults.None or "loss" && _watch.HasKept(links) &&
            !round.History.Any(o => o is { Outcome: Outcome.Indeterminate, Answer: null });
        ObservedState? state = await AgreeAsync(round);
        _report.Add(round, fault, wasConnected, [.. clients.SelectMany(c => c.Waits)], TimeProvider.System.GetElapsedTime(ended));
        _violations.AddRange(SoakCheck.OfAnswers([.. round.History]));
        _violations.AddRange(wasConnected && state is not null ? SoakCheck.OfRegions(round, state, wereConnected: !isWanCut) : []);
        return wasConnected;
    }

    private async Task<SoakClient[]> WorkAsync(Round round, string fault)
    {
        SoakClient[] clients =
            [.. Enumerable.Range(0, Clients).Select(i => new SoakClient(cluster.Nodes[i % Nodes], i, round, new Random(random.Next())))];
        using var stop = new CancellationTokenSource();
        Task running = Task.CompletedTask;
        try
        {
            await _faults.InflictAsync(fault, () => running = Task.WhenAll(clients.Select(c => c.RunAsync(stop.Token))));
            int before = round.History.Count;
            await RequireAsync(() => SoakCheck.FindUnserved(round.History.Skip(before)));
        }
        catch (TimeoutException e)
        {
            _violations.Add($"a node did not start or stop: {e.Message}");
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }

        return clients;
    }

    /// <summary>Checks what earlier rounds have left, once partitions are where they belong, and deletes the oldest.</summary>
    private async Task LookBackAsync()
    {
        await RequireAsync(_watch.FindUnrest);
        NodeProcess any = cluster.Nodes[random.Next(Nodes)];
        await RequireAtOnceAsync(() => ClusterWatch.At(any, LastingData.FindLoss));
        if (_kept.Count <= RoundsKept)
        {
            return;
        }

        Round oldest = _kept.Dequeue();
        _deleted.Enqueue(oldest);
        await AgreeAsync(oldest);
        await DoAsync(client => client.Demand(["DEL", .. oldest.AllKeys]));
        await RequireOfAllAsync(client => FindReturned(oldest, client) ?? FindReturned(_deleted.Peek(), client));
        if (_deleted.Count > RoundsKept && _violations.Count == 0)
        {
            _deleted.Dequeue();
        }
    }

    /// <summary>Waits until all nodes show the same of a round, and that fits its history.</summary>
    private async Task<ObservedState?> AgreeAsync(Round round)
    {
        ObservedState? first = null;
        await RequireAsync(() => _watch.FindDisagreement(round, out first));
        return first;
    }

    /// <summary>Does at some node what may be done twice, until it has worked.</summary>
    private Task DoAsync(Action<RespClient> action)
    {
        NodeProcess node = cluster.Nodes[random.Next(Nodes)];
        return RequireAsync(() => ClusterWatch.At<string?>(node, client =>
        {
            action(client);
            return null;
        }));
    }

    private Task RequireOfAllAsync(Func<RespClient, string?> complaint) => RequireAsync(() => _watch.FindAtAny(complaint));

    /// <summary>Waits for an answer, but not for a better one.</summary>
    private Task RequireAtOnceAsync(Func<string?> complaint) => RequireAsync(() =>
    {
        _violations.AddRange(complaint() is { } found ? [found] : []);
        return null;
    });

    private async Task RequireAsync(Func<string?> complaint)
    {
        if (_violations.Count == 0 && await _watch.AwaitAsync(complaint, output) is { } lasting)
        {
            _violations.Add(lasting);
        }
    }
}
