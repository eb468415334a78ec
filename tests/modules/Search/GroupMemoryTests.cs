using Marekvs.Abstractions.Services;
using Marekvs.Modules.Search.Aggregation;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Planning;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Tests.Search;

/// <summary>GROUPBY holds a few times the working memory, however much its reducers collect.</summary>
[TestClass]
public sealed class GroupMemoryTests
{
    private const int WorkingBytes = 256 * 1024;
    private const int Groups = 200;

    private static readonly IndexDefinition Index =
        new DefinitionParser(static () => null).Create("i SCHEMA group NUMERIC n NUMERIC text TAG".Split(' '), id: 1, now: 0);

    private static readonly CatalogSnapshot Catalog = new(
        new Dictionary<byte[], byte[]> { [new CatalogEntry(CatalogEntry.Index, "i").ToKey()] = Index.Encoded }, static (_, _) => Index);

    /// <summary>Each group has five rows. The third is the best, and ties with the fifth.</summary>
    [TestMethod]
    [DataRow("text", "n")]
    [DataRow("n", "text")]
    public async Task FirstValue_ThatGrowsInEveryGroup_IsSpilled(string value, string key)
    {
        int[] ranks = [0, 1, 3, 2, 3];
        Row RowAt(int i)
        {
            (int rank, int number) = (ranks[i / Groups], i);
            return new Row
            {
                ["group"] = i % Groups,
                ["n"] = key == "n" ? rank : number,
                ["text"] = rank == 0 ? "" : $"{(key == "text" ? rank : number)}".PadRight(10_000),
            };
        }

        List<Row> groups = await RunAsync($"GROUPBY 1 @group REDUCE FIRST_VALUE 4 @{value} BY @{key} DESC AS first", Enumerable.Range(0, 5 * Groups).Select(RowAt));

        CollectionAssert.AreEqual(Enumerable.Range(2 * Groups, Groups).Select(i => RowAt(i)[value]).ToList(), groups.ConvertAll(static group => group["first"]));
    }

    [TestMethod]
    [DataRow("TOLIST 1 @text AS all GROUPBY 1 @all", 2000)]
    [DataRow("RANDOM_SAMPLE 2 @text 1000 AS all GROUPBY 1 @all", 1000)]
    [DataRow("TOLIST 1 @text AS all GROUPBY 0 REDUCE TOLIST 1 @all AS again GROUPBY 1 @again", 2000)]
    [DataRow("RANDOM_SAMPLE 2 @text 3 AS few REDUCE TOLIST 1 @text AS all GROUPBY 2 @few @all", 6000)]
    [DataRow("RANDOM_SAMPLE 2 @text 9 AS a REDUCE RANDOM_SAMPLE 2 @text 7 AS b GROUPBY 2 @a @b", 63)]
    public async Task LongList_ThatIsGroupedAgain_IsNotLoaded(string steps, int groups)
    {
        IEnumerable<Row> rows = Enumerable.Range(0, 2000).Select(static i => new Row { ["text"] = $"{i}".PadRight(1000) });

        List<Row> result = await RunAsync($"GROUPBY 0 REDUCE {steps} GROUPBY 0 REDUCE COUNT 0 AS count", rows);

        Assert.AreEqual(groups, result.Single()["count"].Number);
    }

    private static async Task<List<Row>> RunAsync(string steps, IEnumerable<Row> rows)
    {
        QueryPlan plan = AggregateRequest.Parse(Catalog, $"i * {steps}".Split(' '), new Random(1)).Plan;
        using var budget = new QueryBudget(TimeProvider.System, new Scratch(WorkingBytes), TimeSpan.Zero);
        List<Row> result = await Step.RunAll(plan.Steps, rows.ToAsyncEnumerable(), budget).ToListAsync();
        Assert.IsLessThan(5 * WorkingBytes, budget.PeakBytes);
        return result;
    }

    private sealed record Scratch(long WorkingBytes) : IScratchSpace
    {
        public Stream CreateFile() => new MemoryStream();
    }
}
