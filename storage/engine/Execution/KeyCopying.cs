using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Writes what a key shows under another name, as writes of the call: counters stay counters.</summary>
internal readonly struct KeyCopying(EngineCall call, ElementVerbs elements, KeyTypeCatalog types)
{
    public void Copy(Key source, KeyEntry from, in RecordState value, Key destination)
    {
        if (value.IsVisible)
        {
            CopyRecord(source, value, destination, types.Single!.Kind, element: default);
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

    private void CopyElements(Key source, KeyEntry from, RecordKind kind, Key destination)
    {
        RecordCursor walk = elements.ScanInserted(from, kind) ?? elements.Scan(from, kind, default, reverse: false);
        while (walk.MoveNext())
        {
            CopyRecord(source, walk.State, destination, kind, walk.Element);
        }
    }

    private void CopyRecord(Key source, RecordState state, Key destination, RecordKind kind, ReadOnlySpan<byte> element)
    {
        if (state.Payload is not null && kind.Copy is { } copy)
        {
            copy(source, element, state.Visible, destination);
        }
        else if (state.Payload is not null)
        {
            call.Put(destination, kind, element, state.Visible, new PutOptions(state.Deadline));
        }

        if (!state.HasCounter)
        {
            return;
        }

        call.Increment(destination, kind, element, state.CounterWorth);
        if (state.Deadline == Cell.NoDeadline)
        {
            return;
        }

        if (ReferenceEquals(kind, types.Single?.Kind))
        {
            call.SetDeadline(destination, state.Deadline);
        }
        else
        {
            call.SetElementDeadline(destination, kind, element, state.Deadline);
        }
    }
}
