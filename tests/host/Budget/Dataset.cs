using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using Marekvs.Abstractions.Rdb;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Budget;

/// <summary>The data of <see cref="CommandMemoryTests"/>, and the notation by which <c>cases.txt</c> refers to it.</summary>
/// <param name="name">What cases call it.</param>
/// <param name="count">The elements of each collection, and the number of strings.</param>
/// <param name="width">The bytes of each.</param>
internal sealed partial class Dataset(string name, int count, int width)
{
    /// <summary>The number of arguments that a word with <c>%</c> stands for.</summary>
    private const int Repeats = 300;

    /// <summary>What the dataset "names" appends to its keys.</summary>
    private static readonly string KeyPadding = new('~', 21_000);

    private readonly string _padding = new(new Random(1).GetItems("abcdefghijklmnopqrstuvwxyz".AsSpan(), width - 7));

    public static IReadOnlyList<Dataset> All { get; } =
    [
        new("small", 8000, 800), new("large", Repeats, 21_000), new("pending", 140_000, 7), new("many", Repeats, 21_000),
        new("small-json", 8000, 800), new("large-json", Repeats, 21_000),
        new("suggestions", 8000, 800), new("indexed", 3000, 2100),
        new("vectors", 8000, 800), new("sketches", Repeats, 21_000), new("listed", 25_000, 7),
        new("series", 400_000, 21_000), new("groups", Repeats, 21_000), new("names", Repeats, 7),
    ];

    public string Name => name;

    /// <summary>Writes an element as <c>#number</c>.</summary>
    public static string Abbreviate(string text) =>
        text is [_, _, _, _, _, _, '_', ..] && int.TryParse(text.AsSpan(0, 6), out int number) ? $"#{number}" : text.TrimEnd('~');

    /// <summary>Replaces <c>{N}</c>, <c>{N-1}</c>, <c>{N/2+1}</c> and the like with numbers.</summary>
    public string Evaluate(string text) => Formula().Replace(text, formula =>
        $"{(formula.Groups[1].Success ? count / 2 : count) + (formula.Groups[2].Success ? Parse(formula.Groups[2].Value) : 0)}");

    public string[] Arguments(string line) =>
        [.. CommandLine.Split(Evaluate(line)).SelectMany(word => word.Contains('%') ? Expand(word, Enumerable.Range(0, Repeats)) : [Pad(word)])];

    /// <summary>The commands that create the data.</summary>
    public IEnumerable<string[]> Commands() => name switch
    {
        "pending" => PendingCommands(),
        "many" => ManyCommands(),
        "groups" => GroupCommands(),
        "small-json" or "large-json" => JsonCommands(),
        "suggestions" => Enumerable.Range(0, count).Select(
            number => Arguments($"FT.SUGADD words w{number:D6}{new string('x', 200)} {number} PAYLOAD #{number}")),
        "indexed" => Enumerable.Range(0, count).Select(number => Arguments($"HSET doc:{number} text #{number} tag t{number % 2} n {number} v aaaa"))
            .Prepend(Arguments("FT.CREATE docs SCHEMA text TEXT tag TAG n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2")).Append(Arguments("FT.INFO docs")),
        "vectors" => Enumerable.Range(0, count).Select(number => Arguments($"VADD vectors VALUES 2 {number} 4000 e{number:D6} NOQUANT M 4 EF 8 SETATTR #{number}")),
        "sketches" => SketchCommands(),
        "listed" => [["RESTORE", "top", "0", Encoding.Latin1.GetString(DumpFullSketch())]],
        "series" => SeriesCommands(),
        _ => AllCommands(),
    };

    /// <summary>Only a stream, whose pending IDs alone exceed the bound, as do those of them that are released.</summary>
    private IEnumerable<string[]> PendingCommands() => Enumerable.Range(0, count).Select(static number => (string[])["XADD", "stream", $"{number}-1", "f", "v"])
        .Append(Arguments("XGROUP CREATE stream group 0")).Append(Arguments("XREADGROUP GROUP group alice STREAMS stream >"))
        .Concat(Enumerable.Range(0, count / 2).Reverse().Chunk(1000).Select(
            static numbers => (string[])["XNACK", "stream", "group", "FAIL", "IDS", $"{numbers.Length}", .. numbers.Select(static number => $"{number}-1")]));

    /// <summary>Keys that exceed the bound only together, a stream with many consumers and producers, and a hash of counters.</summary>
    private IEnumerable<string[]> ManyCommands() =>
        from number in Enumerable.Range(0, count)
        from line in (string[])
        [
            "SADD {k}set% #% #{N}", "ZADD {k}zset% 1 #% 2 #{N}", "ZINCRBY {c}% 1 #%", "HINCRBY counters #% 1", "XADD stream IDMP #% id * f v",
            "XGROUP CREATE stream group% 0", "XREADGROUP GROUP group0 #% STREAMS stream >",
        ]
        select Arguments(line.Replace("%", $"{number}", StringComparison.Ordinal));

    /// <summary>A short stream whose groups exceed the bound together, and have all its entries pending.</summary>
    private IEnumerable<string[]> GroupCommands() => Enumerable.Range(1, 3).Select(static number => $"XADD stream {number}-1 f v")
        .Concat(Enumerable.Range(0, count).SelectMany(
            static number => (string[])[$"XGROUP CREATE stream #{number} 0", $"XREADGROUP GROUP #{number} alice STREAMS stream >"]))
        .Select(Arguments);

