using System.Text;

namespace Marekvs.Host.Settings.RedisConf;

/// <summary>What redis.conf is to say of one parameter.</summary>
/// <param name="Names">All that it is called; the first is written.</param>
/// <param name="Lines">The values of each of its lines.</param>
/// <param name="IsSecret">Whether others must not read them.</param>
internal sealed record ConfChange(IReadOnlyList<string> Names, IReadOnlyList<string[]> Lines, bool IsSecret);

/// <summary>Writes parameters back into redis.conf, so that redis-server reads it too.</summary>
internal static class ConfWriter
{
    /// <summary>Makes all changes or none; comments and other lines stay.</summary>
    /// <exception cref="IOException">It cannot be written; it is as it was.</exception>
    /// <exception cref="UnauthorizedAccessException">As above.</exception>
    public static void Write(string path, IReadOnlyList<ConfChange> changes) => ConfigFile.Edit(
        path, changes.Any(change => change.IsSecret), saved =>
        {
            List<(string Name, string Text)> lines = [.. ConfLines.Of(saved.Bytes).Select(line => (NameIn(line), line))];
            lines = lines is [.. var ended, (_, "")] ? ended : lines;
            foreach (ConfChange change in changes)
            {
                Put(change, lines);
            }

            return Encoding.Latin1.GetBytes(string.Concat(lines.Select(line => line.Text + saved.LineEnd)));
        });

    /// <summary>In the place of its last line, unless a file that is included later could undo it.</summary>
    private static void Put(ConfChange change, List<(string Name, string Text)> lines)
    {
        int last = lines.FindLastIndex(line => change.Names.Contains(line.Name));
        int after = last > lines.FindLastIndex(line => line.Name == "include") ? lines.Count - 1 - last : 0;
        lines.RemoveAll(line => change.Names.Contains(line.Name));
        lines.InsertRange(
            lines.Count - after, change.Lines.Select(values => (change.Names[0], ConfLines.Join([change.Names[0], .. values]))));
    }

    private static string NameIn(string line) =>
        ConfLines.Split(line, out List<string> words) is null && words.Count > 0 ? words[0].ToLowerInvariant() : "";
}
