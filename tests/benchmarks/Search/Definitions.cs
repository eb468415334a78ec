using Marekvs.Testing;

namespace Marekvs.Benchmarks.Search;

/// <summary>Hashes made of WordNet's definitions, which repeat after about 118,000. At any size, ten of them share a group and a
/// reference in their text, so that the selective queries always have ten results.</summary>
internal sealed class Definitions
{
    public const int GroupSize = 10;

    private const int Batch = 200;

    private readonly string[] _texts;

    public Definitions(string directory) => _texts = Directory.Exists(directory)
        ? [.. from file in Directory.GetFiles(directory, "data.*").Order(StringComparer.Ordinal)
              from line in File.ReadLines(file)
              where char.IsAsciiDigit(line[0])
              select line[(line.IndexOf('|', StringComparison.Ordinal) + 2)..].TrimEnd()]
        : throw new OptionException($"{directory} does not exist: install Debian's wordnet-base, or pass --wordnet DIRECTORY");

    /// <summary>Queries by the number of a group.</summary>
    public static (string Name, bool NeedsText, Func<int, string> Text)[] Queries { get; } =
    [
        ("tag", false, static group => $"@group:{{g{group}}}"),
        ("numeric range", false, static group => $"@number:[{group * GroupSize} {((group + 1) * GroupSize) - 1}]"),
        ("tag and wide range", false, static group => $"@group:{{g{group}}} @number:[0 +inf]"),
        ("word", true, static group => $"ref{group}"),
    ];

    public static void CreateIndex(RespClient client, bool withText) => Assert.AreEqual("OK", client.Call(
    [
        "FT.CREATE", "definitions", "ON", "HASH", "PREFIX", "1", "d:", "SCHEMA", "group", "TAG", "number", "NUMERIC",
        .. withText ? (string[])["text", "TEXT"] : [],
    ]).Text);

    public static void CheckReply(RespReply reply)
    {
        if (reply.Items.Count != 1 + (2 * GroupSize))
        {
            throw new InvalidOperationException($"expected {GroupSize} documents, got {reply}");
        }
    }

    public void Write(RespClient client, int from, int to)
    {
        var commands = new CommandBuffer();
        foreach (int[] numbers in Enumerable.Range(from, to - from).Chunk(Batch))
        {
            commands.Clear();
            foreach (int number in numbers)
            {
                int group = number / GroupSize;
                commands.Add("HSET", $"d:{number}", "group", $"g{group}", "number", $"{number}", "text", $"{_texts[number % _texts.Length]} ref{group}");
            }

            client.Send(commands.Written);
            Array.ForEach(numbers, _ => Assert.AreEqual(3, client.Read().Integer));
        }
    }
}
