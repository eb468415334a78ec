using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Schema;

/// <summary>The keys of the indexed database that an ACL user may use.</summary>
/// <param name="Patterns">Glob patterns; null for all keys.</param>
internal sealed record KeyAccess(string[]? Patterns)
{
    private readonly byte[][]? _patterns = Patterns?.Select(ByteText.ToBytes).ToArray();

    public static KeyAccess All { get; } = new(Patterns: null);

    public static KeyAccess Of(ISession session, bool forWriting) =>
        session.AllowedKeys(database: 0, forWriting) is { } patterns ? new([.. patterns.Select(static pattern => ByteText.Of(pattern))]) : All;

    public bool IsSameAs(KeyAccess other) => Patterns is null ? other.Patterns is null : other.Patterns?.SequenceEqual(Patterns) == true;

    public bool Allows(string key) => _patterns is null || (key.ToBytes() is var name && Array.Exists(_patterns, pattern => GlobPattern.Matches(pattern, name)));

    /// <summary>Whether every key that the index can have is allowed. A pattern that ends in a star allows all names that begin with a match.</summary>
    public bool AllowsAllOf(IndexDefinition index) => _patterns is null || index.Prefixes.All(prefix =>
        Array.Exists(_patterns, pattern => pattern is [.., (byte)'*'] and not [.., (byte)'\\', _] && GlobPattern.Matches(pattern, prefix.ToBytes())));

    /// <summary>For commands whose result cannot be filtered by key.</summary>
    public void RequireAllOf(IndexDefinition index)
    {
        if (!AllowsAllOf(index))
        {
            throw new QueryException("NOPERM the user has no permission for all keys with the prefixes of this index");
        }
    }
}
