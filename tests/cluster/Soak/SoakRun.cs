using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>
/// The long run. In each round clients work on new keys while a fault happens, or none; then all nodes have to come to show
/// the same, and that has to fit what the clients were told. The keys of a round must last through the next fault, are
/// deleted then, and must stay away through another. It ends with the first round in which a promise is broken.
/// </summary>
internal sealed class SoakRun(ProcessCluster cluster, NodeNetwork network, Random random, TextWriter output)
{
    public const int Nodes = 5;
    public const int Clients = 2 * Nodes;

    private const int RoundsKept = 2;

    private readonly ClusterWatch _watch = new(cluster);
    private readonly SoakFaults _faults = new(cluster, network, random);
    private readonly SoakReport _report = new(cluster, output);
    private readonly Queue<Round> _kept = [];
    private readonly Queue<Round> _deleted = [];
    private readonly List<string> _violations = [];

    /// <param name="faults">Each happens once, in an order of chance, before any happens again.</param>
    /// <param name="end">No round begins after it.</param>
    /// <returns>Whether all promises were kept.</returns>
    public async Task<bool> RunAsync(string[] faults, CancellationToken end)
    {
        _report.Begin();
        await RequireAsync(_watch.FindUnrest);
        await DoAsync(LastingData.Write);
        await RequireOfAllAsync(LastingData.FindLoss);
        for (int i = 0; _violations.Count == 0 && (i == 0 || !end.IsCancellationRequested); i++)
        {
            if (i % (2 * faults.Length) == 0)
            {
                random.Shuffle(faults);
            }

            await PlayAsync(new Round(i + 1), i % 2 == 0 ? SoakFaults.None : faults[i / 2 % faults.Length]);
            await LookBackAsync();
        }

        await RequireOfAllAsync(LastingData.FindLoss);
        _report.End(_violations, _deleted.Concat(_kept));
        return _violations.Count == 0;
    }

    private static T At<T>(NodeProcess node, Func<RespClient, T> ask)
    {
        using RespClient client = node.Connect();
        return ask(client);
    }

    private static string? FindReturned(Round round, RespClient client) =>
        client.Demand(["EXISTS", .. round.AllKeys]).Integer == 0 ? null
        : $"deleted keys are there: {string.Join(' ', round.AllKeys.Where(key => client.Demand("EXISTS", key).Integer > 0))}";

    private async Task PlayAsync(Round round, string fault)
    {
        _kept.Enqueue(round);
        await RequireOfAllAsync(client =>
        {
            client.Call("XGROUP", "CREATE", round.Stream, Round.Group, "0", "MKSTREAM");
            return client.Demand("XINFO", "GROUPS", round.Stream).Items.Count == 1 ? null : "a group is missing";
        });

        // Read first: what breaks after the look at the nodes is noticed then.
        string? links = _watch.ReadLinks();
        await RequireAsync(_watch.FindUnrest);
        SoakClient[] clients = await WorkAsync(round, fault);
        bool wasConnected = fault is SoakFaults.None or "loss" && links == _watch.ReadLinks();
        long ended = TimeProvider.System.GetTimestamp();
        ObservedState? state = await AgreeAsync(round);
        _report.Add(round, fault, wasConnected, clients.SelectMany(c => c.Waits), TimeProvider.System.GetElapsedTime(ended));
        _violations.AddRange(SoakCheck.OfAnswers([.. round.History]));
        _violations.AddRange(wasConnected && state is not null ? SoakCheck.OfConnected([.. round.History], state) : []);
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
        await RequireAsync(() => At(any, LastingData.FindLoss));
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
        await RequireAsync(() =>
        {
            first = At(cluster.Nodes[0], round.Observe);
            return SoakCheck.OfState([.. round.History], first).FirstOrDefault() ?? FindAtAny(client =>
                round.Observe(client).DifferenceTo(first) is { } place ? $"{place} is not as at node 1" : null);
        });
        return first;
    }

    /// <summary>Does at some node what may be done twice, until it has worked.</summary>
    private Task DoAsync(Action<RespClient> action)
    {
        NodeProcess node = cluster.Nodes[random.Next(Nodes)];
        return RequireAsync(() => At<string?>(node, client =>
        {
            action(client);
            return null;
        }));
    }

    private string? FindAtAny(Func<RespClient, string?> complaint) => cluster.Nodes
        .Select((node, i) => At(node, complaint) is { } found ? $"node {i + 1}: {found}" : null)
        .FirstOrDefault(found => found is not null);

    private Task RequireOfAllAsync(Func<RespClient, string?> complaint) => RequireAsync(() => FindAtAny(complaint));

    private async Task RequireAsync(Func<string?> complaint)
    {
        if (_violations.Count == 0 && await _watch.AwaitAsync(complaint, output) is { } lasting)
        {
            _violations.Add(lasting);
        }
    }
}