    /// <summary>Filters and sketches whose pages are nearly all in use.</summary>
    private IEnumerable<string[]> SketchCommands() => Enumerable.Range(0, count).SelectMany(number => (string[])
    [
        $"BF.LOADCHUNK bloom {((number + 1) * width) + 1} #{number}", $"CF.LOADCHUNK cuckoo {((number + 1) * width / 2) + 1} {_padding[..(width / 2)]}",
        $"CMS.INCRBY counts {number} 1", $"TOPK.INCRBY top #{number} {number + 1}", $"TDIGEST.ADD digest {number}",
    ]).Prepend("BF.RESERVE bloom 0.01 4600000").Prepend("CF.RESERVE cuckoo 4000000").Prepend("CMS.INITBYDIM counts 6000 200")
        .Prepend($"TOPK.RESERVE top {count} 10000 2 0.9").Prepend("TDIGEST.CREATE digest").Select(Arguments);

    /// <summary>A top-k sketch whose list alone exceeds the bound. Adding its items would take quadratic time.</summary>
    private byte[] DumpFullSketch()
    {
        const byte Integer = 2, Double = 4, Text = 5;
        var value = new RdbWriter();
        value.BeginValue(valueType: 7);
        value.WriteLength(new RdbModuleType("TopK-TYPE", version: 0).Id);
        value.WriteBytes([Integer]);
        value.WriteLength((ulong)count);
        value.WriteBytes([Integer, 1, Integer, 1, Double]);
        value.WriteInt64(Unsafe.BitCast<double, long>(0.9));
        (byte[] buckets, byte[] heap) = (new byte[8], [.. Enumerable.Repeat((byte)1, count * 24)]);
        foreach (byte[] text in Enumerable.Range(0, count).Select(static item => Encoding.ASCII.GetBytes($"{item}\0")).Prepend(heap).Prepend(buckets))
        {
            value.WriteBytes([Text]);
            value.WriteString(text);
        }

        value.WriteBytes([0]);
        return RdbPayload.Seal(value);
    }

    /// <summary>A document with a long array and a large object, and one with long member names.</summary>
    private IEnumerable<string[]> JsonCommands() => Enumerable.Range(0, count).SelectMany(number => (string[][])
    [
        ["JSON.ARRAPPEND", "doc", "list", $"\"{Pad($"#{number}")}\""], ["JSON.SET", "doc", $"map.m{number}", $"\"{Pad($"#{number}")}\""],
        ["JSON.SET", "names", $"['{Pad($"#{number}")}']", $"{number}"],
    ]).Prepend(["JSON.SET", "names", "$", "{}"]).Prepend(["JSON.SET", "doc", "$", """{"list":[],"map":{},"n":1,"b":true,"s":"a"}"""]);

    /// <summary>A time series whose values do not compress, and many small ones whose labels exceed the bound only together.</summary>
    private IEnumerable<string[]> SeriesCommands() => Enumerable.Range(0, count).Chunk(1000)
        .Select(static times => (string[])["TS.MADD", .. times.SelectMany(static time => (string[])["series", $"{time}", $"{Math.Sin(time)}"])])
        .Prepend(Arguments("TS.CREATE series LABELS size large"))
        .Concat(Enumerable.Range(0, Repeats).Select(number => Arguments($"TS.ADD small{number} 1 1 LABELS size small number {number} text #{number}")));

    private IEnumerable<string[]> AllCommands()
    {
        (string Command, string Each)[] collections =
        [
            ("RPUSH list", "#%"), ("RPUSH same", "#0"), ("SADD set", "#%"), ("ZADD zset", "%,#%"), ("HSET hash", "%,#%"),
            ("ARINSERT array", "#%"), ("MSET", "{k}%,#%"), ("RPUSH ids", "%"),
        ];
        foreach (int[] numbers in Enumerable.Range(0, count).Chunk(1 + (100_000 / width)))
        {
            foreach ((string command, string each) in collections)
            {
                yield return [.. Arguments(command), .. Expand(each, numbers)];
            }

            foreach (int number in numbers)
            {
                string element = Pad($"#{number}");
                yield return ["XADD", Pad("stream"), $"{number}-1", "f", element];
                yield return ["ZINCRBY", Pad("counters"), "1", element];
            }
        }

        yield return Arguments("XGROUP CREATE stream group 0");
        yield return Arguments("XREADGROUP GROUP group alice COUNT {N-1} STREAMS stream >");
        for (int i = 0; i < Repeats; i++)
        {
            yield return Arguments($"PFADD {{k}}sketch{i} a");
            yield return Arguments($"PFDEBUG TODENSE {{k}}sketch{i}");
            yield return ["RPUSH", $"{{k}}list{i}", .. Enumerable.Repeat(new string('x', 2000), 10)];
        }

        yield return Arguments("SADD few #1 #2");
        yield return Arguments("SELECT 1");
        yield return Arguments("SET other 1");
    }

    private IEnumerable<string> Expand(string words, IEnumerable<int> numbers) =>
        numbers.SelectMany(number => words.Replace("%", $"{number}", StringComparison.Ordinal).Split(',')).Select(Pad);

    private string Pad(string word) => word is ['#', >= '0' and <= '9', ..] ? $"{Parse(word[1..]):D6}_{_padding}"
        : name == "names" && KeyWord().IsMatch(word) ? word + KeyPadding
        : word;

    private static int Parse(string number) => int.Parse(number, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"\{N(/2)?([+-]\d+)?\}")]
    private static partial Regex Formula();

    [GeneratedRegex(@"^(list|same|set|zset|hash|array|stream|counters|new|copy|\{k\}\d+)$")]
    private static partial Regex KeyWord();
}
