using Marekvs.Abstractions.Cluster;
using Marekvs.Simulation.Tests.Workloads;

namespace Marekvs.Simulation.Tests;

/// <summary>
/// A cluster on one thread, from one seed, in virtual time: commands and faults for a while, then everything works again
/// and all nodes must become the same, and hold what the oracle says.
/// </summary>
internal sealed class Simulation : IDisposable
{
    /// <summary>Databases that are used where there are several.</summary>
    public const int Databases = 3;

    /// <summary>In steps.</summary>
    private const int NewcomerEvery = 80;

    private readonly SimulationOptions _options;
    private readonly Random _random;
    private readonly Oracle _oracle = new();
    private readonly SimulatedCluster _cluster;
    private readonly Chaos _chaos;
    private readonly Workload _workload;
    private Dictionary<string, int> _databases = [];

    public Simulation(int seed, SimulationOptions options)
    {
        _options = options;
        _random = new Random(seed);
        _cluster = new SimulatedCluster(options, _random);
        _cluster.Started = node =>
        {
            node.Databases = _databases;
            _oracle.Begin(node, _cluster.Nodes);
        };
        SimulatedNetwork network = _cluster.Network;
        network.Loss = options.HasChaos && _random.Next(3) == 0 ? _random.Next(1, 10) : 0;
        network.Duplication = options.HasChaos && _random.Next(2) == 0 ? _random.Next(1, 10) : 0;
        network.DelayMax = _random.Next(3) == 0 ? 60 : 5;
        if (options.DelayMax > 0)
        {
            (network.DelayMax, network.Loss) = (options.DelayMax, 0);
        }

        _chaos = new Chaos(_cluster, _random, options.LosesDisks, options.StartsAlone)
        {
            FailsCheckpoints = options.FailsCheckpoints,
            HasLongPartitions = options.HasLongPartitions,
        };
        _workload = new Workload(_random, _oracle, _cluster.Trace, flushes: (_random.Next(4) == 0 && !options.IsNarrow) || options.HasFlushes)
        {
            Families = options.HasScripts ? Workload.Scripted(compares: !options.HasOnlyStreams)
                : options.IsNarrow ? Workload.Few()
                : options.StartsAlone ? Workload.Remembered()
                : ChooseFamilies(),
        };
        UseDatabases(new Random(~seed));
    }

    public IReadOnlyList<string> History => _cluster.History;

    /// <summary>Virtual milliseconds from the end of all faults until all nodes were the same.</summary>
    public long SettledAfter { get; private set; }

    /// <inheritdoc cref="SimulatedCluster.Loaded"/>
    public int Loaded => _cluster.Loaded;

    public long Messages => _cluster.Network.Messages;

    /// <summary>A key of which the history tells whenever its records change on a node.</summary>
    public string? Watched
    {
        get => _cluster.Watched;
        init => _cluster.Watched = value;
    }

    /// <summary>Runs it.</summary>
    /// <returns>Null, or what is wrong.</returns>
    public string? Run()
    {
        for (long step = 0; step * SimulatedCluster.StepMilliseconds < _options.ChaosMilliseconds; step++)
        {
            if (_options.HasChaos && step % _options.StepsPerFault == 0)
            {
                _chaos.Disturb();
            }

            if (_options.HasNewcomers && _random.Next(NewcomerEvery) == 0)
            {
                _chaos.BringNewcomer();
            }

            if (_random.Next(10) < 5 && _chaos.ChooseClient() is { } client)
            {
                _workload.Step(client);
                if (_options.HasOnlyStreams && _workload.Look(client) is { } torn && !IsPartlyRepaired(client))
                {
                    return $"{client}: {torn}";
                }
            }

            _cluster.Step();
        }

        string? fault = Settle();
        if (fault is not null)
        {
            _cluster.TraceState();
            TraceRecords(fault);
        }

        return fault;
    }

    public void Dispose() => _cluster.Dispose();

