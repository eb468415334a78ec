using System.Globalization;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.Search.Values;

/// <summary>The error replies. Client libraries compare the texts that have no code.</summary>
internal static class Errors
{
    private const int ShownLengthMax = 100;

    public static QueryException IndexExists => new("Index already exists");

    public static QueryException NoIndexToDrop => new("Unknown Index name");

    public static QueryException NoIndexToDescribe => new("Unknown index name");

    public static QueryException Timeout => new("ERR Timeout limit was reached");

    public static QueryException IndexChanged => new("TRYAGAIN the index or a partition of it has changed during the query");

    public static QueryException NoSuchIndex(string name) => new($"{ByteText.ToUnicode(Shown(name))}: no such index");

    /// <param name="message">A byte string.</param>
    public static QueryException Of(string message) => new($"ERR {ByteText.ToUnicode(message)}");

    public static QueryException Unsupported(string what) => Of($"{what} is not supported");

    public static QueryException UnknownProperty(string name) => Of($"Property `{Shown(name)}` not loaded nor in schema");

    public static QueryException TooMany(string what, long limit) => Of(string.Create(CultureInfo.InvariantCulture, $"too many {what}: the limit is {limit}"));

    /// <summary>Shortens what a user has sent, for a message.</summary>
    public static string Shown(string text) => text.Length <= ShownLengthMax ? text : text[..ShownLengthMax];
}
