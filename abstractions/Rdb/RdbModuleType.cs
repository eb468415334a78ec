namespace Marekvs.Abstractions.Rdb;

/// <summary>
/// Identifies the values or the auxiliary data of a Redis module in the RDB format.
/// <code>
/// ID      9 letters of 6 bits | encoding version of 10 bits       written as a length
/// value   ID | { field tag, field } | 0                            see RdbModuleWriter
/// </code>
/// </summary>
public sealed class RdbModuleType
{
    private const string Letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    private const int NameLetters = 9;
    private const int LetterBits = 6;
    private const int VersionBits = 10;
    private const int VersionMax = (1 << VersionBits) - 1;

    /// <summary>Describes a type.</summary>
    /// <param name="name">Nine letters, digits, dashes or underscores, such as <c>ReJSON-RL</c>.</param>
    /// <param name="version">The encoding version that is written, from 0 to 1023.</param>
    /// <param name="newestVersion">The newest one that is read, if that is higher. All older ones are offered to the reader too.</param>
    public RdbModuleType(string name, int version, int newestVersion = 0)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length != NameLetters || !name.All(Letters.Contains))
        {
            throw new ArgumentException($"an RDB module type needs a name of {NameLetters} letters, digits, dashes or underscores", nameof(name));
        }

        ArgumentOutOfRangeException.ThrowIfNegative(version);
        (Name, NewestVersion) = (name, Math.Max(version, newestVersion));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(NewestVersion, VersionMax, nameof(version));
        Id = (name.Aggregate(0UL, (id, letter) => (id << LetterBits) | (uint)Letters.IndexOf(letter, StringComparison.Ordinal)) << VersionBits) | (uint)version;
    }

    /// <summary>The name.</summary>
    public string Name { get; }

    /// <summary>The newest encoding version that is read.</summary>
    public int NewestVersion { get; }

    /// <summary>The ID that is written.</summary>
    public ulong Id { get; }

    /// <summary>The name in an ID.</summary>
    /// <param name="id">The ID.</param>
    public static string NameIn(ulong id) => string.Concat(
        Enumerable.Range(1, NameLetters).Select(letter => Letters[(int)((id >> (64 - (LetterBits * letter))) % (ulong)Letters.Length)]));

    /// <summary>Whether an ID has this name, and a version that is read.</summary>
    /// <param name="id">The ID.</param>
    public bool Reads(ulong id) => id >> VersionBits == Id >> VersionBits && VersionIn(id) <= NewestVersion;

    internal static int VersionIn(ulong id) => (int)(id & VersionMax);
}

/// <summary>The tag before each field of a module's data.</summary>
internal enum RdbField
{
    End = 0,
    Signed = 1,
    Unsigned = 2,
    Single = 3,
    Double = 4,
    String = 5,
}
