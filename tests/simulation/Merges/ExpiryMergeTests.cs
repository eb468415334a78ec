using Marekvs.Simulation.Tests.Scenarios;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Merges;

/// <summary>A value and its TTL belong together, however late and by whichever path concurrent writes arrive.</summary>
[TestClass]
public sealed class ExpiryMergeTests
{
    private const string Text = "SET k ann EXAT @100";
    private const string Counter = "INCRBY k 5; EXPIREAT k @100";
    private const string Hash = "HSET k user ann cart tea; EXPIREAT k @100";
    private const string Set = "SADD k ann bob; EXPIREAT k @100";
    private const string List = "RPUSH k a b; EXPIREAT k @100";
    private const string Field = "HSET k other 1; HSETEX k EXAT @100 FIELDS 1 f ann";
    private const string FieldCounter = "HSET k other 1; HINCRBY k f 5; HEXPIREAT k @100 FIELDS 1 f";

    /// <summary>Ends after the longest outage.</summary>
    private const string Renew = "EXPIREAT k @900000";
    private const string RenewField = "HEXPIREAT k @900000 FIELDS 1 f";

    /// <summary>Counts an attempt, and starts the window at the first.</summary>
    private const string Limiter =
        "EVAL \"if redis.call('INCR', KEYS[1]) == 1 then redis.call('EXPIREAT', KEYS[1], ARGV[1]) end\" 1 k";

    private static readonly ExpiryStory[] Renewals =
    [
        new("GETEX renews a string", Text, "X GETEX k EXAT @900000", "", "string ann @900000"),
        new("PERSIST keeps a string", Text, "X PERSIST k", "", "string ann"),
        new("a chain of renewals", Text, "X EXPIREAT k @300", $"X {Renew}", "string ann @900000"),
        new("a renewal that ends too", Text, "X EXPIREAT k @300", "", "none"),
        new("a renewed counter", Counter, $"X {Renew}", "X INCR k", "string 6 @900000"),
        new("a renewed hash", Hash, $"X HSET k seen 1; X {Renew}", $"X HSET k seen 2; X {Renew}",
            "hash cart=tea seen=2 user=ann @900000"),
        new("a renewed list", List, $"X {Renew}; Y RPUSH k c", "", "list a b c @900000"),
        new("a renewed field", Field, $"X {RenewField}", "", "hash f=ann@900000 other=1"),
        new("a renewed only field", "HSETEX k EXAT @100 FIELDS 1 f ann", $"X {RenewField}", "", "hash f=ann@900000"),
        new("HPERSIST keeps a field", Field, "X HPERSIST k FIELDS 1 f", "", "hash f=ann other=1"),
        new("a renewed field counter", FieldCounter, $"X {RenewField}; Y HINCRBY k f 1", "", "hash f=6@900000 other=1"),
        new("the longer renewal wins", Hash, $"X {Renew}; Y EXPIREAT k @300", "", "hash cart=tea user=ann @900000"),
        new("a logout beats an earlier renewal", Text, $"X {Renew}; Y DEL k", $"X {Renew}", "none"),
        new("a logout beats a later renewal", Hash, $"Y DEL k; X {Renew}", "", "none"),
        new("a logout after the expiry beats a renewal", Hash, $"X {Renew}", "Y DEL k", "none"),
        new("HDEL beats a renewal", Field, $"X {RenewField}; Y HDEL k f", "", "hash other=1"),
        new("a removal stays", Set, $"X {Renew}; Y SREM k bob", "", "set ann @900000"),
    ];

