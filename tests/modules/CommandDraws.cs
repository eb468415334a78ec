using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>Draws commands from patterns, and spoils one in six.</summary>
/// <param name="random">The source of every choice.</param>
/// <param name="patterns">Command lines in which <c>(a|b c|)</c> stands for one of its parts, <c>#</c> for a number that
/// grows slowly, and <c>%</c> for one of the last such numbers.</param>
internal sealed class CommandDraws(Random random, params string[] patterns)
{
    private int _number = 10;

    /// <summary>Commands that are left as drawn.</summary>
    internal string[] Unspoiled { get; init; } = [];

    internal string[] Next()
    {
        string line = patterns[random.Next(patterns.Length)];
        while (line.LastIndexOf('(') is >= 0 and int open)
        {
            int close = line.IndexOf(')', open);
            string[] parts = line[(open + 1)..close].Split('|');
            line = line[..open] + parts[random.Next(parts.Length)] + line[(close + 1)..];
        }

        List<string> words = [.. CommandLine.Split(line).Select(word => string.Concat(word.Select(Expand)))];
        if (words.Count > 2 && random.Next(6) == 0 && !Unspoiled.Contains(words[0]))
        {
            Spoil(words, random.Next(2, words.Count));
        }

        return [.. words];
    }

    private string Expand(char letter) => letter == '#' ? $"{++_number}" : letter == '%' ? $"{_number - random.Next(8)}" : $"{letter}";

    private void Spoil(List<string> words, int at)
    {
        switch (random.Next(5))
        {
            case 0:
                words.RemoveAt(at);
                break;
            case 1:
                words.RemoveRange(at, words.Count - at);
                break;
            case 2:
                words.AddRange(words[at..]);
                break;
            case 3:
                words.Insert(random.Next(2, words.Count + 1), words[at]);
                break;
            default:
                words[at] = random.GetItems(["x", "0", "-1"], 1)[0];
                break;
        }
    }
}
