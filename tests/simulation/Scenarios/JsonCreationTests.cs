namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Concurrent <c>JSON.SET ... NX</c>.</summary>
[TestClass]
public sealed class JsonCreationTests
{
    private const string Cart = """{"items":[],"total":0}""";

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void EqualCreations_AreOneValue_WithTheChangesOfBoth(Delivery delivery) => new Scenario("carts")
    {
        Before = ["JSON.SET user $ {}"],
        A =
        [
            .. Fill("cart", "$", 1), .. Fill("user", "$.cart", 1), .. Fill("other", "$", 1),
            "JSON.SET user $.n 0 NX", "JSON.NUMINCRBY user $.n 1", "JSON.SET cart $.a 1",
        ],
        B =
        [
            .. Fill("cart", "$", 2), .. Fill("user", "$.cart", 2), "JSON.SET other $ [] NX",
            "JSON.SET user $.n 0 NX", "2*JSON.NUMINCRBY user $.n 2",
        ],
        Then = ["JSON.ARRAPPEND cart $.items 3", "JSON.NUMINCRBY cart $.total 3"],
        After =
        [
            ("JSON.GET cart", """{"items":[1,2,3],"total":6,"a":1}"""), ("JSON.GET other", "[]"),
            ("JSON.GET user", """{"cart":{"items":[1,2],"total":3},"n":5}"""),
        ],
    }.Play(delivery);

    /// <summary>A change that is concurrent with both counts as coming after the new creation, or before the
    /// delete.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void EqualCreation_AfterADelete_BringsNothingBack(Delivery delivery) => new Scenario("new carts")
    {
        Before =
        [
            "JSON.SET user $ {}", .. Fill("cart", "$", 1), .. Fill("user", "$.cart", 1), .. Fill("later", "$", 1),
            "40*JSON.ARRAPPEND cart $.items 1",
        ],
        A = [.. Fill("cart", "$", 2)[1..], .. Fill("user", "$.cart", 2)[1..], .. Fill("later", "$", 2)[1..]],
        B = ["DEL cart later", "JSON.DEL user $.cart", .. Fill("cart", "$", 4), .. Fill("user", "$.cart", 4)],
        C = [.. Fill("unseen", "$", 1), "DEL unseen"],
        Then = [.. Fill("later", "$", 8), "JSON.NUMINCRBY cart $.total 8", .. Fill("unseen", "$", 8)],
        After =
        [
            ("JSON.GET cart", """{"items":[2,4],"total":12}"""),
            ("JSON.GET user", """{"cart":{"items":[2,4],"total":4}}"""),
            ("JSON.GET later", """{"items":[8],"total":8}"""), ("JSON.GET unseen", """{"items":[8],"total":8}"""),
        ],
    }.Play(delivery);

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Delete_SparesAnEqualCreationThatItHasNotSeen(Delivery delivery) => new Scenario("checkout")
    {
        A = Fill("cart", "$", 1),
        B = [.. Fill("cart", "$", 2), "DEL cart"],
        After = [("JSON.GET cart", """{"items":[1],"total":1}""")],
    }.Play(delivery);

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void EqualCreation_AfterExpiry_BringsNothingBack(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, [.. Fill("cart", "$", 1), "EXPIRE cart 5"]);
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.C, Fill("cart", "$", 2)[1..]);
        cluster.Wait(6000);
        cluster.Run(cluster.A, Fill("cart", "$", 4));
        cluster.Run(cluster.B, Fill("cart", "$", 8));
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("JSON.GET cart", """{"items":[4,8],"total":12}""");
    }

    private static string[] Fill(string key, string path, int price) =>
    [
        $"JSON.SET {key} {path} {Cart} NX",
        $"JSON.ARRAPPEND {key} {path}.items {price}",
        $"JSON.NUMINCRBY {key} {path}.total {price}",
    ];
}
