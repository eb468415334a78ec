using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Writes what a key shows under another name, as writes of the call: counters stay counters.</summary>
internal readonly struct KeyCopying(EngineCall call, ElementVerbs elements, KeyTypeCatalog types)
{
    public void Copy(KeyEntry from, Key destination)
    {
        if (from.Value.IsVisible)
        {
            RecordKind kind = types.Single!.Kind;
            RecordState value = from.Value;
            if (value.Payload is not null)
            {
                call.Put(destination, kind, default, value.Visible, new PutOptions(value.Deadline));
            }

            if (value.HasCounter)
            {
                call.Increment(destination, kind, default, value.CounterWorth);
                if (value.Deadline != Cell.NoDeadline)
                {
                    call.SetDeadline(destination, value.Deadline);
                }
            }

            return;
        }

        foreach (RecordKind kind in types.ElementKinds)
        {
            if (from.Elements!.CountOf(kind.Tag) > 0)
            {
                CopyElements(from, kind, destination);
            }
        }

        if (from.Deadline != Cell.NoDeadline)
        {
            call.SetDeadline(destination, from.Deadline);
        }
    }

    private void CopyElements(KeyEntry from, RecordKind kind, Key destination)
    {
        RecordCursor walk = elements.Scan(from, kind, default, reverse: false);
        while (walk.MoveNext())
        {
            RecordState state = walk.State;
            if (state.Payload is not null)
            {
                call.Put(destination, kind, walk.Element, state.Visible, new PutOptions(state.Deadline));
            }

            if (state.HasCounter)
            {
                call.Increment(destination, kind, walk.Element, state.CounterWorth);
                if (state.Deadline != Cell.NoDeadline)
                {
                    call.SetElementDeadline(destination, kind, walk.Element, state.Deadline);
                }
            }
        }
    }
}