    /// <summary>Even without periodic repair, a node repairs when it starts and when a peer stops. That delivers keys one at a time.</summary>
    private static bool IsPartlyRepaired(SimulatedNode node) =>
        node.Replicator.Sessions.Any(static session => session.Comparison.Joined > 0) &&
        !PartitionSet.All.Members.All(node.Keyspace.Context.IsTidy);

    /// <summary>In half of the seeds everything happens to a few keys.</summary>
    private IReadOnlyList<Family> ChooseFamilies()
    {
        IReadOnlyList<Family> all = _options.Families();
        return _random.Next(2) == 0 ? all : [.. _random.GetItems([.. all], _random.Next(1, 4)).Distinct()];
    }

    /// <summary>In a third of the seeds the keys are in three databases.</summary>
    private void UseDatabases(Random random)
    {
        if (_options.HasScripts || random.Next(3) > 0)
        {
            return;
        }

        foreach (Family family in _workload.Families)
        {
            family.Database = random.Next(Databases);
        }

        _databases = _workload.Families
            .SelectMany(family => family.Keys.Select(key => KeyValuePair.Create(key, family.Database)))
            .ToDictionary();
        _cluster.Nodes.ForEach(node => node.Databases = _databases);
    }

    private string? Settle()
    {
        _cluster.Heal();
        _oracle.Doubt(_cluster.Nodes);
        long begin = _cluster.Now;
        if (!_cluster.RunUntil(_cluster.HasEqualDigests, _options.SettleMilliseconds) &&
            !(HidesDifferences() && _cluster.RunUntil(_cluster.HasEqualDigests, _options.RestMilliseconds)))
        {
            return "the nodes did not become the same in time: " + NodeChecks.Difference(_cluster, Keys());
        }

        SettledAfter = _cluster.Now - begin;

        // Anti-entropy changes nothing any more.
        _cluster.Run(1000);
        return Check();
    }

    /// <summary>Whether only keys differ that no node shows: a deadline passes everywhere before all of them let go.
    /// </summary>
    private bool HidesDifferences() => NodeChecks.Difference(_cluster, Keys().Where(
        key => _cluster.Nodes.Exists(node => node.Run("EXISTS", key) != ":0\r\n"))) is null;

    private string? Check()
    {
        // What waits only for all to know, or for its deadline to pass everywhere, goes within a moment.
        if (!_cluster.RunUntil(() => FindFault() is null, _options.RestMilliseconds))
        {
            return FindFault();
        }

        _oracle.HasGoneBack = _cluster.HasGoneBack;
        foreach (SimulatedNode node in _cluster.Nodes)
        {
            string? fault = _workload.Families
                .SelectMany(family => family.Keys.Select(key => family.Check(node, _oracle, key)))
                .FirstOrDefault(f => f is not null);
            if (fault is not null)
            {
                return $"{node}: {fault}";
            }
        }

        return null;
    }

    /// <summary>Adds to the trace what nodes hold of the keys that a fault is about.</summary>
    private void TraceRecords(string fault)
    {
        foreach (string key in Keys().Where(key => fault.Contains(key, StringComparison.Ordinal)))
        {
            _cluster.Nodes.SelectMany(node => NodeChecks.Records(node, key)).ToList().ForEach(_cluster.Trace);
        }
    }

    /// <summary>What costs little and lasts longest is looked at first.</summary>
    private string? FindFault()
    {
        foreach (SimulatedNode node in _cluster.Nodes)
        {
            if (NodeChecks.Tombstones(node) is { } tombstone)
            {
                return $"{node}: {tombstone}";
            }
        }

        if (!_cluster.HasEqualDigests())
        {
            return "the digests of the nodes differ again: " + NodeChecks.Difference(_cluster, Keys());
        }

        return NodeChecks.Difference(_cluster, Keys()) is { } difference
            ? "the nodes show different things: " + difference
            : _cluster.Nodes.Select(node => NodeChecks.All(node) is { } fault ? $"{node}: {fault}" : null)
                .FirstOrDefault(f => f is not null);
    }

    private IEnumerable<string> Keys() => _workload.Families.SelectMany(family => family.Keys);
}
