namespace Marekvs.Abstractions.Records;

/// <summary>Describes the records of a kind to the conflict log. By default, names and payloads are shown as they are.
/// Its methods run during a merge, and must not throw.</summary>
public class ConflictForm
{
    /// <summary>Whether each element is meant for one consumer, so that two removals of it are a conflict.</summary>
    public virtual bool IsPopped => false;

    /// <summary>Whether each write of a record hands something out, so that concurrent ones conflict even if they are equal.</summary>
    public virtual bool IsDelivery => false;

    /// <summary>The element as clients name it; null if they cannot.</summary>
    /// <param name="name">The record's name.</param>
    /// <param name="payload">Its payload; empty if that is not known.</param>
    public virtual byte[]? ElementOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload) => name.ToArray();

    /// <summary>Reads the value as clients write it.</summary>
    /// <param name="name">The record's name.</param>
    /// <param name="payload">Its payload.</param>
    /// <param name="value">The value.</param>
    /// <returns>False if the record holds no client's value. Its loss is then not reported.</returns>
    public virtual bool TryGetValue(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> value)
    {
        value = payload;
        return true;
    }

    /// <summary>The prefix of the names of the dependent records that are hidden together with a value; null if it has none.</summary>
    /// <param name="name">The record's name.</param>
    /// <param name="payload">Its payload.</param>
    public virtual byte[]? DependentsOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload) => null;
}
