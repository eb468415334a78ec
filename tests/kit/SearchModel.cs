using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Testing;

/// <summary>Writes random documents, and compares the results of random queries with a scan of its own copy.</summary>
/// <param name="seed">For both.</param>
/// <param name="keys">How many different documents it writes.</param>
/// <param name="isJson">Otherwise they are hashes.</param>
public sealed class SearchModel(int seed, int keys, bool isJson = false)
{
    private static readonly string[] Words = [.. from start in "ba be ca co da".Split(' ') from end in "l m nd rt sk x".Split(' ') select start + end];
    private static readonly string[] Tags = ["red", "rose", "green", "blue", "light blue"];

    private readonly Random _random = new(seed);
    private readonly Dictionary<string, Document> _documents = [];

    /// <summary>Runs a command, and fails the test on an error.</summary>
    /// <param name="client">The connection.</param>
    /// <param name="command">Byte strings.</param>
    public static RespValue Call(RedisConnection client, params string[] command)
    {
        var reply = RespValue.Parse(Encoding.Latin1.GetBytes(client.RunArguments(command)));
        Assert.IsFalse(reply.IsError, $"{string.Join(' ', command)}: {reply}");
        return reply;
    }

    /// <summary>A vector as clients send it.</summary>
    /// <param name="components">Its numbers.</param>
    public static string Blob(params float[] components)
    {
        byte[] bytes = new byte[components.Length * sizeof(float)];
        foreach ((int i, float component) in components.Index())
        {
            BinaryPrimitives.WriteSingleLittleEndian(bytes.AsSpan(i * sizeof(float)), component);
        }

        return Encoding.Latin1.GetString(bytes);
    }

    /// <summary>Creates the index <c>model</c>.</summary>
    /// <param name="client">The connection.</param>
    public void CreateIndex(RedisConnection client)
    {
        const string Vector = "6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";
        string[] fields = ["title TEXT", "body TEXT WITHSUFFIXTRIE", "tags TAG SEPARATOR ,", "n NUMERIC INDEXMISSING", "place GEO", $"v VECTOR FLAT {Vector}"];
        string schema = string.Join(' ', fields.Select(field => isJson ? $"$.{field.Split(' ')[0]} AS {field}" : field));
        Call(client, $"FT.CREATE model ON {(isJson ? "JSON" : "HASH")} PREFIX 1 doc: SCHEMA {schema} {(isJson ? "$.v" : "v")} AS graph VECTOR HNSW {Vector}".Split(' '));
    }

    /// <summary>Creates, replaces, changes, renames and deletes documents.</summary>
    /// <param name="client">The connection.</param>
    /// <param name="count">How many times.</param>
    public void Write(RedisConnection client, int count)
    {
        for (int i = 0; i < count; i++)
        {
            (string key, string other, int choice) = ($"doc:{_random.Next(keys)}", $"doc:{_random.Next(keys)}", _random.Next(10));
            if (choice == 0)
            {
                Call(client, "DEL", key);
                _documents.Remove(key);
            }
            else if (choice == 1 && _documents.Remove(key, out Document? moved))
            {
                Call(client, "RENAME", key, other);
                _documents[other] = moved;
            }
            else if (choice == 2 && _documents.TryGetValue(key, out Document? changed))
            {
                Call(client, isJson ? ["JSON.DEL", key, "$.n"] : ["HDEL", key, "n"]);
                _documents[key] = changed with { N = null };
            }
            else
            {
                Put(client, key);
            }
        }
    }

    /// <summary>Fails the test if a query has another result than the scan.</summary>
    /// <param name="client">The connection.</param>
    /// <param name="count">How many queries.</param>
    public void Check(RedisConnection client, int count)
    {
        IReadOnlyList<RespValue> info = Call(client, "FT.INFO", "model").Items!;
        Assert.AreEqual(_documents.Count, info.SkipWhile(item => item.Text != "num_docs").ElementAt(1).Number);
        for (int i = 0; i < count; i++)
        {
            (string query, Func<Document, bool> matches) = DrawQuery(depth: _random.Next(4));
            var expected = _documents.Where(one => matches(one.Value)).ToDictionary();
            string[] search = ["FT.SEARCH", "model", query, "DIALECT", "2", "VERBATIM", "NOCONTENT"];
            IReadOnlyList<RespValue> all = Call(client, [.. search, "LIMIT", "0", $"{keys}"]).Items!;
            Assert.AreEqual($"{expected.Count}: {Sorted(expected.Keys)}", $"{all[0]}: {Sorted(all.Skip(1).Select(key => key.Text!))}", query);

            IReadOnlyList<RespValue> page = Call(client, [.. search, "SORTBY", "n", "DESC", "LIMIT", "2", "5"]).Items!;
            Assert.AreEqual(expected.Count, page[0].Number, query);
            CollectionAssert.AreEqual(
                expected.Values.Select(one => one.N).OrderDescending().Skip(2).Take(5).ToList(), page.Skip(1).Select(key => expected[key.Text!].N).ToList(), query);
            CheckGroups(client, query, expected);
            CheckNearest(client, query, expected);
        }
    }

