using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Zsets;

/// <summary>Searches among places so dense that some lie right at the edge of every shape.</summary>
[TestClass]
public sealed class CrowdedGeoTests : CommandTests
{
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [TestCategory(RedisServer.Category)]
    [DataRow(0.0, 0.0, 0.0001)]
    [DataRow(13.4, 52.5, 0.1)]
    [DataRow(180.0, -30.0, 1.0)]
    [DataRow(-70.0, 78.0, 4.0)]
    [DataRow(100.0, -40.0, 20.0)]
    public void Geosearch_AnyShape_FindsWhatRedisFinds(double longitude, double latitude, double degrees)
    {
        using var redis = new RedisServer();
        var random = new Random(1);
        double near(double middle) => middle + (degrees * (random.NextDouble() - 0.5));
        string place() => FormattableString.Invariant($"{Math.IEEERemainder(near(longitude), 360)} {near(latitude)}");
        string metres() => FormattableString.Invariant($"{degrees * 30_000 * random.NextDouble()}");
        string add = $"GEOADD k {string.Join(' ', Enumerable.Range(0, 1_000).Select(i => $"{place()} {i}"))}";
        Expect(redis.Run(add), add);
        for (int i = 0; i < 200; i++)
        {
            string shape = i % 2 == 0 ? $"BYRADIUS {metres()}" : $"BYBOX {metres()} {metres()}";
            string search = $"GEOSEARCH k FROMLONLAT {place()} {shape} m";
            Expect(redis.Run(search), search);
        }
    }
}
