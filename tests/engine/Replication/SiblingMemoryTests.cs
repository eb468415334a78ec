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
