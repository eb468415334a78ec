namespace Marekvs.Abstractions.Records;

/// <summary>Lets other modules read the documents of a key type by path. See <see cref="KeyType.Documents"/>.</summary>
public abstract class DocumentForm
{
    /// <summary>Parses a path once, for use on any number of keys.</summary>
    /// <param name="path">A JSONPath, which starts with <c>$</c>, or a legacy path such as <c>.a[0]</c>.</param>
    /// <exception cref="FormatException">The path is invalid or too complex. The message has no error code, and can be shown to users.</exception>
    public abstract DocumentPath Compile(ReadOnlySpan<byte> path);
}

/// <summary>A path that <see cref="DocumentForm.Compile"/> has parsed. It is thread-safe.</summary>
public abstract class DocumentPath
{
    /// <summary>Whether the path can match at most one value.</summary>
    public abstract bool IsSingle { get; }

    /// <summary>Reads the values that the path matches.</summary>
    /// <param name="key">Any key.</param>
    /// <returns>The compact JSON text of every match, in document order; a union such as <c>[1,0]</c> keeps its own order, and <c>..</c> takes
    /// a value's children before deeper ones. Empty if nothing matches, or if the key holds no document.</returns>
    /// <exception cref="FormatException">The work of the path or the size of its matches exceeds a limit.</exception>
    public abstract List<byte[]> Select(Key key);
}