    private static readonly ExpiryStory[] WritesAfterExpiry =
    [
        new("a renewed hash keeps its fields", Hash, $"X {Renew}", "Y HSET k seen 1; Y EXPIREAT k @800000",
            "hash cart=tea seen=1 user=ann @900000"),
        new("the new content gets the renewed TTL", Hash, $"X {Renew}", "Y HSET k seen 1",
            "hash cart=tea seen=1 user=ann @900000"),
        new("a second life that ends is part of the renewed one", Hash, $"X {Renew}",
            "Y HSET k seen 1; Y EXPIREAT k @300",
            "hash cart=tea seen=1 user=ann @900000|hash cart=tea user=ann @900000"),
        new("a persisted set keeps its members", Set, "X PERSIST k", "Y SADD k eve", "set ann bob eve"),
        new("a renewed counter keeps its total", Counter, $"X {Renew}", "Y INCR k", "string 6 @900000"),
        new("so does one that the late writer had counted", Counter, $"Y {Renew}", "X INCR k", "string 6 @900000"),
        new("a renewed field counter keeps its total", FieldCounter, $"Y {RenewField}", "X HINCRBY k f 1",
            "hash f=6@900000 other=1"),
        new("without a renewal, a hash starts anew", Hash, "X HSET k card 1", "Y HSET k seen 1", "hash seen=1"),
        new("a list starts anew", List, "X RPUSH k c", $"Y RPUSH k d; Y {Renew}", "list d @900000"),
        new("a counter starts anew", Counter, "Y INCR k", "X INCR k", "string 1"),
        new("both sides start a counter anew", Counter, "Y INCR k", $"X {Limiter} @900000; Y {Limiter} @900000",
            "string 2 @900000"),
        new("a field counter starts anew", FieldCounter, "Y HINCRBY k f 1", "X HINCRBY k f 1", "hash f=1 other=1"),
        new("a renewal that ends before the write", Hash, "X EXPIREAT k @150", $"Y HSET k seen 1; Y {Renew}",
            "hash seen=1 @900000"),
        new("a new life may have another type", Hash, "X HSET k card 1", "Y SADD k eve", "set eve"),
        new("emptying the new life shows nothing old", Set, "", $"Y SADD k eve; Y {Renew}; Y SREM k eve", "none"),
        new("the end of the new life shows nothing old", Set, "", "Y SADD k eve; Y EXPIREAT k @300", "none"),
        new("PERSIST of the new life shows nothing old", Set, "", $"Y SADD k eve; Y {Renew}; Y PERSIST k", "set eve"),
        new("a life of the other side revives no older one", "",
            "Y SADD k old; Y EXPIREAT k @50; X SADD k other; X EXPIREAT k @60",
            $"X SADD k x; X {Renew}; Y SADD k y; Y {Renew}", "set x y @900000"),
        new("a late write that missed a shorter TTL brings its own", $"SADD k ann; {Renew}", "Y EXPIREAT k @100",
            "X SADD k bob; Y SADD k eve", "set ann bob eve @900000"),
        new("an unseen TTL ends the older content", "SADD k ann", "X EXPIREAT k @100", "Y SADD k eve", "set eve"),
    ];

    private static readonly ExpiryStory[] ExpiredKeys =
    [
        new("a field written before a write and a delete", Hash, "X HSET k card 1", "Y HSET k seen 1; Y DEL k", "none"),
        new("a field written before a delete", Hash, "X HSET k card 1; Y DEL k", "", "none"),
        new("a member added before a SET", Set, "X SADD k eve", "Y SET k new", "string new"),
        new("an increment before a delete", Counter, "X INCR k", "Y INCR k; Y DEL k", "none"),
        new("KEEPTTL before a delete", Text, "X SET k bob KEEPTTL", "Y DEL k", "none"),
        new("an increment of a field before HDEL", FieldCounter, "X HINCRBY k f 1", "Y HSET k f 1; Y HDEL k f",
            "hash other=1"),
        new("a key that only one side knew", "", "X SADD k ann; X EXPIREAT k @100", "", "none"),
        new("a lock is taken again", "SET k a NX EXAT @100", "", "Y SET k b NX EXAT @900000", "string b @900000"),
        new("a lock is taken after an unseen one has ended", "", "X SET k a NX EXAT @100",
            "Y SET k b NX EXAT @900000", "string b @900000"),
        new("a lock is taken after an unseen value has ended", "", "X SET k a EXAT @100",
            "Y SET k b NX EXAT @900000", "string b @900000"),
        new("the loser of two locks may outlast the winner", "", "X SET k a NX EXAT @100; Y SET k b NX EXAT @900000",
            "", "none|string b @900000"),
        new("the loser of two SETs may outlast the winner", "", "X SET k a EXAT @900000; Y SET k b EXAT @100", "",
            "none|string a @900000"),
    ];

