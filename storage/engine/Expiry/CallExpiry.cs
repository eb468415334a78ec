using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>How keys end within a call: deadlines that it sets or carries, what it finds past them, and deletes.</summary>
internal sealed class CallExpiry(
    EngineCall call, KeyspaceData data, CausalContext context, KeyLives lives, CallDeltas deltas, ValueVerbs values,
    ElementVerbs elements)
{
    // The keys that had a TTL when the call added to them, and the new ones that may have had one.
    private readonly List<(KeyEntry Entry, bool IsNew)> _written = [];

    /// <summary>Another call begins.</summary>
    public void Begin()
    {
        if (_written.Count > 0)
        {
            _written.Clear();
        }
    }

    /// <summary>See <see cref="KeyEntry.IsAllDue"/>, which cannot tell of a paged collection.</summary>
    public bool IsAllDue(KeyEntry entry) => entry is { Elements.IsPaged: true, Value.IsVisible: false }
        ? elements.IsPagedAllDue(entry, call.Moment)
        : entry.IsAllDue(call.Moment);

    /// <summary>Whether an expired record may be purged.</summary>
    public bool MayPurge(KeyEntry entry, in RecordState state) =>
        context.Cluster.IsAlone || context.PurgeRule.MayPurge(entry, state.Oldest, state.Deadline);

    /// <summary>Removes the elements whose own deadline the connected nodes have passed, oldest first, and the key with
    /// the last. Of a paged collection what has to be read first is noted as missing.</summary>
    public void ReapElements(KeyEntry entry, int atMost)
    {
        long through = Math.Min(call.Moment.Passed, context.ReapedThroughOf(entry));
        if (entry.Elements!.NextDeadline > through || entry.IsDropped)
        {
            return;
        }

        context.NoteReaped(entry.Partition);
        List<byte[]>? subkeys = call.Notifies(KeyspaceEvents.Subkeys) ? elements.NamesDue(entry, through, atMost) : null;
        if (data.Types.TypeOf(elements.ReapDue(entry, through, atMost)) is { } type)
        {
            call.Notices.AddExpiredElements(entry, type, subkeys);
        }
    }

    /// <summary>Prepares a key for a write.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="added">The kind of record that the write adds to; null if it replaces the key. Only the latter
    /// deletes expired content that another node may have renewed.</param>
    public void BeforeWrite(KeyEntry entry, RecordKind? added)
    {
        if (entry.HasContent && call.Moment.IsPast(entry.Deadline))
        {
            if (added is null || context.Cluster.IsAlone || context.PurgeRule.MayPurge(entry))
            {
                DeleteExpired(entry);
            }
            else
            {
                EndLife(entry);
            }
        }
        else if (entry.HasContent && entry.IsHollow &&
            (added is null || context.Cluster.IsAlone || data.Types.TypeOf(added.Tag) != data.Types.TypeOf(entry)))
        {
            DeleteExpired(entry);
        }

        if (entry.Elements is { Register.IsEmpty: false } && (entry.IsHollow || !entry.HasContent))
        {
            BeginLife(entry);
        }

        entry.IsHollow = false;
        if (added is not null && entry.Deadline != Cell.NoDeadline && _written.LastOrDefault() != (entry, false))
        {
            _written.Add((entry, false));
        }
    }

    /// <summary>Notes that the call may create a collection. Its name may have had a TTL, which a node that has not seen
    /// the delete still carries.</summary>
    public void NoteCreated(KeyEntry entry)
    {
        if (data.DeletedTtls.Find(entry.Partition, call.Now) is not { } deletedAt || entry.IsHidden)
        {
            return;
        }

        if (context.Cluster.IsAlone || deletedAt <= context.PurgeRule.FlushesThrough)
        {
            data.DeletedTtls.Forget(entry.Partition);
        }
        else
        {
            _written.Add((entry, true));
        }
    }

    /// <summary>Completes the call's journal entry, so that no content arrives without its TTL.</summary>
    public void CarryDeadlines()
    {
        foreach ((KeyEntry entry, bool isNew) in _written)
        {
            if (!entry.IsTouched || context.Faults.HasFlag(ReplicationFault.ForgetCarry))
            {
                continue;
            }

            if (entry.Value.IsVisible)
            {
                values.Carry(entry, data.Types.Single!.Kind);
            }
            else if (!isNew && entry is { HasContent: true, Deadline: not Cell.NoDeadline })
            {
                call.Effects.SetRegister(entry, deltas.Carry(entry, StorageKeys.RegisterTag, entry.Elements!.Register));
            }
            else if (isNew && entry.Elements is { Register.Life.Since.Value: ulong.MaxValue } &&
                (entry.HasContent || call.Publication?.IsPermanent(entry) == true))
            {
                call.Effects.SetRegister(entry, deltas.BeginLife(entry, isMarked: true));
            }
        }
    }

    public void SetDeadline(KeyEntry entry, long deadline)
    {
        if (entry.Value.IsVisible)
        {
            values.Expire(entry, data.Types.Single!.Kind, deadline);
        }

        if (entry.Elements is { IsVisible: true })
        {
            elements.Expire(entry, deadline);
        }
    }

    /// <summary>Deletes the content of a key, and tells of what had expired.</summary>
    public void DeleteExpired(KeyEntry entry)
    {
        bool isExpired = entry.HasContent && call.Moment.IsPast(entry.Deadline);
        KeyType? due = !isExpired && entry.IsHollow ? data.Types.TypeOf(entry) : null;
        List<byte[]>? subkeys = due is not null && call.Notifies(KeyspaceEvents.Subkeys)
            ? elements.NamesDue(entry, call.Now, int.MaxValue)
            : null;
        if (isExpired)
        {
            CountExpired(entry);
        }

        DeleteContent(entry);
        entry.IsHollow = false;
        if (due is not null)
        {
            call.Notices.AddExpiredElements(entry, due, subkeys);
        }
    }

    /// <summary>Deletes all that a key holds, hidden or not.</summary>
    public void DeleteContent(KeyEntry entry)
    {
        if (data.Types.Single is { } single)
        {
            values.Remove(entry, single.Kind);
        }

        if (entry.Elements is { IsVisible: true } or { Register.IsEmpty: false } or { MayHide: true })
        {
            elements.Clear(entry);
        }
    }

    /// <summary>Deletes what this node wrote to a key under earlier incarnations, where it may not be here. The key shows nothing.</summary>
    /// <remarks>An incarnation ends when the owners in reach lack something of it, and they are believed from then on. Increments stay,
    /// since only a known sum can be reset.</remarks>
    public void DeleteMissingPast(Key key)
    {
        VersionVector? past = key.Handle switch
        {
            KeyEntry known => context.Presence.PastMissingOf(known.Partition, known.Name, context.Origin),
            AbsentKey absent => context.Presence.PastMissingOf(absent.Partition, call.StoredNameOf(key), context.Origin),
            _ => null,
        };
        if (past is null)
        {
            return;
        }

        KeyEntry entry = call.Keys.ForWrite(key);
        if (data.Types.Single is { } single)
        {
            values.RemoveThrough(entry, single.Kind, past);
        }

        elements.ClearBeyond(entry, past);
    }

    /// <summary>Hides the content of an expired key.</summary>
    private void EndLife(KeyEntry entry)
    {
        if (entry.Value.IsVisible)
        {
            CountExpired(entry);
            lives.HideValue(entry, call.Effects);
            if (entry.Elements is { IsVisible: true })
            {
                // The value has masked them.
                elements.Clear(entry);
            }
        }
        else if (entry.Elements!.PendingCut is null && lives.IsSmall(entry.Elements))
        {
            CountExpired(entry);
            lives.MoveCut(entry, entry.Cut, entry.Life.End, call.Effects);
        }
        else
        {
            call.Needs.Obstacle ??= data.HiddenSweeps.Add(entry, endsLife: true);
        }
    }

    /// <summary>A TTL can outlive its collection, and must not apply to the next one.</summary>
    private void BeginLife(KeyEntry entry)
    {
        Life life = entry.Elements!.Register.Life;
        if (life.Deadline != Cell.NoDeadline || (life.Cut != Stamp.Zero && life.Since == Stamp.Latest))
        {
            call.Effects.SetRegister(entry, deltas.BeginLife(entry, isMarked: life.Cut != Stamp.Zero));
        }
    }

    private void CountExpired(KeyEntry entry)
    {
        if (!entry.IsAnnounced)
        {
            data.ShardOf(entry.Partition).Expired++;
            call.Notices.Add(KeyspaceEvents.Expired, "expired", entry.Name);
        }
    }
}
