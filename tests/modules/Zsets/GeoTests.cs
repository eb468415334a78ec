using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Zsets;

/// <summary>The commands about places. What they answer over many random calls is compared with Redis by
/// <see cref="DifferentialTests"/>.</summary>
[TestClass]
[Covers(
    "GEOADD", "GEODIST", "GEOHASH", "GEOPOS", "GEORADIUS", "GEORADIUS_RO", "GEORADIUSBYMEMBER", "GEORADIUSBYMEMBER_RO",
    "GEOSEARCH", "GEOSEARCHSTORE")]
public sealed class GeoTests : ZsetCommandTests
{
    private const string Sicily = "GEOADD sicily 13.361389 38.115556 Palermo 15.087269 37.502669 Catania";

    [TestMethod]
    public void Places_AreMembersWithScores()
    {
        Expect(Resp.Integer(2), Sicily);
        Expect(Resp.Bulk("3479099956230698"), "ZSCORE sicily Palermo");
        Expect(Resp.Bulk("166274.1516"), "GEODIST sicily Palermo Catania");
        Expect(Resp.Bulk("166.2742"), "GEODIST sicily Palermo Catania km");
        Expect(Resp.Nil, "GEODIST sicily Palermo Rome");
        Expect(Resp.Array(Resp.Bulk("sqc8b49rny0"), Resp.Nil), "GEOHASH sicily Palermo Rome");
        Expect(
            Resp.Array(Resp.Bulks("13.36138933897018433", "38.11555639549629859"), Resp.NilArray),
            "GEOPOS sicily Palermo Rome");
        ExpectEvents("z zadd sicily");
    }

    [TestMethod]
    public void SearchStore_OfScoresThatAreNoCells_KeepsThem()
    {
        Given("ZADD odd 2.5 m", "GEOSEARCHSTORE kept odd FROMMEMBER m BYRADIUS 1 km");
        Expect(Resp.Bulk("2.5"), "ZSCORE kept m");
    }

    /// <summary>The scores are those of Redis 8.8.</summary>
    [TestMethod]
    public void StoreDist_EqualsRedisToTheLastDigit()
    {
        Given(Sicily, "GEOADD sicily 15.087269 37.6 north", "GEOSEARCHSTORE d sicily FROMLONLAT 15 37 BYRADIUS 200 km STOREDIST");
        Expect(Resp.Bulks("56.4412578701582", "67.18085892886852", "190.44242984775784"), "ZMSCORE d Catania north Palermo");
        Given("GEORADIUSBYMEMBER sicily Catania 200 km STOREDIST d");
        Expect(Resp.Bulks("0", "10.82574006600625", "166.27415156960032"), "ZMSCORE d Catania north Palermo");
    }

    [TestMethod]
    public void Geoadd_Options_AreThoseOfZadd()
    {
        Given(Sicily);
        Expect(Resp.Integer(0), "GEOADD sicily NX 1 1 Palermo");
        Expect(Resp.Integer(1), "GEOADD sicily XX CH 1 1 Palermo 2 2 Rome");
        Expect(Resp.Integer(2), "ZCARD sicily");
        Expect(Resp.SyntaxError, "GEOADD sicily NX XX 1 1 Palermo");
        Expect(Resp.SyntaxError, "GEOADD sicily 1 1 Palermo 2");
        Expect("-ERR invalid longitude,latitude pair 200.000000,100.000000\r\n", "GEOADD sicily 200 100 Palermo");
    }

    [TestMethod]
    public void Geosearch_FindsWithinAShape()
    {
        Given(Sicily, "GEOADD sicily 12.758489 38.788135 edge1 17.241510 38.788135 edge2");
        Expect(
            Resp.Array(
                Resp.Array(Resp.Bulk("Catania"), Resp.Bulk("56.4413")),
                Resp.Array(Resp.Bulk("Palermo"), Resp.Bulk("190.4424"))),
            "GEOSEARCH sicily FROMLONLAT 15 37 BYRADIUS 200 km ASC WITHDIST");
        Expect(
            Resp.Bulks("edge1", "edge2", "Palermo", "Catania"),
            "GEOSEARCH sicily FROMLONLAT 15 37 BYBOX 400 400 km DESC COUNT 9");
        Expect(Resp.Bulks("Palermo"), "GEOSEARCH sicily BYPOLYGON 3 13 38 14 38 13.5 39");
        Expect(Resp.Integer(2), "GEOSEARCHSTORE near sicily FROMLONLAT 15 37 BYRADIUS 200 km STOREDIST");
        Expect(Resp.Integer(2), "ZCARD near");
        ExpectEvents("z geosearchstore near");
    }

