using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>The origins that have incremented the elements of a collection: none, exactly one, or possibly any. It never shrinks.</summary>
internal readonly record struct CounterOrigins
{
    // Null for none, and zero, which no node has, for any.
    private Origin? Value { get; init; }

    public static CounterOrigins Any => new() { Value = default(Origin) };

    /// <summary>The origin, if there is exactly one.</summary>
    public Origin? Sole => this == Any ? null : Value;

    public bool AreAtMost(Origin origin) => (Value ?? origin) == origin;

    public CounterOrigins With(Origin origin) => AreAtMost(origin) ? new CounterOrigins { Value = origin } : Any;

    /// <summary>Adds the origins of a record's increments that are not reset.</summary>
    public CounterOrigins With(in RecordState record)
    {
        CounterOrigins all = record.IsCounter ? With(record.Origin) : this;
        for (int i = 0; i < record.Cell?.Slots.Count; i++)
        {
            all = record.Cell.Slots[i] is { IsPresent: true } slot ? all.With(slot.Origin) : all;
        }

        return all;
    }
}
