using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SecretRotationTests : ModelTest
{
    private const string Old = "cluster-secret";

    /// <summary>The secret and the accepted secret of each pod.</summary>
    private string[][] Pods => [.. World.Store.All<V1Pod>().Select(pod => KeysIn(pod.Spec.Containers[0].Env))];

    private string Steps => string.Join(", ", Nodes.Starts.Select(env => string.Join('+', KeysIn(env))).Distinct());

    [TestMethod]
    public async Task Key_ThatIsNew_IsAcceptedThenUsedThenTheOnlyOne()
    {
        StoreKeys(Old, "new");
        World.FailAtRandom(seed: 1);

        await RotateAsync(new("new"), () => World.IsReady);

        Assert.AreEqual($"{Old}, {Old}+new, new+{Old}, new", Steps);
        Assert.IsTrue(Pods.All(keys => keys is ["new"]));
    }

    [TestMethod]
    [DataRow(Old)]
    [DataRow("third")]
    public async Task Key_ChangedAgainDuringTheSwitch_SplitsNothing(string key)
    {
        StoreKeys(Old, "new", "third");
        await RotateAsync(new("new"), () => Pods.Count(keys => keys[0] == "new") == 2);

        await RotateAsync(new(key), () => World.IsReady);

        Assert.IsTrue(Pods.All(keys => keys.SequenceEqual([key])));
    }

    [TestMethod]
    [DataRow(Old, "new")]
    [DataRow("new", Old)]
    public async Task Key_ThatTheSecretLacks_RestartsNoNode(string present, string missing)
    {
        StoreKeys(present);
        World.Ask(spec => spec with { ClusterSecret = new("new") });

        await AssertStaysAsync($"has no {missing}");
        Assert.AreEqual("", History);
    }

    [TestMethod]
    public async Task Region_TakesOnlyTheStepThatTheSpecNames()
    {
        StoreKeys(Old, "new");
        await World.SettleAsync(spec => spec with { Region = new(0) });
        World.Ask(spec => spec with { ClusterSecret = new("new") });
        await AssertStaysAsync($"key {Old} and acceptedKey new first");

        foreach (ClusterSecretSpec step in new ClusterSecretSpec[] { new(Old, "new"), new("new", Old), new("new") })
        {
            await RotateAsync(step, () => World.IsReady);
            Assert.IsTrue(Pods.All(keys => keys.SequenceEqual(step.Keys())));
        }
    }

    private static string[] KeysIn(IList<V1EnvVar> environment) =>
    [
        .. environment.Where(one => one.Name is "MAREKVS_CLUSTER_SECRET" or "MAREKVS_CLUSTER_ACCEPTED_SECRET").Select(one => one.ValueFrom.SecretKeyRef.Key),
    ];

    private void StoreKeys(params string[] keys)
    {
        World.Store.Remove<V1Secret>(World.Name);
        World.Store.Add(World.Secret(World.Name, [("password", World.Password), .. keys.Select(key => (key, $"the value of {key}"))]));
    }

    /// <summary>Checks after each round that every pod accepts the secret that any other signs with.</summary>
    private Task RotateAsync(ClusterSecretSpec secret, Func<bool> until)
    {
        World.Ask(spec => spec with { ClusterSecret = secret });
        return World.RunUntilAsync(() =>
        {
            string[][] pods = Pods;
            Assert.IsTrue(pods.All(one => pods.All(other => other.Contains(one[0]))), $"The cluster is split after {History}");
            return until();
        });
    }
}
