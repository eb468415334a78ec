using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Eviction;

/// <summary>A key that is to go.</summary>
/// <param name="Partition">Where it is.</param>
/// <param name="Row">What the ledger said when it was chosen.</param>
/// <param name="Name">The name under which it is stored.</param>
internal readonly record struct Victim(ushort Partition, LedgerRow Row, byte[] Name);

/// <summary>Chooses the keys that go next: the worst of a sample in which every key has the same chance, however
/// unevenly hash tags have filled the partitions.</summary>
internal sealed class VictimChoice(KeyspaceData data, ColdReader reader, Random random)
{
    /// <summary>Keys that go in one call, for which all shards are entered.</summary>
    private const int VictimsMax = 256;

    /// <summary>What they may take together: those in the store are read before they are deleted.</summary>
    private const long BytesMax = 4 * 1024 * 1024;

    private const int SampleAtLeast = 64;
    private const int SamplesPerVictimMax = 64;

    private readonly List<LedgerRow> _drawn = [];
    private readonly PriorityQueue<(ushort Partition, LedgerRow Row), long> _sample = new();
    private readonly HashSet<ulong> _chosen = [];

    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Choose(KeyLedger ledger, UsageMarks marks, EvictionPlan plan, List<Victim> victims)
    {
        long excess = Math.Min(plan.Excess, BytesMax);
        int wanted = (int)Math.Min(VictimsMax, 1 + (excess * plan.Scope.Keys / Math.Max(1, plan.Scope.Bytes)));
        Sample(ledger, marks, plan.Scope, SampleAtLeast + (wanted * Math.Min(marks.Options.Samples, SamplesPerVictimMax)));
        victims.Clear();
        _chosen.Clear();
        while (excess > 0 && victims.Count < wanted && _sample.TryDequeue(out (ushort Partition, LedgerRow Row) worst, out _))
        {
            if (_chosen.Add(worst.Row.Hash) && NameOf(ledger, worst.Partition, worst.Row.Hash) is { } name)
            {
                victims.Add(new Victim(worst.Partition, worst.Row, name));
                excess -= worst.Row.Bytes;
            }
        }
    }

    /// <summary>Systematic sampling: each partition gives its part, and hands the fraction on to the next.</summary>
    private void Sample(KeyLedger ledger, UsageMarks marks, PartitionSums scope, int size)
    {
        _sample.Clear();
        EvictionPolicy policy = marks.Options.Policy;
        double rate = Math.Min(1, (double)size / scope.Candidates);
        double due = random.NextDouble();
        foreach (ushort partition in scope.Partitions)
        {
            due += rate * ledger[partition].CountCandidates(policy);
            if (due < 1)
            {
                continue;
            }

            _drawn.Clear();
            lock (data.ShardOf(partition).Lock)
            {
                ledger[partition].Sample(policy, (int)due, random, _drawn);
            }

            due -= (int)due;
            foreach (LedgerRow row in _drawn)
            {
                _sample.Enqueue((partition, row), -marks.Rank(row.Mark, random));
            }
        }
    }

    /// <summary>The ledger keeps no names. A row for which there is none is removed.</summary>
    private byte[]? NameOf(KeyLedger ledger, ushort partition, ulong hash)
    {
        Shard shard = data.ShardOf(partition);
        long? missedAt = null;
        while (true)
        {
            lock (shard.Lock)
            {
                if (shard.Table.NameOf(hash) is { } resident)
                {
                    return resident;
                }

                if (missedAt == shard.StoreVersion)
                {
                    ledger.Remove(partition, hash);
                    return null;
                }

                missedAt = shard.StoreVersion;
            }

            foreach (int space in data.Databases.SpacesIn(partition))
            {
                if (reader.Keys.ReadPage(new KeyPageRequest(space, hash, Rows: 1, Last: hash)).Keys is [var stored, ..])
                {
                    return stored.Name;
                }
            }
        }
    }
}
