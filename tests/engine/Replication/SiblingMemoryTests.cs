using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A value that has lost to a concurrent one stays in its record, and counts against the memory budget.</summary>
[TestClass]
public sealed class SiblingMemoryTests
{
    private const int Budget = 1024 * 1024;
    private const int ValueBytes = 30_000;
    private const int Fields = 200;

    private static readonly string Large = new('x', ValueBytes);

    [TestMethod]
    [DataRow("SET k")]
    [DataRow("HSET k f")]
    public async Task HiddenValue_IsCounted_UntilItIsOverwritten(string write)
    {
        await using var sites = new Sites(2);
        sites.A.Run($"{write} {Large}");
        sites.B.Run($"{write} 1");

        sites.PullAll();
        Assert.IsGreaterThan(ValueBytes, sites.B.ResidentBytes);

        sites.B.Run($"{write} 2");
        Assert.IsLessThan(ValueBytes, sites.B.ResidentBytes);
    }

    [TestMethod]
    public async Task Collection_WithLargeHiddenValues_StaysPaged()
    {
        await using Sites sites = await OpenWithHiddenFieldsAsync();

        Assert.AreEqual("$1\r\n1\r\n", sites.A.Run("HGET k 7"));

        Assert.IsInRange(ValueBytes, 4 * ValueBytes, sites.A.ResidentBytes);
    }

    [TestMethod]
    [DataRow("HSET", " 2", 0)]
    [DataRow("HDEL", "", Fields)]
    public async Task Write_ToAllOfThem_StaysNearTheBudget(string command, string value, int reply)
    {
        await using Sites sites = await OpenWithHiddenFieldsAsync();
        long peak = 0;
        ((SortedStore)sites.A.Store).BeforeGet = () => peak = Math.Max(peak, sites.A.ResidentBytes);

        Assert.AreEqual($":{reply}\r\n", sites.A.Run($"{command} k {string.Join(' ', Enumerable.Range(0, Fields).Select(field => field + value))}"));

        Assert.IsLessThan(2 * Budget, peak);
    }

    /// <summary>Neither the collection's average size nor the first elements loaded indicate that large ones exist.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("HSET", " 2", 0, "EXPIRE k 1000")]
    [DataRow("HDEL", "", 520 + Fields, "PERSIST k")]
    public async Task Write_ToThemAmongSmallElements_StaysNearTheBudget(string command, string value, int reply, string lifetime)
    {
        await using Sites sites = await OpenWithHiddenFieldsAsync(smallFields: 40_000, Large + Large + Large);
        sites.A.Run(lifetime);
        long peak = 0;
        ((SortedStore)sites.A.Store).BeforeGet = () => peak = Math.Max(peak, sites.A.ResidentBytes);
        IEnumerable<int> fields = Enumerable.Range(Fields, 520).Concat(Enumerable.Range(0, Fields));
        var write = new SteppedCall(sites.A, $"{command} k {string.Join(' ', fields.Select(field => field + value))}");

        while (!write.TryRun())
        {
            await write.WhenReady();
            peak = Math.Max(peak, sites.A.ResidentBytes);
        }

        Assert.AreEqual($":{reply}\r\n", write.Reply);
        Assert.IsLessThan(2 * Budget, peak);
        Assert.IsTrue(fields.All(field => sites.A.Run($"HGET k {field}") == (reply == 0 ? "$1\r\n2\r\n" : "$-1\r\n")));
    }

    private static async Task<Sites> OpenWithHiddenFieldsAsync(int smallFields = 0, string? hidden = null)
    {
        var sites = new Sites(2, new RunnerSettings(MemoryMax: Budget));
        foreach (int[] fields in Enumerable.Range(Fields, smallFields).Chunk(500))
        {
            sites.A.Run($"HSET k {string.Join(" 1 ", fields)} 1");
        }

        sites.B.Advance(1000);
        for (int field = 0; field < Fields; field++)
        {
            sites.A.Run($"HSET k {field} {hidden ?? Large}");
            sites.B.Advance(1);
            sites.B.Run($"HSET k {field} 1");
        }

        Sites.Pull(sites.A, sites.B);
        await sites.A.ReopenAsync();
        return sites;
    }
}