    private static string Sorted(IEnumerable<string> names) => string.Join(' ', names.Order(StringComparer.Ordinal));

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static void CheckGroups(RedisConnection client, string query, Dictionary<string, Document> expected)
    {
        string[] steps = ["APPLY", "split(@tags)", "AS", "tag", .. "GROUPBY 1 @tag REDUCE COUNT 0 AS count REDUCE SUM 1 @n AS sum VERBATIM DIALECT 2".Split(' ')];
        IEnumerable<string> groups = from one in expected.Values from tag in one.Tags group one by tag into same select Text($"[tag, {same.Key}, count, {same.Count()}, sum, {same.Sum(one => one.N)}]");
        Assert.AreEqual(Sorted(groups), Sorted(Call(client, ["FT.AGGREGATE", "model", query, .. steps]).Items!.Skip(1).Select(row => row.ToString())), query);
    }

    /// <summary>With a beam of all documents the graph is exact too.</summary>
    private void CheckNearest(RedisConnection client, string query, Dictionary<string, Document> expected)
    {
        (int x, int y) = (_random.Next(100), _random.Next(100));
        int DistanceOf(Document one) => ((one.X - x) * (one.X - x)) + ((one.Y - y) * (one.Y - y));
        string knn = _random.Next(2) == 0 ? "@v $v" : $"@graph $v EF_RUNTIME {keys} HYBRID_POLICY BATCHES";
        RespValue found = Call(client, "FT.SEARCH", "model", $"({query})=>[KNN 4 {knn}]", "PARAMS", "2", "v", Blob(x, y), "DIALECT", "2", "VERBATIM", "NOCONTENT");
        CollectionAssert.AreEqual(expected.Values.Select(DistanceOf).Order().Take(4).ToList(), found.Items!.Skip(1).Select(key => DistanceOf(expected[key.Text!])).ToList(), query + knn);
    }

    private void Put(RedisConnection client, string key)
    {
        var one = new Document(
            _random.GetItems(Words, _random.Next(1, 4)), _random.GetItems(Words, _random.Next(12)), [.. _random.GetItems(Tags, _random.Next(1, 3)).Distinct()],
            _random.Next(-20, 60), _random.Next(100), _random.Next(100));
        (string title, string body, string tags, string place) = (string.Join(' ', one.Title), string.Join(", the ", one.Body), string.Join(',', one.Tags), Text($"{one.X / 100.0},{one.Y / 100.0}"));
        Call(client, isJson
            ? ["JSON.SET", key, "$", Text($$"""{"title":"{{title}}","body":"{{body}}","tags":"{{tags}}","n":{{one.N}},"place":"{{place}}","v":[{{one.X}},{{one.Y}}]}""")]
            : ["HSET", key, "title", title, "body", body, "tags", tags, "n", Text($"{one.N}"), "place", place, "v", Blob(one.X, one.Y)]);
        _documents[key] = one;
    }

    private (string Query, Func<Document, bool> Matches) DrawQuery(int depth)
    {
        if (depth == 0)
        {
            return DrawCondition();
        }

        ((string left, Func<Document, bool> first), (string right, Func<Document, bool> second)) = (DrawQuery(depth - 1), DrawQuery(_random.Next(depth)));
        return _random.Next(5) switch
        {
            0 or 1 => ($"({left} | {right})", one => first(one) || second(one)),
            2 => ($"({left} {right})", one => first(one) && second(one)),
            3 => ($"({left} -{right})", one => first(one) && !second(one)),
            _ => ($"(~{right} -{left})", one => !first(one)),
        };
    }

    private (string Query, Func<Document, bool> Matches) DrawCondition()
    {
        (string word, string other, string tag) = (Words[_random.Next(Words.Length)], Words[_random.Next(Words.Length)], Tags[_random.Next(Tags.Length)]);
        (int low, int width, int x, int y) = (_random.Next(-25, 60), _random.Next(50), _random.Next(100), _random.Next(100));
        static Func<Document, bool> Any(Func<string, bool> test) => one => one.Title.Concat(one.Body).Any(test);
        Func<Document, bool> Near(int slop) => one => new[] { one.Title, one.Body }.Any(text =>
            text.Index().Any(at => at.Item == word && text.Skip(at.Index + 1).Take(slop + 1).Contains(other)));

        // Near the equator a hundredth of a degree is 1,112.26 m. The half keeps the radius away from any point.
        double radius = Math.Sqrt((width * width / 4) + 0.5) * 1112.26;
        return _random.Next(13) switch
        {
            0 => (word, Any(word.Equals)),
            1 => ($"@title:{word}", one => one.Title.Contains(word)),
            2 => ($"{word[..2]}*", Any(one => one.StartsWith(word[..2], StringComparison.Ordinal))),
            3 => ($"@body:*{word[^2..]}", one => one.Body.Any(text => text.EndsWith(word[^2..], StringComparison.Ordinal))),
            4 => ($"\"{word} {other}\"", Near(slop: 0)),
            5 => ($"({word} {other})=>{{$slop: 2; $inorder: true}}", Near(slop: 2)),
            6 => ($"@tags:{{{tag} | none}}", one => one.Tags.Contains(tag)),
            7 => ($"@tags:{{{tag[..2]}*}}", one => one.Tags.Any(text => text.StartsWith(tag[..2], StringComparison.Ordinal))),
            8 => (Text($"@n:[({low} {low + width}]"), one => one.N > low && one.N <= low + width),
            9 => (Text($"@n>={low}"), one => one.N >= low),
            10 => ("ismissing(@n)", one => one.N is null),
            11 => (Text($"@place:[{x / 100.0} {y / 100.0} {radius} m]"), one => ((one.X - x) * (one.X - x)) + ((one.Y - y) * (one.Y - y)) <= width * width / 4),
            _ => ("(*)", _ => true),
        };
    }

    private sealed record Document(string[] Title, string[] Body, string[] Tags, int? N, int X, int Y);
}
