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

    private static async Task<Sites> OpenWithHiddenFieldsAsync()
    {
        var sites = new Sites(2, new RunnerSettings(MemoryMax: Budget));
        for (int field = 0; field < Fields; field++)
        {
            sites.A.Run($"HSET k {field} {Large}");
            sites.B.Advance(1);
            sites.B.Run($"HSET k {field} 1");
        }

        Sites.Pull(sites.A, sites.B);
        await sites.A.ReopenAsync();
        return sites;
    }
}
