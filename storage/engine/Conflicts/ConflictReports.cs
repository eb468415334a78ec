using System.IO.Hashing;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Describes conflicts to the observers. The key's lock is held, and the store is never read.</summary>
internal sealed class ConflictReports(KeyspaceData data, CausalContext context, IConflictObserver[] observers)
{
    /// <summary>The most records that are reported when one write hides many.</summary>
    public const int HiddenRecordsMax = 16;

    /// <summary>Whether a key's conflicts are reported here. A cached key or an incoming partition leaves that to the owners.</summary>
    public bool Includes(ushort partition, ReadOnlySpan<byte> key) =>
        observers.Length > 0 && !context.IsReplaying && !StoredName.IsHidden(key) && context.Presence.IsWhole(partition);

    public bool Includes(in RecordAddress at) => at.Kind.Conflicts is not null && Includes(at.Partition, at.Key);

    /// <param name="at">The record.</param>
    /// <param name="kind">The kind of conflict.</param>
    /// <param name="basis">The write that tells this conflict from others of the record, the same on every node.</param>
    public static ulong IdOf(in RecordAddress at, ConflictKind kind, Dot basis)
    {
        var head = new RecordWriter(32);
        head.WriteUInt64(XxHash3.HashToUInt64(at.Key));
        head.WriteUInt64(basis.Stamp.Value);
        head.WriteUInt32(basis.Origin.Value);
        head.WriteByte(at.Kind.Tag);
        head.WriteByte((byte)kind);
        return XxHash3.HashToUInt64(at.Element, (long)XxHash3.HashToUInt64(head.Written));
    }

    /// <summary>The visible write of a record. That of a counter is its last increment, and has no value.</summary>
    public static CellDot WriteOf(in RecordState state)
    {
        if (state.Cell is { HasCounter: true } counter)
        {
            CounterSlot last = counter.Slots.MaxBy(static slot => slot.Updated.Value);
            return new CellDot(last.Origin, last.Updated, DotState.Dead, default);
        }

        return !state.IsCounter && state.TryGetBase(out CellDot write) ? write : new CellDot(state.Origin, state.Stamp, DotState.Dead, default);
    }

    /// <summary>The expiry time that belongs to one of the values of a record.</summary>
    public static long DeadlineOf(Cell? record, Origin origin)
    {
        for (int i = 0; i < record?.Deadlines.Count; i++)
        {
            if (record.Deadlines[i] is { IsLive: true, IsCarried: false } entry && entry.Origin == origin)
            {
                return entry.Deadline;
            }
        }

        return Cell.NoDeadline;
    }

    /// <summary>Reports a conflict. A loser that is not live has no value.</summary>
    public void Report(in RecordAddress at, ConflictKind kind, Dot basis, in CellDot loser, Dot winner, long deadline = Cell.NoDeadline)
    {
        ConflictForm? form = at.Kind.Conflicts;
        bool hasValue = form is not null && loser.IsLive && loser.Paged?.IsMissing(0) != true;
        ReadOnlySpan<byte> payload = !hasValue ? default
            : loser.Paged is { } paged ? paged.Read(0, Math.Min(paged.Length, Limits.ConflictValueBytesMax))
            : loser.Payload.Span;
        ReadOnlySpan<byte> value = default;
        if (hasValue && !form!.TryGetValue(at.Element, payload, out value))
        {
            return;
        }

        KeyType type = data.Types.TypeOf(at.Kind.Tag)!;
        var conflict = new Conflict
        {
            Id = IdOf(at, kind, basis),
            Kind = kind,
            Key = at.Key.ToArray(),
            Type = type.Name,
            Element = type.IsSingle ? null : form?.ElementOf(at.Element, payload),
            Loser = loser.Dot,
            Winner = winner,
            Value = hasValue ? value[..Math.Min(value.Length, Limits.ConflictValueBytesMax)].ToArray() : null,
            Length = loser.Paged?.Length ?? value.Length,
            Deadline = deadline,
        };
        foreach (IConflictObserver observer in observers)
        {
            observer.OnConflict(conflict);
        }
    }

    public void Withdraw(ulong id)
    {
        foreach (IConflictObserver observer in observers)
        {
            observer.OnWithdrawn(id);
        }
    }
}