    /// <summary>No TTL ends before the writes meet, so these also run on connected nodes.</summary>
    private static readonly ExpiryStory[] Races =
    [
        new("a limiter is reset and used", $"{Limiter} @900000", $"X DEL k; Y {Limiter} @800000", "",
            "string 1 @900000"),
        new("a limiter is used and reset", $"{Limiter} @900000", $"Y {Limiter} @800000; X DEL k", "",
            "string 1 @900000"),
        new("a field counter is reset and used", $"HSET k other 1; HINCRBY k f 5; {RenewField}",
            "X HDEL k f; Y HINCRBY k f 1", "", "hash f=1@900000 other=1"),
        new("a field counter is used while its hash is deleted", $"HINCRBY k f 5; {RenewField}",
            "X DEL k; Y HINCRBY k f 1", "", "hash f=1@900000"),
        new("a hash is deleted and written", $"HSET k user ann; {Renew}", "X DEL k; Y HSET k seen 1", "",
            "hash seen=1 @900000"),
        new("a set is created again, and written", $"SADD k ann; {Renew}", "X DEL k; X SADD k bob; Y SADD k eve", "",
            "set bob eve"),
        new("a set is emptied and written", $"SADD k ann; {Renew}", "X SREM k ann; Y SADD k eve", "",
            "set eve @900000"),
        new("the later SET has a TTL", "", "X SET k a; Y SET k b EXAT @900000", "", "string b @900000"),
        new("the later SET has none", "", "X SET k a EXAT @900000; Y SET k b", "", "string b"),
        new("the later SET has a shorter TTL", "", "X SET k a EXAT @900000; Y SET k b EXAT @800000", "",
            "string b @800000"),
        new("the later SET replaces a TTL", "SET k old EXAT @700000", "X SET k a; Y SET k b EXAT @900000", "",
            "string b @900000"),
        new("the earlier SET NX has a shorter TTL", "", "X SET k a NX EXAT @800000; Y SET k b NX EXAT @900000", "",
            "string a @800000"),
        new("a later SET NX loses to a SET", "", "X SET k a; Y SET k b NX EXAT @900000", "", "string a"),
        new("a later HSETNX loses to an HSET", "", "X HSET k f a; Y HSETNX k f b", "", "hash f=a"),
        new("the later field has a TTL", "", "X HSET k f a; Y HSETEX k EXAT @900000 FIELDS 1 f b", "",
            "hash f=b@900000"),
        new("the later field has none", "", "X HSETEX k EXAT @900000 FIELDS 1 f a; Y HSET k f b", "", "hash f=b"),
        new("SET removes the TTL despite an increment", $"INCRBY k 5; {Renew}", "X SET k 10; Y INCR k", "",
            "string 11"),
        new("a write does not undo a shorter TTL", $"SADD k ann; {Renew}", "X EXPIREAT k @800000; Y SADD k eve", "",
            "set ann eve @800000"),
        new("a recreated key does not get the old TTL", $"SADD k ann; {Renew}", "X DEL k; X SADD k bob; Y SADD k eve",
            "", "set bob eve"),
        new("a write does not undo PERSIST", $"SADD k ann; {Renew}", "X PERSIST k; Y SADD k eve", "", "set ann eve"),
    ];

    /// <summary>Listed in docs/anomalies.md. A change here needs a change there.</summary>
    private static readonly ExpiryStory[] Anomalies =
    [
        new("a counter outlasts an unseen TTL", "INCRBY k 5", "Y EXPIREAT k @100", "X INCR k", "string 6"),
        new("a late write undoes a shorter TTL", $"SADD k ann; {Renew}", "X EXPIREAT k @100", "Y SADD k eve",
            "set ann eve @900000"),
    ];

    public static IEnumerable<(Outage, Delivery)> Conditions =>
        from outage in Enum.GetValues<Outage>()
        from delivery in new[] { Delivery.Stream, Delivery.Exchange }
        select (outage, delivery);