    [TestMethod]
    public void Geosearch_Polygon_MeasuresFromWhereValkeyDoes()
    {
        Given("GEOADD p 15 12.1 m");
        Expect(
            Resp.Array(Resp.Bulks("m", "92461.0639")), "GEOSEARCH p BYPOLYGON 3 15.146 11.917 12.299 13.482 15.513 12.4 WITHDIST");
    }

    [TestMethod]
    [DataRow("-170 -60 170 -60 170 60 -170 60", "0 0")]
    [DataRow("-80 80 80 80 80 85 -80 85", "0 82")]
    [DataRow("-179 84 179 84 179 85 -179 85", "0 84.5")]
    public void Geosearch_PolygonWhoseCenterLiesOutside_FindsWhatIsInside(string corners, string place)
    {
        Given($"GEOADD p {place} m");
        Expect(Resp.Bulks("m"), $"GEOSEARCH p BYPOLYGON 4 {corners}");
    }

    /// <summary>Around it lies the polygon, but it has a bay.</summary>
    [TestMethod]
    public void Geosearch_Polygon_LeavesOutWhatLiesInABay()
    {
        Given("GEOADD p 5 5 bay 1 1 land 9 1 cape 5 9 sea");
        Expect(Resp.Bulks("cape", "land"), "GEOSEARCH p BYPOLYGON 5 0 0 10 0 10 10 5 2 0 10 ASC");
        Expect("-ERR GEOSEARCH BYPOLYGON must have at least 3 vertices\r\n", "GEOSEARCH p BYPOLYGON 2 0 0 1 1");
        Expect("-ERR invalid number of vertices\r\n", "GEOSEARCH p BYPOLYGON x 0 0 1 1");
        Expect("-ERR GEOSEARCH BYPOLYGON must have at least 3 vertices\r\n", "GEOSEARCH p BYPOLYGON 4 0 0 1 1 2 2");
        Expect(Resp.SyntaxError, "GEOSEARCH p BYPOLYGON 3 0 0 1 1 2 2 FROMMEMBER bay");
    }

    [TestMethod]
    [DataRow(
        "GEOSEARCH sicily FROMMEMBER Palermo ASC WITHDIST WITHHASH",
        "ERR exactly one of BYRADIUS and BYBOX can be specified for GEOSEARCH")]
    [DataRow(
        "GEOSEARCH sicily BYRADIUS 1 m ASC WITHDIST",
        "ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for GEOSEARCH")]
    [DataRow("GEOSEARCH sicily FROMMEMBER Rome BYRADIUS 1 m", "ERR could not decode requested zset member")]
    [DataRow("GEOSEARCH sicily FROMMEMBER Palermo BYRADIUS 1 m ANY", "ERR the ANY argument requires COUNT argument")]
    [DataRow("GEOSEARCH sicily FROMMEMBER Palermo BYRADIUS 1 m COUNT 0", "ERR COUNT must be > 0")]
    [DataRow("GEORADIUS sicily 1 1 x m", "ERR need numeric radius")]
    [DataRow("GEORADIUS sicily 1 1 -1 m", "ERR radius cannot be negative")]
    [DataRow("GEORADIUS sicily 1 1 1 parsec", "ERR unsupported unit provided. please use M, KM, FT, MI")]
    [DataRow("GEORADIUS_RO sicily 1 1 1 m STORE d", "ERR syntax error")]
    [DataRow(
        "GEORADIUS sicily 1 1 1 m WITHDIST STORE d",
        "ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options")]
    public void Mistakes_AreTold(string line, string error)
    {
        Given(Sicily);
        Expect(Resp.Error(error), line);
    }

    [TestMethod]
    public void Georadius_Store_TakesThePlaceOfAnything()
    {
        Given(Sicily, "SET d x");
        Expect(Resp.Integer(1), "GEORADIUSBYMEMBER sicily Palermo 100 km STORE d");
        Expect(Resp.Integer(0), "GEORADIUSBYMEMBER none Palermo 100 km STORE d");
        Expect(Resp.Integer(0), "EXISTS d");
        ExpectEvents("z georadiusstore d", "g del d");
    }
}
