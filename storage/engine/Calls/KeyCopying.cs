using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Writes what a key shows under another name, as writes of the call: counters stay counters.</summary>
internal readonly struct KeyCopying(EngineCall call, ElementVerbs elements, KeyTypeCatalog types)
{
    public static void CopyRecord(Key source, scoped in ElementValue value, Key destination, RecordKind kind, ReadOnlySpan<byte> element, bool isSingle)
    {
        if (kind.Copy is { } copy && HasPayload(value))
        {
            copy(source, element, value.Payload, destination);
            WriteCounter(destination, kind, element, value, isSingle);
        }
        else
        {
            WriteRecord(destination, kind, element, value, isSingle);
        }
    }

    /// <summary>Writes a record just as it is.</summary>
    public static void WriteRecord(Key key, RecordKind kind, ReadOnlySpan<byte> element, scoped in ElementValue value, bool isSingle, DotState state = DotState.Live)
    {
        if (HasPayload(value))
        {
            key.Put(kind, element, value.Payload, new PutOptions(value.Deadline, state: state));
        }

        WriteCounter(key, kind, element, value, isSingle);
    }

    public void Copy(Key source, KeyEntry from, in RecordState value, Key destination)
    {
        if (value.IsVisible)
        {
            CopyRecord(source, value.ToValue(), destination, types.Single!.Kind, element: default, isSingle: true);
            return;
        }

        foreach (RecordKind kind in types.ElementKinds)
        {
            if (from.Elements!.CountOf(kind.Tag) > 0)
            {
                CopyElements(source, from, kind, destination);
            }
        }

        if (from.Deadline != Cell.NoDeadline)
        {
            call.SetDeadline(destination, from.Deadline);
        }
    }

    private static bool HasPayload(in ElementValue value) => !value.HasCounter || !value.Payload.IsEmpty;

    private static void WriteCounter(Key key, RecordKind kind, ReadOnlySpan<byte> element, scoped in ElementValue value, bool isSingle)
    {
        if (!value.HasCounter)
        {
            return;
        }

        key.Increment(kind, element, value.CounterWorth);
        if (value.Deadline == Cell.NoDeadline)
        {
            return;
        }

        if (isSingle)
        {
            key.SetDeadline(value.Deadline);
        }
        else
        {
            key.SetElementDeadline(kind, element, value.Deadline);
        }
    }

    private void CopyElements(Key source, KeyEntry from, RecordKind kind, Key destination)
    {
        if (from.Elements!.Hidden is { } hidden)
        {
            CopySurvivors(source, from, kind, hidden.AreScatteredIn(kind) ? kind.Index!.Kind : kind, destination);
            return;
        }

        RecordCursor walk = elements.ScanInserted(from, kind) ?? elements.Scan(from, kind, default, reverse: false);
        while (walk.MoveNext())
        {
            CopyRecord(source, walk.State.ToValue(), destination, kind, walk.Element, isSingle: false);
        }
    }

    /// <summary>Copies what a trim has left, in the order of its range. Their size is only estimated, so the call may have to wait for the
    /// sweep after all, and can then build its result in the background.</summary>
    private void CopySurvivors(Key source, KeyEntry from, RecordKind kind, RecordKind order, Key destination)
    {
        long bytes = 0;
        for (ElementCursor walk = source.Scan(order); walk.MoveNext();)
        {
            ReadOnlySpan<byte> element = order == kind ? walk.Element : walk.Element[kind.Index!.NameOffset!.Value..];
            ElementValue value = walk.Value;
            bool exists = order == kind || source.TryGet(kind, element, out value);
            bytes += element.Length + value.Payload.Length;
            if ((bytes > call.WorkingBytes || kind.InsertionOrderMax > 0) && call.Ranges.AwaitSweep(from))
            {
                return;
            }

            if (exists)
            {
                CopyRecord(source, value, destination, kind, element, isSingle: false);
            }
        }
    }
}
