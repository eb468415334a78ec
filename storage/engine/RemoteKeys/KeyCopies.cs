using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>What the cluster asks of this node about single keys.</summary>
internal sealed class KeyCopies(
    KeyspaceData data, CausalContext context, JournalLog journal, ColdReader reader, ChunkReader chunks, Tombstones tombstones,
    ChangeCommit changes, CopyStamps stamps, PeerEvents events, OvertakenStreams overtaken, ApplyLock applyLock)
    : IKeyCopies
{
    /// <summary>Behind more reads of the store than these, a glance would be answered too late.</summary>
    private const int ReadsWaitingMax = 1024;

    private readonly CallEffects _effects = new(data, tombstones);
    private readonly KeyRange _ranges = new(data, reader);
    private readonly GlancedRecords _glanced = new(data, context);
    private readonly RecordWriter _record = new();

    public TimedShardLocks Locks { get; } = new(data.Shards);

    public long LockRefusals => Locks.Refusals;

    public long End => journal.End;

    public bool TryLock(ushort? partition) => Locks.TryEnter(partition);

    public void Unlock(ushort? partition) => Locks.Exit(partition);

    public long ReadChanges(long from, long bytesMax, ChangeTaker take) => journal.ReadWhile(from, bytesMax, entry =>
    {
        Tell(JournalEntry.OriginOf(entry), JournalEntry.Records(entry), take);
        return true;
    });

    public void ReportOvertaken(ChangeTaker take) => overtaken.Skipped = entry => Tell(entry.Origin, entry.Records, take);

    public PartitionSet TakeOvertaken(IReadOnlyList<Origin> writers)
    {
        if (!applyLock.TryEnterExclusive())
        {
            return PartitionSet.None;
        }

        try
        {
            return overtaken.Take(writers);
        }
        finally
        {
            applyLock.ExitExclusive();
        }
    }

    public KeptKey Keep(ushort partition, byte[] name, Action arrived)
    {
        data.IsAskedByPeer = true;
        var supplies = new CallSupplies();
        (int loads, int loaded) = (0, 0);
        KeptKey? kept = null;

        // A pin only prevents eviction: a key that is absent or was dropped can need the store again.
        bool poll()
        {
            using var locked = new PartitionLock(this, partition);
            while (locked.IsHeld && Volatile.Read(ref loaded) == loads)
            {
                if (reader.TryKeep(partition, name, supplies, out KeyEntry? entry))
                {
                    kept!.Bytes = data.WholeBytesOf(entry);
                    return true;
                }

                if (loads == Limits.BackgroundLoadsMax)
                {
                    kept!.Fail();
                    return true;
                }

                loads++;
                reader.Ask(new ColdKey(data.HashOf(name), partition, name), supplies, () =>
                {
                    Interlocked.Increment(ref loaded);
                    arrived();
                });
            }

            return false;
        }

        kept = new KeptKey(supplies.Release) { Poll = poll };
        poll();
        return kept;
    }

    public Task ReadAhead(ushort partition, byte[] name, byte[] from, int bytesMax, Action arrived)
    {
        KeyEntry? entry;
        Shard shard = data.ShardOf(partition);
        lock (shard.Lock)
        {
            entry = shard.Find(data.HashOf(name), name);
            if (entry?.Elements is not { IsPaged: true })
            {
                return Task.CompletedTask;
            }
        }

        return reader.ReadAhead(entry, from, bytesMax, arrived);
    }

    public void ReadRecord(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> record, RecordWriter chunk)
    {
        var supplies = new CallSupplies();
        try
        {
            KeyEntry? entry = reader.Bring(partition, name.ToArray(), supplies);

            // The least suffix behind the record's.
            byte[] next = [.. record, 0];
            lock (data.ShardOf(partition).Lock)
            {
                List<StoredElement> found = entry is null ? [] : _ranges.Read(entry, record.ToArray(), next);
                KeyChunk.Write(chunk, name, record, next, data.RangeSweeps.Filter(name, found));
            }
        }
        finally
        {
            supplies.Release();
        }
    }

    public IReadOnlyList<byte[]> ReadEarlyDeletes(ushort partition, ReadOnlySpan<byte> name) => context.Clears.HasIn(partition)
        ? context.Clears.Awaited(partition, name.ToArray(), context.IsApplied).ConvertAll(RemovalChunks.Write)
        : Array.Empty<byte[]>();

    public void FetchGlanced(ReadOnlySpan<byte> bytes, ReadOnlySpan<Range> names)
    {
        data.IsAskedByPeer = true;
        var keys = new KeysAhead(data);
        foreach (Range name in names)
        {
            keys.Add(bytes[name]);
        }

        keys.Fetch();
    }

    public Stamp? ReadGlanced(ReadOnlySpan<byte> name, bool isReplaced, Origin asker, RecordWriter record) =>
        _glanced.Read(name, isReplaced, asker, record);

    public Task? LoadGlanced(IReadOnlyList<byte[]> names) =>
        reader.Waiting < ReadsWaitingMax && names.Where(_glanced.IsCold).ToArray() is [_, ..] cold
            ? Task.WhenAll(cold.Chunk(KeysAhead.Together).Select(reader.ReadAhead))
            : null;

    public bool AdmitGlanced(ReadOnlySpan<byte> record) => _glanced.Admit(record);

    public IDisposable Freeze(ushort partition)
    {
        Lock shard = data.ShardOf(partition).Lock;
        var frozen = new Frozen(applyLock, shard);
        applyLock.TryEnterShared(mayWait: true);
        shard.Enter();
        return frozen;
    }

    public ulong HashOf(ushort partition, ReadOnlySpan<byte> name) => chunks.HashOf(partition, name.ToArray());

    public bool IsLarge(KeyName key)
    {
        Shard shard = data.ShardOf(key.Partition);
        lock (shard.Lock)
        {
            return data.IsTooLargeToCache(shard.Table.Find(data.HashOf(key.Name), key.Name));
        }
    }

    public bool HasLargeValue(KeyName key)
    {
        Shard shard = data.ShardOf(key.Partition);
        lock (shard.Lock)
        {
            return data.HasLargeValue(shard.Table.Find(data.HashOf(key.Name), key.Name));
        }
    }

    public bool IsAwaited(ushort partition, ReadOnlySpan<byte> name)
    {
        using var locked = new PartitionLock(this, partition);
        return !locked.IsHeld || IsAwaited(data.ShardOf(partition), name);
    }

    public Task<KeyListing?> ListAsync(KeyQuery query, Action arrived)
    {
        data.IsAskedByPeer = true;
        if (data.Unswept.HasIn(query.Space))
        {
            var swept = new TaskCompletionSource<KeyListing?>(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = ListAfterSweepAsync(query, swept, arrived);
            return swept.Task;
        }

        var listing = new PartitionListing(data, reader, query, context.Times.Read());
        if (query.Limit == 0)
        {
            return Task.FromResult<KeyListing?>(listing.Count());
        }

        var listed = new TaskCompletionSource<KeyListing?>(TaskCreationOptions.RunContinuationsAsynchronously);
        reader.Ask(() => listed.SetResult(listing.List()), () =>
        {
            listed.TrySetResult(null);
            arrived();
        });
        return listed.Task;
    }

    public void UseFences(IKeyLeases? fences)
    {
        context.Cluster.Fences ??= fences;
        Interlocked.MemoryBarrier();
        context.Cluster.UsesFences = fences is not null;

        // What was written so far was not noted, and calls that run now may not note it either.
        for (ushort partition = 0; fences is not null && partition < Limits.Partitions; partition++)
        {
            using var locked = new PartitionLock(this, partition);
            fences.NoteWritten(partition, locked.IsHeld ? journal.End : long.MaxValue);
        }
    }

    public void UseLeases(IKeyLeases leases)
    {
        UseFences(leases);
        context.Cluster.Leases = leases;
    }

    public KeyEventKinds WantedEvents => events.Wanted;

    public void Notify(KeyEvent happened) => events.Notify(happened);

    public void ReportEvents(KeyEventKinds kinds, Action<KeyEvent, ushort> report) => events.Report(kinds, report);

    public IEnumerable<byte[]> EnumerateCopies(ushort partition) => reader.Keys.Pass(partition, withBlank: true).Select(static key => key.Name);

    public bool TryDrop(ushort partition, ReadOnlySpan<byte> name)
    {
        Invariant.That(!context.Presence.IsHere(partition), "only a copy is dropped");
        var supplies = new CallSupplies();
        try
        {
            KeyEntry? entry = reader.Bring(partition, name.ToArray(), supplies);
            Shard shard = data.ShardOf(partition);
            lock (shard.Lock)
            {
                if (entry is not null && !TryDrop(shard, entry))
                {
                    return false;
                }

                stamps.Forget(partition, data.HashOf(name));
                return true;
            }
        }
        finally
        {
            supplies.Release();
        }
    }

    public Task<bool> TrimAsync(KeyName key, Func<bool> isWanted, Action done)
    {
        Shard shard = data.ShardOf(key.Partition);
        lock (shard.Lock)
        {
            if (shard.Find(data.HashOf(key.Name), key.Name) is not { Elements.IsPaged: true })
            {
                return Task.FromResult(TryTrim(key, isWanted, _effects));
            }
        }

        var trimmed = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        reader.Ask(() => trimmed.SetResult(TryTrim(key, isWanted, new CallEffects(data, tombstones))), () =>
        {
            trimmed.TrySetResult(false);
            done();
        });
        return trimmed.Task;
    }

    public bool MayDrop(ushort partition, ReadOnlySpan<byte> name)
    {
        (Shard shard, ulong hash) = (data.ShardOf(partition), data.HashOf(name));
        lock (shard.Lock)
        {
            // Owners are not followed where nothing is here.
            return !shard.IsCold(hash, name) || WrittenIn(partition) == default ||
                context.Presence.IsSeen(partition, stamps.UnwrittenSince(partition, hash));
        }
    }

    public void CancelDrop(KeyName key) => stamps.Forget(key.Partition, data.HashOf(key.Name));

    public CopyWrites WrittenIn(ushort partition)
    {
        if (Volatile.Read(ref data.Partitions.Keys[partition]) == 0 && data.Tombstones.Count == 0 && context.Clears.IsEmpty)
        {
            return default;
        }

        using var locked = new PartitionLock(this, partition);
        if (!locked.IsHeld)
        {
            // The holder may be writing there.
            return stamps.WrittenIn(partition) with { Newest = context.Clock.Last };
        }

        bool isEmpty = data.Partitions.Keys[partition] == 0 && !data.Tombstones.HasIn(partition) && !context.Clears.HasIn(partition);
        return isEmpty ? default : stamps.WrittenIn(partition);
    }

    public Stamp DroppedThrough(ushort partition) => stamps.DroppedThrough(partition);

    private bool TryTrim(KeyName key, Func<bool> isWanted, CallEffects effects)
    {
        Shard shard = data.ShardOf(key.Partition);
        lock (shard.Lock)
        {
            if (!isWanted() || context.Presence.IsWhole(key.Partition) || IsAwaited(shard, key.Name) ||
                shard.Find(data.HashOf(key.Name), key.Name) is not { Elements: not null } entry)
            {
                return false;
            }

            Stamp seen = context.Cluster.Leases!.SeenThrough(key.Partition);
            bool isDelivered(StoredElement record) => record.State is { Cell: null } state && state.LastDot.Stamp <= seen;
            if (!_ranges.ElementsOf(entry).Any(isDelivered))
            {
                return false;
            }

            List<StoredElement> kept = _ranges.Read(entry, from: [], to: null).FindAll(record => !isDelivered(record));
            stamps.NoteDropped(key.Partition, seen);
            context.Applied.ForgetOwn(key.Partition, new Dot(context.ClosedStamp(), context.Origin));
            effects.Drop(entry);
            kept.ForEach(record => effects.Set(entry, record.Suffix, record.State));
            changes.Conclude(effects, ChangeCause.Departure);
            return true;
        }
    }

    private async Task ListAfterSweepAsync(KeyQuery query, TaskCompletionSource<KeyListing?> listed, Action arrived)
    {
        try
        {
            if (await data.Jobs.Flushes.RunAsync().ConfigureAwait(false) is null)
            {
                listed.SetResult(await ListAsync(query, static () => { }).ConfigureAwait(false));
            }
        }
        finally
        {
            listed.TrySetResult(null);
            arrived();
        }
    }

    private bool TryDrop(Shard shard, KeyEntry entry)
    {
        ushort partition = entry.Partition;
        if (!context.Presence.IsSeen(entry))
        {
            entry.WrittenThrough = Stamp.Min(entry.WrittenThrough, stamps.UnwrittenSince(partition, entry.Hash));
        }

        if (IsAwaited(shard, entry.Name) || !context.Presence.MayGo(entry))
        {
            return false;
        }

        context.Presence.NoteDropped(entry);
        context.Applied.ForgetOwn(partition, new Dot(context.ClosedStamp(), context.Origin));
        _effects.Drop(entry);
        changes.Conclude(_effects, ChangeCause.Departure);
        return true;
    }

    private bool IsAwaited(Shard shard, ReadOnlySpan<byte> name) => data.Reservations.Includes(StoredName.ForClients(name)) ||
        (shard.Waiters.Count > 0 && shard.Waiters.Has(name.ToArray())) ||
        (shard.Watches.Count > 0 && shard.Watches.Has(name.ToArray()));

    private void Tell(Origin origin, JournalEntry.RecordEnumerator records, ChangeTaker take)
    {
        while (records.MoveNext())
        {
            TellRecord(origin, records, take);
        }
    }

    private void TellRecord(Origin origin, in JournalEntry.RecordEnumerator record, ChangeTaker take)
    {
        var key = new ChangedKey(record.Partition, record.Name);
        switch (record.Tag)
        {
            case JournalEntry.AdoptedTag or JournalEntry.GapTag or JournalEntry.HoldingTag:
                break;
            case JournalEntry.ClearTag when JournalEntry.IsMoment(record, out _):
                break;
            case JournalEntry.ClearTag when OverwriteRecord.Is(record.Tag, record.Element):
                ReportOverwrite(key, new OverwriteRecord(record.Element), take);
                break;
            case JournalEntry.ClearTag or RangeTombstone.Tag:
                take(origin, key, default);
                break;
            case LargeValueRecord.Tag when LargeValueRecord.IsPart(record.Delta):
                break;
            case LargeValueRecord.Tag:
                take(origin, key, [data.Types.Single!.Kind.Tag]);
                break;
            case PublishRecord.Tag or JournalEntry.LegacyRenameTag:
                take(origin, new ChangedKey(record.Partition, record.Element), default);
                take(origin, key, default);
                break;
            default:
                WriteSuffix(record);
                take(origin, key, _record.Written);
                break;
        }
    }

    /// <summary>What a blind write has removed is news to its writer too, so it is reported without an origin.</summary>
    private void ReportOverwrite(ChangedKey key, in OverwriteRecord overwrite, ChangeTaker take)
    {
        if (overwrite.Elements.IsEmpty)
        {
            take(default, key, default);
        }

        for (var names = new RecordReader(overwrite.Elements); names.Remaining > 0;)
        {
            OverwriteJoins.ReadSuffix(data.Types, ref names, _record);
            take(default, key, _record.Written);
        }
    }

    private void WriteSuffix(in JournalEntry.RecordEnumerator record)
    {
        if (data.Types.KindOf(record.Tag) is { } kind && !ReferenceEquals(kind, data.Types.Single?.Kind))
        {
            ElementSuffix.Write(_record, kind, record.Element);
        }
        else
        {
            _record.Clear();
            _record.WriteByte(record.Tag);
        }
    }

    private sealed class Frozen(ApplyLock applies, Lock shard) : IDisposable
    {
        public void Dispose()
        {
            shard.Exit();
            applies.ExitShared();
        }
    }
}
