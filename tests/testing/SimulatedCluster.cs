using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Resp;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Testing;

/// <summary>
/// Three fully replicated nodes with a module, beside <c>keys</c> and <c>strings</c>. They run on the calling thread in virtual time, which
/// passes only inside this class's methods, so a seed repeats exactly. Extension points do not run; test those with <c>MarekvsServer</c>.
/// </summary>
public sealed class SimulatedCluster : IDisposable
{
    private const int StepMilliseconds = 10;
    private const int UpkeepMilliseconds = 100;
    private const int ConvergeMilliseconds = 30_000;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("marekvs-simulation-");
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2025, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly List<SimulatedNode> _nodes = [];
    private readonly HashSet<SimulatedNode> _isolated = [];
    private readonly SimulatedNetwork _network;
    private readonly Random _random;
    private readonly int _seed;
    private long _now;

    /// <summary>Starts the nodes, connected.</summary>
    /// <param name="module">Makes the module, once for each node.</param>
    /// <param name="seed">Decides message delays, and what <see cref="Explore"/> does.</param>
    public SimulatedCluster(Func<IModule> module, int seed = 1)
        : this(() => [module()], seed)
    {
    }

    /// <summary>The same with several modules.</summary>
    /// <param name="modules">Makes the modules, once for each node.</param>
    /// <param name="seed">Decides message delays, and what <see cref="Explore"/> does.</param>
    public SimulatedCluster(Func<IEnumerable<IModule>> modules, int seed = 1)
    {
        (_seed, _random) = (seed, new Random(seed));
        _network = new SimulatedNetwork(_nodes, _random);
        ushort[] numbers = [1, 2, 3];
        var owners = new OwnerTable(numbers.Length, [.. Enumerable.Range(0, Limits.Partitions).SelectMany(_ => numbers)]);
        try
        {
            foreach (ushort number in numbers)
            {
                _nodes.Add(new SimulatedNode(number, modules(), Path.Combine(_directory.FullName, $"{number}"), _time, new Random(_random.Next())));
                ClusterMember[] members = [.. numbers.Select(other => new ClusterMember(new Origin(other, 1), other == number, MemberState.Active))];
                _nodes[^1].Protocols.Follow(new ClusterView(1, members, numbers.Length, owners, owners), _now);
            }

            Heal();
            Wait(TimeSpan.FromMilliseconds(300));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>All nodes.</summary>
    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    /// <summary>Node 1.</summary>
    public SimulatedNode A => _nodes[0];

    /// <summary>Node 2.</summary>
    public SimulatedNode B => _nodes[1];

    /// <summary>Node 3.</summary>
    public SimulatedNode C => _nodes[2];

    /// <summary>Starts a network partition between a node and all others.</summary>
    /// <param name="node">The node.</param>
    public void Isolate(SimulatedNode node)
    {
        _isolated.Add(node);
        Relink();
    }

    /// <summary>Ends all network partitions.</summary>
    public void Heal()
    {
        _isolated.Clear();
        Relink();
    }

    /// <summary>Lets virtual time pass: messages arrive, keys expire, checkpoints run.</summary>
    /// <param name="time">How long.</param>
    /// <exception cref="ConvergenceException">A node has refused what another wrote.</exception>
    public void Wait(TimeSpan time)
    {
        for (long until = _now + (long)time.TotalMilliseconds; _now < until;)
        {
            _now += StepMilliseconds;
            _time.Advance(TimeSpan.FromMilliseconds(StepMilliseconds));
            if (_now % UpkeepMilliseconds == 0)
            {
                _nodes.ForEach(static node => node.Keyspace.TickAsync().GetAwaiter().GetResult());
            }

            _network.Deliver(_now);
        }
    }

    /// <summary>Ends all network partitions, and waits until every node has every write and their digests are equal.</summary>
    /// <exception cref="ConvergenceException">That has not happened within 30 s of virtual time.</exception>
    public void Converge()
    {
        Heal();
        for (long until = _now + ConvergeMilliseconds; !HasConverged(); Wait(TimeSpan.FromMilliseconds(UpkeepMilliseconds)))
        {
            if (_now >= until)
            {
                throw new ConvergenceException($"The nodes still differ {ConvergeMilliseconds / 1000} s after the last write (seed {_seed}).");
            }
        }
    }

    /// <summary>Converges, and runs a read on every node.</summary>
    /// <param name="command">Its name and arguments.</param>
    /// <returns>The common reply.</returns>
    /// <exception cref="ConvergenceException">The nodes have not converged, or reply differently.</exception>
    public RespValue ReadEverywhere(params IReadOnlyList<string> command)
    {
        Converge();
        RespValue[] replies = [.. _nodes.Select(node => node.Run(command))];
        return Array.TrueForAll(replies, reply => reply.ToString() == replies[0].ToString())
            ? replies[0]
            : throw new ConvergenceException($"{string.Join(' ', command)} gives {string.Join<RespValue>(" | ", replies)} on the nodes (seed {_seed}).");
    }

    /// <summary>Runs random commands on random nodes while network partitions come and go, and then converges.</summary>
    /// <param name="commands">How many.</param>
    /// <param name="next">Makes a command. Use few keys, so that writes conflict.</param>
    /// <exception cref="ConvergenceException">The nodes have not converged.</exception>
    /// <exception cref="InvalidOperationException">Every command got an error, so that nothing was tested.</exception>
    public void Explore(int commands, Func<Random, IReadOnlyList<string>> next)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(commands);
        List<RespValue> errors = [];
        for (int i = 0; i < commands; i++)
        {
            switch (_random.Next(20))
            {
                case 0:
                    Isolate(_nodes[_random.Next(_nodes.Count)]);
                    break;
                case 1:
                    Heal();
                    break;
            }

            if (_nodes[_random.Next(_nodes.Count)].Run(next(_random)) is { IsError: true } error)
            {
                errors.Add(error);
            }

            Wait(TimeSpan.FromMilliseconds(_random.Next(3) * StepMilliseconds));
        }

        if (errors.Count == commands)
        {
            throw new InvalidOperationException($"Every command failed, the first with {errors[0].Text}");
        }

        Converge();
    }

    /// <summary>Closes the nodes and deletes their data.</summary>
    public void Dispose()
    {
        _nodes.ForEach(static node => node.Keyspace.DisposeAsync().AsTask().GetAwaiter().GetResult());
        _nodes.Clear();
        if (Directory.Exists(_directory.FullName))
        {
            _directory.Delete(recursive: true);
        }
    }

    private void Relink() => _network.Link((one, other) => !_isolated.Contains(one) && !_isolated.Contains(other), _now);

    private bool HasConverged() =>
        _nodes.All(writer => _nodes.All(node => node == writer || node.Replica.Streams.CursorOf(writer.Number).Position >= writer.Replica.Journal.OwnEnd)) &&
        PartitionSet.All.Members.All(partition => _nodes.All(node => node.Replica.Partitions.RootOf(partition) == A.Replica.Partitions.RootOf(partition)));
}
