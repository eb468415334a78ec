using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Writes the changes of a staged key to the redo file, so that applying it twice, or late, gives the same result.</summary>
/// <remarks>What the transaction has not changed is left alone, because a peer may be writing it.</remarks>
internal sealed class StagedWrites(SlicedCall call, StagedKey staged, LiveKey live)
{
    private Key Key => live.Key;

    /// <summary>Writes a long value part by part.</summary>
    public static void CopyParts(KeyLayer source, Key destination, RecordKind kind, int length)
    {
        for (int offset = 0; offset < length; offset += Limits.ValuePartBytes)
        {
            destination.PutPart(kind, offset, source.ReadPart(kind, offset, length), length);
        }
    }

    public void Write()
    {
        if (staged.Type is not { } type)
        {
            if (Key.Exists)
            {
                Key.Delete();
            }

            return;
        }

        CounterSum? added = type.IsSingle && staged.IsReplaced && staged.PagedLength(type.Kind) == 0 ? staged.Find(type.Kind, default)!.Value.Added : null;
        bool replaces = staged.IsReplaced && added is null;
        if (replaces)
        {
            Key.Delete();
        }
        else if (staged.Deadline > live.Deadline)
        {
            call.Prolong(Key, staged.Deadline, Restore);
        }

        if (!type.IsSingle)
        {
            WriteElements(type);
        }
        else if (replaces)
        {
            WriteValue(type.Kind);
        }
        else if (added is { } amount)
        {
            call.IncrementOnce(Key, type.Kind, element: [], amount);
        }
        else if (staged.Patches is { } patches)
        {
            call.Patch(Key, type.Kind, patches.Changes(), patches.Meaning);
        }

        if (staged.Deadline < (replaces ? Cell.NoDeadline : live.Deadline))
        {
            Key.SetDeadline(staged.Deadline);
        }
    }

    private static IEnumerable<RecordKind> IndependentFirst(KeyType type) => type.Kinds.OrderBy(static kind => kind.IsDependent);

    /// <summary>Writes the whole key, over whatever an interrupted attempt has restored.</summary>
    private void Restore()
    {
        KeyType type = NotStageableException.Check(staged.Type!, call.IsAlone);
        foreach (RecordKind kind in IndependentFirst(type))
        {
            if (type.IsSingle)
            {
                WriteValue(kind);
                continue;
            }

            for (ElementCursor walk = staged.ScanInserted(kind) ?? staged.Scan(kind, default, reverse: false); walk.MoveNext();)
            {
                Key.Remove(kind, walk.Element);
                KeyCopying.WriteRecord(Key, kind, walk.Element, walk.Value, isSingle: false);
            }
        }

        Key.SetDeadline(staged.Deadline);
    }

    private void WriteValue(RecordKind kind)
    {
        if (staged.PagedLength(kind) is > 0 and int length && Key.NeedsParts(kind, length))
        {
            CopyParts(staged, Key, kind, length);
        }
        else
        {
            WriteRecord(kind, element: [], staged.Find(kind, default)!.Value, removesFirst: false);
        }
    }

    private void WriteElements(KeyType type)
    {
        // A dependent record may be replaced by one of another name, and must not exist beside it.
        WriteRemovals(type.Kinds.Where(static kind => kind.IsDependent));
        foreach (RecordKind kind in IndependentFirst(type))
        {
            List<byte[]>? order = kind.InsertionOrderMax > 0 && staged.HasRows ? staged.ListInserted(kind) : null;
            foreach ((byte[] name, StagedRow row) in order is null ? staged.RowsOf(kind) : staged.RowsOf(kind, order))
            {
                if (row.Record is { } record)
                {
                    WriteElement(kind, name, record, existed: row.IsBelow, isOrdered: order is not null);
                }
            }
        }

        // These come last, so that the key exists throughout.
        WriteRemovals(type.Kinds.Where(static kind => !kind.IsDependent));
    }

    private void WriteRemovals(IEnumerable<RecordKind> kinds)
    {
        foreach (RecordKind kind in staged.IsReplaced ? [] : kinds)
        {
            foreach ((byte[] name, _) in staged.RowsOf(kind).Where(static element => element.Row.Weight < 0))
            {
                Key.Remove(kind, name);
            }
        }
    }

    private void WriteElement(RecordKind kind, byte[] name, StagedRecord record, bool existed, bool isOrdered)
    {
        bool isRecreated = record.Created > 0 && (existed || (staged.IsReplaced && live.Type is not null));
        if (record.Added is not { } amount || isRecreated)
        {
            // A put would be merged with the old payload, and keep its place in insertion order.
            WriteRecord(kind, name, record, removesFirst: record.Created > 0 && !staged.IsReplaced && (existed || isOrdered));
            return;
        }

        if (!record.Amendment.IsEmpty)
        {
            Key.Amend(kind, name, record.Amendment.Span);
        }

        // Only a copy of the live key has elements with deadlines. One that is restored includes the increment, which is then skipped.
        long oldDeadline = (staged.Below as StagedKey)?.Find(kind, name)?.Deadline ?? Cell.NoDeadline;
        if (record.Deadline > oldDeadline)
        {
            call.Extend(Key, kind, name, (record with { Deadline = oldDeadline }).Value, record.Deadline);
        }

        if (amount != default || !existed)
        {
            call.IncrementOnce(Key, kind, name, amount);
        }

        if (record.Deadline != Cell.NoDeadline)
        {
            Key.SetElementDeadline(kind, name, record.Deadline);
        }
    }

    private void WriteRecord(RecordKind kind, byte[] element, StagedRecord record, bool removesFirst)
    {
        // An increment must not add up if the file is applied again.
        if (removesFirst || record is { Counter: not null, Payload.IsEmpty: true })
        {
            Key.Remove(kind, element);
        }

        KeyCopying.WriteRecord(Key, kind, element, record.Value, staged.Type!.IsSingle, record.State);
    }
}
