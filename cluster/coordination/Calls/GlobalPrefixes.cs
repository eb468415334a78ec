using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Marekvs.Cluster.Coordination;

/// <summary>An immutable value of <c>routing.global</c>: the prefixes of the keys that have one coordinator for all regions.
/// <code>lock:,bull:{mail}: home=eu</code></summary>
internal sealed class GlobalPrefixes
{
    public const string Syntax = "a list of different key prefixes, each optionally followed by a space and home=REGION";

    private const string HomeOption = " home=";

    /// <summary>The longest first.</summary>
    private readonly Entry[] _entries;

    private GlobalPrefixes(List<Entry> entries)
    {
        _entries = [.. entries.OrderByDescending(static entry => entry.Bytes.Length)];
        Homes = [.. entries.Select(static entry => entry.Home).Distinct()];
        Text = string.Join(',', entries.Select(static entry => entry.Home is null ? entry.Prefix : entry.Prefix + HomeOption + entry.Home));
    }

    public static GlobalPrefixes None { get; } = new([]);

    /// <summary>The home regions; null stands for the prefixes without one.</summary>
    public IReadOnlyList<string?> Homes { get; }

    public string Text { get; }

    /// <exception cref="FormatException">The text does not follow the <see cref="Syntax"/>.</exception>
    public static GlobalPrefixes Parse(string text) => TryParse(text, out GlobalPrefixes? prefixes) ? prefixes : throw new FormatException(Syntax);

    public static bool TryParse(string text, [NotNullWhen(true)] out GlobalPrefixes? prefixes)
    {
        prefixes = null;
        List<Entry> entries = [];
        foreach (string item in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            // The space makes an option without a prefix an error.
            string[] parts = $" {item}".Split(HomeOption, 2, StringSplitOptions.TrimEntries);
            var entry = new Entry(parts[0], parts.ElementAtOrDefault(1));
            if (entry.Prefix.Length == 0 || (entry.Home is not null && !IsRegion(entry.Home)) || entries.Exists(other => other.Prefix == entry.Prefix))
            {
                return false;
            }

            entries.Add(entry);
        }

        prefixes = new GlobalPrefixes(entries);
        return true;
    }

    /// <summary>Whether a key is global. The longest matching prefix decides its home.</summary>
    public bool Match(ReadOnlySpan<byte> key, out string? home)
    {
        foreach (Entry entry in _entries)
        {
            if (key.StartsWith(entry.Bytes))
            {
                home = entry.Home;
                return true;
            }
        }

        home = null;
        return false;
    }

    public override string ToString() => Text;

    private static bool IsRegion(string name) => name.Length > 0 && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    private sealed record Entry(string Prefix, string? Home)
    {
        public byte[] Bytes { get; } = Encoding.UTF8.GetBytes(Prefix);
    }
}
