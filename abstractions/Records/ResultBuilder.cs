namespace Marekvs.Abstractions.Records;

/// <summary>
/// Builds the new content of a key, of any size, and replaces the key with it at once. Get one from
/// <see cref="Key.Replace"/>, fill it, and call <see cref="Publish"/>.
/// </summary>
/// <remarks>
/// A small result is part of the command's journal entry. If it grows large outside a transaction or script, the
/// command is rolled back and its handler runs again in the background, while other keys are served. So such a handler
/// writes keys only through its builder, has only one, and uses no key after <see cref="Publish"/>.
/// </remarks>
public abstract class ResultBuilder
{
    /// <summary>
    /// The result as a key, for code that reads back what it has written. Read the key that is being replaced before
    /// you use this.
    /// </summary>
    public abstract Key Key { get; }

    /// <summary>Announces the size of the result, so that a large one moves to the background before any work is
    /// done. It is optional, and may be an estimate.</summary>
    /// <param name="records">The number of elements.</param>
    /// <param name="bytes">The size of their names and values, or of the one value.</param>
    public abstract void Expect(long records, long bytes);

    /// <summary>Adds an element. The key that is being replaced can still be read.</summary>
    /// <param name="kind">The record kind.</param>
    /// <param name="element">The element's name.</param>
    /// <param name="payload">Its value.</param>
    public abstract void Put(RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload);

    /// <summary>Adds the next part of a result that is one value. The key that is being replaced can still be read.
    /// </summary>
    /// <param name="kind">The record kind of the single-record type.</param>
    /// <param name="part">The bytes. All parts but the last have <see cref="Limits.ValuePartBytes"/>.</param>
    /// <param name="length">The length of the whole value.</param>
    public abstract void Append(RecordKind kind, ReadOnlySpan<byte> part, int length);

    /// <summary>Makes the result a copy of another key, with its expiry time.</summary>
    /// <param name="source">An existing key.</param>
    public abstract void CopyFrom(Key source);

    /// <summary>The same, and <see cref="Publish"/> deletes the source.</summary>
    /// <param name="source">An existing key.</param>
    public abstract void MoveFrom(Key source);

    /// <summary>Replaces the key, whatever its type, and its expiry time. An empty result deletes it.</summary>
    public abstract void Publish();
}
