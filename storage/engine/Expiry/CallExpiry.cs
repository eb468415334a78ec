using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>How keys end within a call: deadlines that it sets, what it finds past them, and deletes.</summary>
internal sealed class CallExpiry(
    EngineCall call, KeyspaceData data, CausalContext context, CallDeltas deltas, ValueVerbs values, ElementVerbs elements)
{
    private long _nextDeadline;

    /// <summary>Another call begins.</summary>
    public void Begin() => _nextDeadline = Cell.NoDeadline;

    /// <summary>A call that writes has seen something alive that ends at a deadline; see <see cref="TellMoment"/>.</summary>
    public void NoteAlive(long deadline) => _nextDeadline = Math.Min(_nextDeadline, deadline);

    /// <summary>See <see cref="KeyEntry.IsAllDue"/>, which cannot tell of a paged collection.</summary>
    public bool IsAllDue(KeyEntry entry) => entry is { Elements.IsPaged: true, Value.IsVisible: false }
        ? elements.IsPagedAllDue(entry, call.Moment)
        : entry.IsAllDue(call.Moment);

    /// <summary>Removes elements whose own deadline has passed, oldest first, and the key with the last. One that
    /// another node may have prolonged unheard is only hidden: what is applied and not there counts as removed,
    /// everywhere. Of a paged collection what has to be read first is noted as missing.</summary>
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

    /// <summary>
    /// Lets nobody take for expired what the call saw alive. Stamps may be ahead of the clock that deadlines go by,
    /// since they are later than all that peers have sent: then what is written here looks as if it came after a
    /// deadline that has yet to pass. The entry says what time it was, and the deadline is given again, later than what
    /// was written.
    /// </summary>
    public void TellMoment()
    {
        if (call.IsOfMaster || call.Dot.Stamp.UnixMilliseconds > call.Now)
        {
            // The deadlines that the call gives may lie before its timestamp too.
            foreach (KeyEntry entry in call.Effects.Touched)
            {
                _nextDeadline = Math.Min(_nextDeadline, entry.Attention);
            }
        }

        if (_nextDeadline > call.Dot.Stamp.UnixMilliseconds || call.Effects.Touched.Count == 0 ||
            context.Faults.HasFlag(ReplicationFault.ForgetMoment))
        {
            return;
        }

        foreach (KeyEntry entry in call.Effects.Touched.ToArray())
        {
            if (entry.HasContent && !call.Moment.IsPast(entry.Deadline) && entry.Deadline <= call.Dot.Stamp.UnixMilliseconds)
            {
                deltas.Renew();
                SetDeadline(entry, entry.Deadline);
            }
        }

        deltas.TellMoment(call.Effects.Touched[0], call.Moment.Passed);
    }

    public void SetDeadline(KeyEntry entry, long deadline)
    {
        if (entry.HasDoubtedDeadline)
        {
            // What ended and is hidden would live on with what is seen.
            RemoveHidden(entry);
        }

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
        bool isExpired = call.Moment.IsPast(entry.Deadline);
        KeyType? due = !isExpired && entry.IsHollow ? data.Types.TypeOf(entry) : null;
        List<byte[]>? subkeys = due is not null && call.Notifies(KeyspaceEvents.Subkeys)
            ? elements.NamesDue(entry, call.Now, int.MaxValue)
            : null;
        DeleteContent(entry);
        entry.IsHollow = false;
        if (isExpired)
        {
            CountExpired(entry);
        }
        else if (due is not null)
        {
            call.Notices.AddExpiredElements(entry, due, subkeys);
        }
    }

    /// <summary>A deadline survives a concurrent delete of its collection, and must not apply to the next one.</summary>
    public void RemoveLeftoverDeadline(KeyEntry entry)
    {
        if (entry is { Doubt: null, Elements.Register.Deadline: not Cell.NoDeadline })
        {
            call.Effects.SetRegister(entry, deltas.RemoveRegister(entry));
        }
    }

    /// <summary>Deletes all that a key shows.</summary>
    public void DeleteContent(KeyEntry entry)
    {
        if (entry.Value.IsVisible)
        {
            values.Remove(entry, data.Types.Single!.Kind);
        }

        if (entry.Elements is { IsVisible: true } or { Register.IsEmpty: false })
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
        RemoveHidden(entry);
        if (data.Types.Single is { } single)
        {
            values.RemoveThrough(entry, single.Kind, past);
        }

        elements.ClearBeyond(entry, past);
    }

    private void RemoveHidden(KeyEntry entry)
    {
        if (data.Types.Single is { } single)
        {
            values.RemoveHidden(entry, single.Kind);
        }

        if (entry.Elements is not null)
        {
            elements.RemoveHidden(entry);
        }
    }

    private void CountExpired(KeyEntry entry)
    {
        data.ShardOf(entry.Partition).Expired++;
        call.Notices.Add(KeyspaceEvents.Expired, "expired", entry.Name);
    }
}
