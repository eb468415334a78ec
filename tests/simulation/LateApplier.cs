using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests;

/// <summary>
/// Stands for the apply threads. It interleaves the jobs of different peers entry by entry, leaves some unfinished across commands,
/// checkpoints and crashes, and now and then refuses a pause as a scan of the store does.
/// </summary>
internal sealed class LateApplier
{
    private readonly Keyspace _keyspace;
    private readonly Random? _random;
    private readonly List<ApplyQueue> _scheduled = [];
    private OrderedInbox _inbox = null!;

    /// <param name="keyspace">The node.</param>
    /// <param name="seed">Null to finish every job at once.</param>
    public LateApplier(Keyspace keyspace, int? seed)
    {
        (_keyspace, _random) = (keyspace, seed is null ? null : new Random(seed.Value));
        Queues = new ApplyQueues(keyspace, Schedule, _random?.Next(3) > 0 ? 0 : Limits.InlineApplyBytesMax);
    }

    public ApplyQueues Queues { get; }

    /// <summary>Whether shards are now and then unavailable to the protocols, as while their holder reads the store.</summary>
    public bool StallsShards { get; init; }

    public void Attach(Conversations conversations) => _inbox = conversations.DeferApplies(
        Queues, static (node, reason) => throw new InvalidOperationException($"a message of n{node} was refused: {reason}"));

    /// <summary>One step of the simulation, which is many turns of a real protocol thread.</summary>
    public void CatchUp(long now)
    {
        if (_keyspace.ApplyLock.IsScanning)
        {
            _keyspace.ApplyLock.EndScan();
        }

        if (StallsShards)
        {
            Stall(shards: 0);
        }

        // A job may be waiting for a message that only a later step brings.
        const int IdleTurnsMax = 64;
        for (int left = _random?.Next(4) == 0 ? _random.Next(8) : int.MaxValue, idle = 0; left > 0 && idle < IdleTurnsMax && !_inbox.IsIdle; left--)
        {
            idle = _scheduled.Count > 0 || _inbox.HasDeliverable ? 0 : idle + 1;
            if (_scheduled.Count > 0)
            {
                Step(_scheduled[_random!.Next(_scheduled.Count)]);
            }

            if (_random?.Next(3) is null or 0)
            {
                _inbox.Advance(now);
            }
        }

        if (_random?.Next(20) == 0)
        {
            _keyspace.ApplyLock.BeginScan();
        }

        if (StallsShards && _random?.Next(10) == 0)
        {
            Stall((ulong)_random.NextInt64());
        }
    }

    private void Stall(ulong shards) => ((KeyCopies)_keyspace.Copies).Locks.SimulatedStalls = shards;

    private void Schedule(ApplyQueue queue)
    {
        _scheduled.Add(queue);
        while (_scheduled.Contains(queue) && _random?.Next(2) != 0)
        {
            Step(queue);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)] // For StoreGuard.
    private void Step(ApplyQueue queue)
    {
        if (!queue.Step(out _))
        {
            _scheduled.Remove(queue);
        }
    }
}
