using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Resident;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>
/// Reads all records again in the background, so many a second, and sums up digests anew: that of a collection from its
/// records, that of a partition from its keys. Digests are kept up to date by every change and stored with the data, so
/// one that differs means that a record is not what was written, or a mistake of ours; nodes would repair what needs no
/// repair, or take for equal what is not. It is counted, told, and put right; anti-entropy does the rest.
/// <para>
/// Nobody waits for it. What changes meanwhile is looked at again, and left to the next round when it changes all the time.
/// What is only in the store is looked at there, and stays there.
/// </para>
/// </summary>
/// <remarks>A wrong digest hides a difference for ever, or causes repairs without end. The scrub concludes only where
/// nothing changed meanwhile, so nobody waits for it, writes give no false alarm, and hot data stays in memory. It
/// cannot see a changed payload, because digests are made of dots, which stand for values.</remarks>
/// <param name="data">The data.</param>
/// <param name="times">The time that passes.</param>
/// <param name="reader">Reads the store.</param>
/// <param name="garbage">Gets the keys that may have garbage.</param>
/// <param name="recordsPerSecond">How much is read in a second; 0 for nothing.</param>
/// <param name="interval">All is read at most this often.</param>
/// <param name="logger">Reports.</param>
internal sealed class DigestScrub(
    KeyspaceData data, DeadlineClock times, ColdReader reader, GarbageSweeper garbage, int recordsPerSecond, TimeSpan interval, ILogger logger)
{
    private const int ChunkBytes = 32 * 1024;
    private const int AttemptsMax = 3;

    /// <summary>The elements of a collection, or the keys of a partition that changes all the time, that are summed up under one lock hold.</summary>
    private const int AtOnceMax = 1024;

    /// <summary>One look into the store may take long, as beside a large value. The rest of the upkeep waits meanwhile,
    /// and with it calls whose partitions are to be swept.</summary>
    private const int TurnMilliseconds = 100;

    /// <summary>Lines of the log in one round.</summary>
    private const int LoggedMax = 10;

    private readonly RecordDigests _digests = new(data.Types);
    private readonly KeyRange _ranges = new(data, reader);
    private FewKeys _withDependents = new();
    private IEnumerator<int>? _round;
    private ushort _partition;
    private long _credit;
    private long _workedAt = times.ElapsedMilliseconds;
    private long _roundAt;
    private int _logged;
    private long _rounds;
    private long _records;
    private long _mismatches;
    private long _skipped;

    /// <summary>How often everything was looked at.</summary>
    public long Rounds => Volatile.Read(ref _rounds);

    /// <summary>Records and keys looked at.</summary>
    public long Records => Volatile.Read(ref _records);

    /// <summary>Digests that were wrong.</summary>
    public long Mismatches => Volatile.Read(ref _mismatches);

    /// <summary>Partitions and collections left to the next round because they changed all the time.</summary>
    public long Skipped => Volatile.Read(ref _skipped);

    /// <summary>Does what is due.</summary>
    /// <exception cref="StorageException">The store failed; the next call goes on behind what it could not read.</exception>
    public void Work()
    {
        long now = times.ElapsedMilliseconds;
        long earned = Math.Clamp(now - _workedAt, 0, 1000) * recordsPerSecond / 1000;
        _workedAt = now;
        _credit = Math.Min(_credit + earned, recordsPerSecond);
        if (_credit <= 0 || data.Purge.IsPending || data.Loads.IsUnderWay || !HasRound(now))
        {
            return;
        }

        try
        {
            while (_credit > 0 && _round!.MoveNext())
            {
                _credit -= _round.Current;
                Interlocked.Add(ref _records, _round.Current);
                if (times.ElapsedMilliseconds - now >= TurnMilliseconds)
                {
                    return;
                }
            }

            // It could have gone on, but there was no more.
            _round = _credit > 0 ? null : _round;
        }
        catch (Exception e) when (e is StorageException or RecordFormatException)
        {
            (_round, _partition) = (null, (ushort)((_partition + 1) % Limits.Partitions));
            throw;
        }
    }

    private bool HasRound(long now)
    {
        if (_round is null && now >= _roundAt)
        {
            _roundAt = now + (long)interval.TotalMilliseconds;
            _round = Round().GetEnumerator();
        }

        return _round is not null;
    }

    /// <summary>Every partition once. Yields how many records were looked at, again and again.</summary>
    private IEnumerable<int> Round()
    {
        _logged = 0;
        for (; _partition < Limits.Partitions; _partition++)
        {
            if (data.Partitions.VersionOf(_partition) == 0)
            {
                // Nothing was ever there.
                continue;
            }

            // Garbage afterwards, because dropping it would make the check begin again.
            foreach (int looked in Check(_partition).Concat(FindGarbageCandidates(_partition).SelectMany(garbage.Sweep)))
            {
                yield return looked;
            }
        }

        _partition = 0;
        Interlocked.Increment(ref _rounds);
    }

    /// <summary>The keys that the check has noted, or all keys if those were too many to keep. It is lazy, and so follows the check.</summary>
    private IEnumerable<ColdKey> FindGarbageCandidates(ushort partition)
    {
        IEnumerable<ColdKey> keys = _withDependents.All ?? reader.Keys.Pass(partition).Select(key => new ColdKey(data.HashOf(key.Name), partition, key.Name));
        foreach (ColdKey key in keys)
        {
            yield return key;
        }
    }

    private IEnumerable<int> Check(ushort partition)
    {
        Shard shard = data.ShardOf(partition);
        Dictionary<int, ulong[]> sums = [];
        for (int attempt = 0; ; attempt++)
        {
            long version = data.Partitions.VersionOf(partition);
            if (attempt == AttemptsMax)
            {
                Interlocked.Increment(ref _skipped);
                yield break;
            }

            long epoch = Volatile.Read(ref shard.StoreVersion);
            sums.Clear();
            _withDependents = new FewKeys();
            var keys = new FewKeys();
            foreach (PassedKey passed in reader.Keys.Pass(partition))
            {
                var key = new ColdKey(data.HashOf(passed.Name), partition, passed.Name);
                keys.Add(key);
                yield return 1;
                if (passed.Form == PassedRows.Value)
                {
                    var entry = new KeyEntry(key.Name, key.Hash, partition) { Value = RecordState.Read(passed.First) };
                    BucketOf(sums, entry) ^= _digests.Of(entry);
                    continue;
                }

                foreach (int looked in Add(key, sums))
                {
                    yield return looked;
                }
            }

            if (Conclude(partition, version, epoch, keys.All, sums))
            {
                yield break;
            }
        }
    }

    /// <summary>Checks a key, and adds what it contributes.</summary>
    private IEnumerable<int> Add(ColdKey key, Dictionary<int, ulong[]> sums)
    {
        Shard shard = data.ShardOf(key.Partition);
        var supplies = new CallSupplies();
        try
        {
            KeyEntry? entry;
            lock (shard.Lock)
            {
                entry = shard.FindAhead(key.Hash, key.Name);
                if (entry is not null)
                {
                    supplies.Pin(entry);
                    NoteDependents(key, entry);
                }
            }

            if (entry is null)
            {
                KeyEntry stored = reader.Keys.Read(key);
                NoteDependents(key, stored);
                if (stored.Elements is not { } elements || elements.Restamp is { IsProvisional: true } ||
                    (!elements.IsPaged && elements.DigestSum == _digests.SumOf(stored)))
                {
                    BucketOf(sums, stored) ^= _digests.Of(stored);
                    yield return stored.Elements?.Tree.Count ?? 0;
                    yield break;
                }

                entry = reader.Bring(key.Partition, key.Name, supplies);
            }

            if (entry?.Elements is { Restamp: not { IsProvisional: true } } large && IsLarge(large))
            {
                foreach (int looked in CheckInSteps(shard, entry))
                {
                    yield return looked;
                }
            }

            yield return entry is null ? 0 : Add(shard, entry, sums);
        }
        finally
        {
            supplies.Release();
        }
    }

    private void NoteDependents(ColdKey key, KeyEntry entry)
    {
        if (entry.Elements is { HasDependents: true })
        {
            _withDependents.Add(key);
        }
    }

    private int Add(Shard shard, KeyEntry entry, Dictionary<int, ulong[]> sums)
    {
        lock (shard.Lock)
        {
            int looked = 0;
            if (entry.Elements is { } elements && !IsLarge(elements))
            {
                PutRight(shard, entry, _digests.SumOf(entry));
                looked = elements.Tree.Count;
            }

            BucketOf(sums, entry) ^= _digests.Of(entry);
            return looked;
        }
    }

    private static bool IsLarge(Collection elements) => elements.IsPaged || elements.Tree.Count > AtOnceMax;

    /// <summary>Checks a large collection, some records at a time.</summary>
    private IEnumerable<int> CheckInSteps(Shard shard, KeyEntry entry)
    {
        long revision = entry.Version;
        ulong sum = 0;
        byte[]? from = [];
        while (from is not null)
        {
            yield return CheckStep(shard, entry, revision, ref sum, ref from);
        }
    }

    private int CheckStep(Shard shard, KeyEntry entry, long revision, ref ulong sum, ref byte[]? from)
    {
        using var rows = new PreloadedRange(data, reader, entry, from!, ChunkBytes);
        lock (shard.Lock)
        {
            if (entry.IsDropped || entry.Version != revision)
            {
                Interlocked.Increment(ref _skipped);
                from = null;
                return 0;
            }

            List<StoredElement> records = _ranges.Read(entry, from!, ChunkBytes, out from);
            foreach (StoredElement record in records)
            {
                sum ^= record.Suffix[0] == data.Types.Single?.Kind.Tag ? 0 : _digests.Of(entry, record);
            }

            if (from is null)
            {
                PutRight(shard, entry, sum);
            }

            return records.Count;
        }
    }

    /// <summary>Gives a collection the digest that its records have. The lock is held.</summary>
    private void PutRight(Shard shard, KeyEntry entry, ulong sum)
    {
        Collection elements = entry.Elements!;
        if (elements.DigestSum == sum || elements.Restamp is { IsProvisional: true })
        {
            return;
        }

        Tell(entry.Partition, "(one collection)");
        data.Partitions.Toggle(StoredName.SpaceOf(entry.Name), entry.Partition, (ulong)entry.DigestSeed, elements.DigestSum ^ sum);
        elements.DigestSum = sum;
        shard.MarkDirty(entry);
    }

    /// <summary>Compares what the keys of a partition contribute with its digest.</summary>
    /// <returns>False when it has changed meanwhile.</returns>
    private bool Conclude(ushort partition, long version, long epoch, List<ColdKey>? keys, Dictionary<int, ulong[]> sums)
    {
        Shard shard = data.ShardOf(partition);
        lock (shard.Lock)
        {
            bool isStill = data.Partitions.VersionOf(partition) == version;
            if (data.Loads.IsUnderWay || (!isStill && !(shard.StoreVersion == epoch && TrySumAtOnce(shard, partition, keys, sums))))
            {
                return false;
            }

            foreach ((int space, Slice slice) in data.Partitions.SlicesOf(partition))
            {
                slice.Digest.AddTo(BucketsOf(sums, space));
            }

            // What is left is the difference between records and digest.
            foreach ((int space, ulong[] errors) in sums.Where(static pair => pair.Value.AsSpan().ContainsAnyExcept(0UL)))
            {
                Tell(partition, "(whole partition)");
                for (int bucket = 0; bucket < errors.Length; bucket++)
                {
                    data.Partitions.Toggle(space, partition, (ulong)bucket, errors[bucket]);
                }

                shard.QueuePartition(partition);
            }

            return true;
        }
    }

    /// <summary>Sums up a partition of which all keys are in memory. The lock is held.</summary>
    private bool TrySumAtOnce(Shard shard, ushort partition, List<ColdKey>? keys, Dictionary<int, ulong[]> sums)
    {
        if (keys is null || keys.Exists(key => shard.Find(key.Hash, key.Name) is null))
        {
            return false;
        }

        sums.Clear();
        shard.Table.UnsavedBlocksOf(partition).ToList().ForEach(name => shard.Find(data.HashOf(partition, name), name));
        foreach (KeyEntry entry in shard.Table.OfPartition(partition))
        {
            BucketOf(sums, entry) ^= _digests.Of(entry);
        }

        return true;
    }

    private void Tell(ushort partition, string what)
    {
        Interlocked.Increment(ref _mismatches);
        if (_logged++ < LoggedMax)
        {
            logger.LogError(
                "The digest of partition {Partition} {What} did not match its records and was rebuilt. The disk or memory may " +
                "be faulty; anti-entropy repair restores what differs from other nodes.",
                partition, what);
        }
    }

    private static ulong[] BucketsOf(Dictionary<int, ulong[]> sums, int space) =>
        sums.TryGetValue(space, out ulong[]? buckets) ? buckets : sums[space] = new ulong[Limits.DigestBuckets];

    private static ref ulong BucketOf(Dictionary<int, ulong[]> sums, KeyEntry entry) =>
        ref BucketsOf(sums, StoredName.SpaceOf(entry.Name))[(ulong)entry.DigestSeed % Limits.DigestBuckets];

    private sealed class FewKeys
    {
        private long _nameBytes;

        /// <summary>Null once they are too many or too long to keep.</summary>
        public List<ColdKey>? All { get; private set; } = [];

        public void Add(in ColdKey key)
        {
            _nameBytes += key.Name.Length;
            All = All?.Count < AtOnceMax && _nameBytes <= Limits.ScanBatchBytes ? All : null;
            All?.Add(key);
        }
    }
}
