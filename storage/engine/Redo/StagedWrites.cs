using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Writes the final state of a staged key to the redo file, so that applying it twice, or late, gives the same result.</summary>
internal static class StagedWrites
{
    public static void Write(StagedKey staged, Key key)
    {
        // The old deadline may pass before the file is applied, and rows are not in insertion order.
        bool isRewritten = staged.IsReplaced || staged.Deadline > key.Deadline ||
            (staged.HasRows && staged.Type!.Kinds.Any(kind => kind.InsertionOrderMax > 0 && staged.ListInserted(kind) is not null));
        if (isRewritten && (key.Exists || staged.Type is not null))
        {
            key.Delete();
        }

        if (staged.Type is not { } type)
        {
            return;
        }

        foreach (RecordKind kind in type.Kinds.OrderBy(static kind => kind.IsDependent))
        {
            if (!isRewritten)
            {
                WriteChanged(staged, key, kind);
            }
            else if (type.IsSingle)
            {
                WriteValue(staged, key, kind);
            }
            else
            {
                WriteAll(staged, key, kind);
            }
        }

        // Removals come last, so that the key exists throughout.
        foreach (RecordKind kind in isRewritten ? [] : type.Kinds)
        {
            foreach ((byte[] name, _) in staged.RowsOf(kind).Where(static element => element.Row.Weight < 0))
            {
                key.Remove(kind, name);
            }
        }

        if (staged.Deadline != (isRewritten ? Cell.NoDeadline : key.Deadline))
        {
            key.SetDeadline(staged.Deadline);
        }
    }

    /// <summary>Writes a long value part by part.</summary>
    public static void CopyParts(KeyLayer source, Key destination, RecordKind kind, int length)
    {
        for (int offset = 0; offset < length; offset += Limits.ValuePartBytes)
        {
            destination.PutPart(kind, offset, source.ReadPart(kind, offset, length), length);
        }
    }

    private static void WriteValue(StagedKey staged, Key key, RecordKind kind)
    {
        if (staged.PagedLength(kind) is > 0 and int length && key.NeedsParts(kind, length))
        {
            CopyParts(staged, key, kind, length);
        }
        else
        {
            KeyCopying.WriteRecord(key, kind, default, staged.Find(kind, default)!.Value.Value, isSingle: true);
        }
    }

    private static void WriteAll(StagedKey staged, Key key, RecordKind kind)
    {
        for (ElementCursor walk = staged.ScanInserted(kind) ?? staged.Scan(kind, default, reverse: false); walk.MoveNext();)
        {
            KeyCopying.WriteRecord(key, kind, walk.Element, walk.Value, isSingle: false);
        }
    }

    private static void WriteChanged(StagedKey staged, Key key, RecordKind kind)
    {
        foreach ((byte[] name, StagedRow row) in staged.RowsOf(kind))
        {
            if (row.Record is not { } record)
            {
                continue;
            }

            // A put would be merged with the old payload, and an increment added to the old sum.
            if ((row.IsBelow && record.Created > 0) || record is { Counter: not null, Payload.IsEmpty: true })
            {
                key.Remove(kind, name);
            }

            KeyCopying.WriteRecord(key, kind, name, record.Value, isSingle: false);
        }
    }
}
