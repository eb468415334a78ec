namespace Marekvs.Abstractions.Records;

/// <summary>Finds stored data that no reader can see again. Each node calls it in the background, with some records of a key at a time.</summary>
/// <remarks>The findings are applied on this node alone, and are not journaled. So they must hold whatever any node writes later.
/// Like a handler, it may run several times.</remarks>
/// <param name="key">The key, to be read only.</param>
/// <param name="records">Visible records of kinds that are <see cref="RecordKind.IsDependent"/>, in order. Every node has applied them,
/// and all writes that came before them.</param>
public delegate List<Garbage> GarbageFinder(Key key, IReadOnlyList<(RecordKind Kind, byte[] Name)> records);

/// <summary>A record to drop, or to shrink. See <see cref="GarbageFinder"/>.</summary>
/// <param name="kind">Its record kind, a dotted cell.</param>
/// <param name="name">Its name. Only one of the records that the finder was given can be dropped.</param>
/// <param name="remainder">See <see cref="Remainder"/>.</param>
public sealed class Garbage(RecordKind kind, byte[] name, byte[]? remainder = null)
{
    /// <summary>Its record kind.</summary>
    public RecordKind Kind => kind;

    /// <summary>Its name.</summary>
    public ReadOnlySpan<byte> Name => name;

    /// <summary>A shorter payload that means the same to readers; empty to drop the record. It keeps the dot of the old one, so it
    /// conflicts with no write. A record with concurrent values is not shrunk.</summary>
    public ReadOnlySpan<byte> Remainder => remainder;
}
