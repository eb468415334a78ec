using Example.Module;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Embedded.Tests;

/// <summary>The checks for module authors find planted faults. The template's tests show that they pass a sound module.</summary>
[TestClass]
public sealed class TestingPackageTests
{
    [TestMethod]
    [DataRow("sum", "is not idempotent")]
    [DataRow("left", "is not commutative")]
    [DataRow("mean", "is not associative")]
    [DataRow("or", "the kind's test refuses")]
    public void MergeLaws_BrokenLaw_IsNamed(string merge, string expected)
    {
        var kind = new RecordKind(200, merge, MergeOf(merge)) { Test = static (_, payload) => payload[0] < 10 };
        ConvergenceException failure = Assert.ThrowsExactly<ConvergenceException>(() => MergeLaws.Check(
            merge == "or" ? kind : new RecordKind(200, merge, kind.Merge), random => [(byte)random.Next(1, 10)]));
        Assert.Contains(expected, failure.Message);
    }

    [TestMethod]
    public void Cluster_MergeThatDependsOnTheOrder_DoesNotConverge()
    {
        using var cluster = new SimulatedCluster(() => new OneByteModule(MergeOf("left")));
        cluster.Isolate(cluster.A);
        cluster.A.Run("PUT", "key", "a");
        cluster.B.Run("PUT", "key", "b");
        Assert.ThrowsExactly<ConvergenceException>(cluster.Converge);
    }

    [TestMethod]
    public void Cluster_Isolation_HoldsWritesBack_AndTimeExpiresKeys()
    {
        using var cluster = new SimulatedCluster(() => new ScoresModule());
        cluster.Isolate(cluster.C);
        cluster.A.Run("SET", "key", "value", "EX", "5");
        cluster.Wait(TimeSpan.FromSeconds(1));
        Assert.AreEqual(("value", true), (cluster.B.Run("GET", "key").Text, cluster.C.Run("GET", "key").IsNull));
        Assert.AreEqual("[value, (nil)]", cluster.ReadEverywhere("MGET", "key", "other").ToString());

        cluster.Wait(TimeSpan.FromSeconds(4));
        Assert.AreEqual(0, cluster.ReadEverywhere("EXISTS", "key").Number);
    }

    [TestMethod]
    public void Cluster_SameSeed_GivesTheSameHistory()
    {
        static string run(int seed)
        {
            using var cluster = new SimulatedCluster(() => new ScoresModule(), seed);
            cluster.Explore(100, random => ["APPEND", $"key{random.Next(2)}", $"{random.Next(10)}"]);
            return cluster.ReadEverywhere("MGET", "key0", "key1").ToString();
        }

        string first = run(7);
        Assert.AreEqual(first, run(7));
        Assert.AreNotEqual(first, run(8));
    }

    [TestMethod]
    public void Explore_OnlyErrors_IsAFailure()
    {
        using var cluster = new SimulatedCluster(() => new ScoresModule());
        Assert.Contains("SCORE.SUMBIT", Assert.ThrowsExactly<InvalidOperationException>(() => cluster.Explore(3, _ => ["SCORE.SUMBIT"])).Message);
    }

    private static MergeFunction MergeOf(string name) => (left, right, joined) => joined.WriteByte((byte)(name switch
    {
        "sum" => left[0] + right[0],
        "mean" => (left[0] + right[0]) / 2,
        "or" => left[0] | right[0],
        _ => left[0],
    }));

    private sealed class OneByteModule(MergeFunction merge) : IModule
    {
        public string Name => "one-byte";

        public void Register(IModuleRegistry registry)
        {
            var type = new KeyType("byte", order: 200, isSingle: false, _ => "byte", new RecordKind(200, "byte", merge));
            registry.AddKeyType(type);
            registry.AddCommands(new CommandSpec("PUT", 3, CommandFlags.Write, KeySpec.One, (in call) =>
                call.TryOpen(call.Args[1], type, out Key key) ? Reply.Boolean(key.Put(type.Kind, "x"u8, call.Args[2])) : Reply.WrongType));
        }
    }
}
