using Marekvs.Abstractions;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>FLUSHALL and FLUSHDB of one call. Where all keys go, that is left to its commit.</summary>
internal sealed class CallFlushes(EngineCall call, KeyspaceData data, CausalContext context, ColdReader reader, CallDeltas deltas)
{
    /// <summary>A database of fewer keys, beside more of others, is flushed by naming them: given a vector, every peer
    /// would have to look for the few among the many.</summary>
    private const int FlushedByNameMax = 100_000;

    /// <summary>Keys made where the store counts for nothing.</summary>
    private readonly List<KeyEntry> _madeAnew = [];
    private int[] _spaces = [];

    /// <summary>Whether all keys here are to go.</summary>
    public bool IsOfAll { get; private set; }

    /// <summary>What that deletes, once it is committed.</summary>
    public PendingClear? Clear { get; private set; }

    /// <summary>Whether that flush was followed by more: what was in memory has been taken out, and the store counts for
    /// nothing.</summary>
    public bool IsInPlace { get; private set; }

    /// <summary>The space of a database that was flushed beside others, or null.</summary>
    public int? Space { get; private set; }

    /// <summary>Whether the call has flushed anything.</summary>
    public bool HasAny => IsOfAll || Space is not null;

    /// <summary>Another call begins.</summary>
    public void Begin()
    {
        (IsOfAll, IsInPlace, Space) = (false, false, null);
        _madeAnew.Clear();
    }

    /// <summary>Whether the call has removed all that a space had before it.</summary>
    public bool HasEmptied(int space) => IsInPlace || (Space is not null && _spaces.Contains(space));

    /// <summary>The call has made a key without asking the store.</summary>
    public void NoteMade(KeyEntry entry)
    {
        if (IsInPlace)
        {
            _madeAnew.Add(entry);
        }
    }

    /// <summary>The store counts again. What was made without it is empty now, and would say that it has nothing of the key.
    /// </summary>
    public void TakeBack()
    {
        IsOfAll = IsInPlace = false;
        foreach (KeyEntry entry in _madeAnew)
        {
            data.ShardOf(entry.Partition).Drop(entry);
        }

        _madeAnew.Clear();
    }

    /// <summary>Flushes a database, which stands for a space of keys.</summary>
    public void FlushDatabase(int database, int space)
    {
        if (!TryFenceFlush())
        {
            return;
        }

        // A node with a part of the data cannot tell that no other database has keys, nor name all of this one.
        bool mayUseVector = data.Kinds.RefusalOf(KindsInUse.SpaceFlushTag) is null;
        bool needsVector = mayUseVector && context.Presence.IsPartial;
        if (call.CountKeys(database) == call.KeyCount && (call.IsAlone || (space == 0 && !data.Databases.HasSeveral && !needsVector)))
        {
            FlushFenced(space: null);
            return;
        }

        var keys = new SpaceKeys(data, space);
        if (mayUseVector && !call.RunsCommands && keys.AreAll)
        {
            FlushFenced(space);
        }
        else if (IsInPlace || TryBring(keys))
        {
            bool areFew = keys.Count < FlushedByNameMax && data.Keys - keys.Count > FlushedByNameMax;
            FlushSpace(space, keys.Awake(), byVector: needsVector || (mayUseVector && !areFew));
        }
    }

    /// <summary>Flushes all keys here.</summary>
    public void FlushAll()
    {
        if (TryFenceFlush())
        {
            FlushFenced(space: null);
        }
    }

    /// <param name="space">The one in which all keys here are, if others are to stay on other nodes.</param>
    private void FlushFenced(int? space)
    {
        DeleteUntidy();
        if (!call.Needs.IsEmpty)
        {
            return;
        }

        IsOfAll = true;
        Clear = deltas.ClearEverything(space);
        if (!call.RunsCommands)
        {
            return;
        }

        IsInPlace = true;
        var all = new List<KeyEntry>();
        foreach (Shard shard in data.Shards)
        {
            all.AddRange(shard.Table.LiveEntries());
        }

        all.ForEach(call.Effects.Vanish);
    }

    private bool TryFenceFlush()
    {
        if (!call.Footprint.IsFollowing || context.Presence.HasAll)
        {
            return true;
        }

        call.Footprint.AddFlush();
        call.RequireFence();
        return call.Needs.IsEmpty;
    }

    /// <summary>Makes entries of all keys of a space, or notes what is missing.</summary>
    private bool TryBring(SpaceKeys keys)
    {
        if (keys.FindStored() is { } rows)
        {
            // A page of any age names keys to bring; only a fresh one says that there are no more.
            KeyPage? page = call.KeyPages!.FindNewest(rows);
            List<ColdKey> stored = page is null ? [] : keys.In(page);
            if (stored.Exists(key => !data.ShardOf(key.Partition).Has(key.Hash, key.Name)))
            {
                stored.ForEach(key => call.Needs.Add(key));
            }
            else if (page?.StoreVersion != data.StoreVersion)
            {
                call.Needs.KeyPage = rows;
            }
        }

        if (call.Needs.IsEmpty)
        {
            keys.Wake(data.Room);
        }

        return call.Needs.IsEmpty;
    }

    /// <summary>Deletes the keys of the database: as FLUSHALL does, or each by its name.</summary>
    private void FlushSpace(int space, List<KeyEntry> entries, bool byVector)
    {
        _spaces = Space is null ? [space] : [.. _spaces, space];
        Space = space;
        var isNamed = new bool?[Limits.Partitions];
        foreach (KeyEntry entry in entries.Where(static entry => entry.HasContent))
        {
            if (isNamed[entry.Partition] ??= context.Presence.IsHere(entry.Partition) && !(byVector && context.IsTidy(entry.Partition)))
            {
                call.Expiry.DeleteContent(entry);
            }
        }

        if (byVector && call.Needs.IsEmpty)
        {
            PendingClear clear = deltas.ClearEverything(space);
            entries.ForEach(call.Effects.Vanish);
            call.AfterCommit(() => context.Clears.Add(clear));
        }
    }

    /// <summary>Deletes key by key where something is seen that the vector of a FLUSHALL does not cover.</summary>
    private void DeleteUntidy()
    {
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            if (!context.Presence.IsHere(partition) || context.IsTidy(partition))
            {
                continue;
            }

            Shard shard = data.ShardOf(partition);
            IEnumerable<byte[]> names = shard.HasKeysAsleep && !IsInPlace
                ? reader.Keys.KeysOf(partition).Select(key => key.Name)
                : shard.Table.OfPartition(partition).Select(entry => entry.Name);
            foreach (byte[] name in names.ToArray())
            {
                if (EngineCall.Find(call.OpenStored(name)) is { HasContent: true } entry)
                {
                    call.Expiry.DeleteContent(entry);
                }
            }
        }
    }
}