    [TestMethod]
    public void AllStories_AfterDaysApart_EndAsExpected() =>
        StoryRun.PlayAcross(
            Outage.Days, Delivery.Stream, [.. Renewals, .. WritesAfterExpiry, .. ExpiredKeys, .. Races]);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(Conditions))]
    public void Renewal_OnOneSide_KeepsTheKey(Outage outage, Delivery delivery) =>
        StoryRun.PlayAcross(outage, delivery, Renewals);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(Conditions))]
    public void Write_ToAnExpiredKey_KeepsOldContentOnlyIfRenewed(Outage outage, Delivery delivery) =>
        StoryRun.PlayAcross(outage, delivery, WritesAfterExpiry);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(Conditions))]
    public void ExpiredKey_ThatNobodyRenewed_StaysExpired(Outage outage, Delivery delivery) =>
        StoryRun.PlayAcross(outage, delivery, ExpiredKeys);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DynamicData(nameof(Conditions))]
    public void ConcurrentWrites_AcrossAPartition_KeepValueAndTtlTogether(Outage outage, Delivery delivery) =>
        StoryRun.PlayAcross(outage, delivery, Races);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void KnownAnomalies_EndAsTheManualSays(Delivery delivery) =>
        StoryRun.PlayAcross(Outage.Days, delivery, Anomalies);

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Counter_RenewedOnOneSideAndStartedTwiceOnTheOther_KeepsItsTotal(Delivery delivery)
    {
        using var run = new StoryRun(
            [new("two more lives", Counter, $"Y {Renew}", "X INCR k; X EXPIRE k 100", "string 7 @900000")], delivery);
        run.Cluster.Cut(run.Cluster.C);
        run.Run(static story => story.Early);
        foreach (int seconds in new[] { 200, 400 })
        {
            run.Cluster.SkipTo(seconds);
            run.Run(static story => story.Late);
        }

        run.Cluster.Meet();
        run.Verify();
    }

    [TestMethod]
    public void ConcurrentWrites_OnConnectedNodes_KeepValueAndTtlTogether()
    {
        using var run = new StoryRun(Races, Delivery.Stream);
        run.Cluster.Network.Latency = static (_, _) => 60;
        run.Run(static story => story.Early);
        run.Verify();
    }

    /// <summary>A renewal that meets a delete leaves a TTL without content.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Key_CreatedAfterADeleteMetARenewal_HasNoTtl(Delivery delivery)
    {
        using var run = new StoryRun(
            [
                new("a set", Set, $"X {Renew}; Y DEL k", "X SADD k eve", "set eve"),
                new("an emptied set", $"SADD k ann bob; {Renew}", "X SREM k ann; Y SREM k bob", "X SADD k eve",
                    "set eve"),
                new("a counter", Counter, $"X {Renew}; Y DEL k", "Y INCR k", "string 1"),
                new("a field", FieldCounter, $"X {RenewField}; Y HDEL k f", "Y HINCRBY k f 1", "hash f=1 other=1"),
            ],
            delivery);
        run.Cluster.Cut(run.Cluster.C);
        run.Run(static story => story.Early);
        run.Cluster.Meet();
        run.Cluster.Agree();
        run.Run(static story => story.Late);
        run.Verify();
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void UnreplicatedWrites_OfANodeThatWasDownForDays_NeverShowAnExpiredKey(Delivery delivery)
    {
        using var run = new StoryRun(
            [
                new("a counter", Counter, "Y INCR k", "", "none"),
                new("a hash", Hash, "Y HSET k card 1", "", "none"),
                new("a string", Text, "Y APPEND k e", "", "none"),
                new("a field counter", FieldCounter, "Y HINCRBY k f 1", "", "hash other=1"),
                new("a counter in its next window", Counter, "Y INCRBY k 10", $"X {Limiter} @900000",
                    "string 1 @900000"),
            ],
            delivery,
            swapsSides: false);
        ScenarioCluster cluster = run.Cluster;
        cluster.Cut(cluster.C);
        run.Run(static story => story.Early);
        cluster.C.Crash(losesTail: false);
        cluster.SkipTo(5 * 86_400);
        run.Run(static story => story.Late);
        cluster.Wait(500);
        cluster.Start(cluster.C);
        cluster.Meet();
        for (int step = 0; step < 300; step++)
        {
            run.Expect("while the node catches up", [cluster.A, cluster.B]);
            cluster.Wait(10);
        }

        run.Verify();
    }

    /// <summary>Each side runs a limiter whose windows overlap those of the other side.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Limiter_UsedOnBothSidesForManyWindows_CountsNoOldWindow(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Cut(cluster.C);
        for (int start = 100; start <= 1000; start += 100)
        {
            cluster.SkipTo(start);
            SimulatedNode opener = start % 200 == 0 ? cluster.C : cluster.A;
            opener.Run(KeyText.Words($"{Limiter} @{start + 190}", "attempts"));
            cluster.Run(cluster.A, "INCR attempts");
            cluster.Run(cluster.C, "INCR attempts");
            if (start == 100)
            {
                cluster.C.Run(KeyText.Words("EXPIREAT k @190", "attempts"));
            }
        }

        cluster.Meet();
        cluster.Agree();

        // The open windows have 3 and 2 attempts. One more of C's falls into A's open window.
        cluster.Expect("GET attempts", "5|6");
        Assert.EndsWith(" @1190", KeyText.Describe(cluster.B, "attempts"));
    }
}
