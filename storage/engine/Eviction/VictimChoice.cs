namespace Marekvs.Storage.Engine;

/// <summary>A key that is to go.</summary>
/// <param name="Partition">Where it is.</param>
/// <param name="Row">What the ledger said when it was chosen.</param>
/// <param name="Name">The name under which it is stored.</param>
internal readonly record struct Victim(ushort Partition, LedgerRow Row, byte[] Name);

/// <summary>Chooses the keys that go next: the worst of a sample.</summary>
internal sealed class VictimChoice(KeySampler sampler, LedgerReader reader, Random random)
{
    /// <summary>Keys that go in one call, for which all shards are entered.</summary>
    private const int VictimsMax = 256;

    /// <summary>What they may take together: those in the store are read before they are deleted.</summary>
    private const long BytesMax = 4 * 1024 * 1024;

    private const int SampleAtLeast = 64;
    private const int SamplesPerVictimMax = 64;
    private const int RunKeysMin = 16;
    private const int RunsMin = 4;

    private readonly PriorityQueue<(LedgerRow Row, ColdKey? Unlisted), long> _sample = new();
    private readonly HashSet<ulong> _chosen = [];

    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Choose(KeyLedger ledger, UsageMarks marks, EvictionPlan plan, List<Victim> victims)
    {
        long excess = Math.Min(plan.Excess, BytesMax);
        int wanted = (int)Math.Min(VictimsMax, 1 + (excess * plan.Scope.Keys / Math.Max(1, plan.Scope.Bytes)));
        Sample(ledger, marks, plan.Scope, wanted);
        victims.Clear();
        _chosen.Clear();
        while (excess > 0 && victims.Count < wanted && _sample.TryDequeue(out (LedgerRow Row, ColdKey? Unlisted) worst, out _))
        {
            LedgerRow row = worst.Unlisted is { } key ? reader.Load(ledger, key) : worst.Row;
            if (!row.IsEmpty && _chosen.Add(row.Hash) && (worst.Unlisted?.Name ?? reader.Load(ledger, row)) is { } name)
            {
                victims.Add(new Victim(row.Partition, row, name));
                excess -= row.Bytes;
            }
        }
    }

    private void Sample(KeyLedger ledger, UsageMarks marks, PartitionSums scope, int wanted)
    {
        _sample.Clear();
        int perVictim = marks.Order == EvictionOrder.Random ? 1 : Math.Min(marks.Options.Samples, SamplesPerVictimMax);
        double rate = Math.Min(1, (double)(SampleAtLeast + (wanted * perVictim)) / scope.Candidates);
        sampler.DrawListed(ledger, marks.Options.Policy, scope.Partitions, rate, row => _sample.Enqueue((row, null), -marks.Rank(row.Mark, random)));

        int runKeys = RunKeysMin;
        if (marks.Order != EvictionOrder.NearestDeadline)
        {
            // Unlisted keys all rank the same, so it is no use to read many more than can be evicted, or to spread the reads.
            rate = Math.Min(rate, (double)(SampleAtLeast + wanted) / scope.UnlistedCandidates);
            runKeys = Math.Clamp((int)(rate * scope.UnlistedCandidates / RunsMin), RunKeysMin, SampleAtLeast);
        }

        sampler.DrawUnlisted(ledger, marks.Options.Policy, scope.Partitions, rate, runKeys, key =>
            _sample.Enqueue((default, new ColdKey(key.Hash, key.Partition, key.Name)), -marks.Rank(marks.Unlisted(key.Deadline), random)));
    }
}
