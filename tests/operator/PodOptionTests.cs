using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;
using Marekvs.Operator.Tests.Doubles;

namespace Marekvs.Operator.Tests;

/// <summary>How fields of the spec reach the pods of nodes and Jobs.</summary>
[TestClass]
public sealed class PodOptionTests
{
    [TestMethod]
    [DataRow("{}", "cpu=1 memory=2Gi / memory=2Gi")]
    [DataRow("{'requests': {'cpu': '4'}}", "cpu=4 memory=2Gi / memory=2Gi")]
    [DataRow("{'requests': {'cpu': 0.5}}", "cpu=500m memory=2Gi / memory=2Gi")]
    [DataRow("{'requests': {'memory': '8Gi'}}", "cpu=1 memory=8Gi / ")]
    [DataRow("{'limits': {'cpu': '500m', 'memory': '1Gi'}}", " / cpu=500m memory=1Gi")]
    public void Resources_ThatAreNotNamed_KeepTheirDefaults(string resources, string expected) =>
        Assert.AreEqual(expected, Resources(NodePod.Template(Cluster($"'resources': {resources}")).Spec.Containers[0]));

    [TestMethod]
    public void Containers_BesideNodesWithACpuLimit_HaveOneToo()
    {
        MarekvsCluster cluster = Cluster("'resources': {'limits': {'cpu': '4'}}");
        Assert.AreEqual("cpu=50m memory=128Mi / cpu=1 memory=384Mi", Resources(Restore(cluster).Template.Spec.Containers[0]));
        Assert.AreEqual("memory=2Gi / cpu=4 memory=2Gi", Resources(NodePod.Template(cluster, "operator").Spec.InitContainers[0]));
    }

    [TestMethod]
    public void Jobs_TakeTheirResourcesFromTheSpec() => Assert.AreEqual(
        "memory=128Mi / cpu=200m memory=384Mi",
        Resources(Restore(Cluster("'jobResources': {'limits': {'cpu': '200m'}}")).Template.Spec.Containers[0]));

    [TestMethod]
    public void Job_WithoutAPod_SaysWhereTheReasonIs() =>
        Assert.Contains("kubectl describe job copy", $"{new ObservedJob(new() { Metadata = new() { Name = "copy" } }, []).Obstacle}");

    [TestMethod]
    [DataRow("{}", 65532L, "s0:c532,c655")]
    [DataRow("{'user': 1000, 'seLinuxLevel': 's0:c1,c2'}", 1000L, "s0:c1,c2")]
    [DataRow("{'assignedByPlatform': true}", null, null)]
    public void NodesAndJobs_ShareUserAndSELinuxLevel(string security, long? user, string? level)
    {
        MarekvsCluster cluster = Cluster($"'security': {security}");
        foreach (V1PodTemplateSpec pod in new[] { NodePod.Template(cluster), Restore(cluster).Template })
        {
            V1PodSecurityContext context = pod.Spec.SecurityContext;
            Assert.AreEqual((user, user, user, level), (context.RunAsUser, context.RunAsGroup, context.FsGroup, context.SeLinuxOptions?.Level));
        }
    }

    [TestMethod]
    public void Restore_HasADeadline() => Assert.AreEqual(24 * 3600, Restore(Cluster("")).ActiveDeadlineSeconds);

    [TestMethod]
    public void Job_GetsTheOptionsOfTheBucket()
    {
        V1JobSpec job = Restore(Cluster(
            "'restore': {'backup': 'b', 'from': {'s3': {'url': 'u', 'secretName': 's', 'proxy': 'p', 'virtualHostedStyle': true}}}"));
        Assert.Contains("--proxy=p", job.Template.Spec.Containers[0].Args);
        Assert.Contains("--virtual-hosted-style=true", job.Template.Spec.Containers[0].Args);
    }

    private static MarekvsCluster Cluster(string fields)
    {
        JsonNode spec = ObjectStore.Json(World.Usual with { Restore = new(new("backups"), "monday") });
        foreach ((string name, JsonNode? value) in JsonNode.Parse($"{{{fields.Replace('\'', '"')}}}")!.AsObject())
        {
            spec[name] = value!.DeepClone();
        }

        return new() { Metadata = new() { Name = World.Name }, Spec = KubernetesJson.Deserialize<ClusterSpec>(spec.ToJsonString()) };
    }

    private static V1JobSpec Restore(MarekvsCluster cluster) => Decisions.Restores.WantedJob(new Observation(
        cluster, DateTime.UnixEpoch, "operator", new Dictionary<string, V1Secret>(), null, [], [],
        new Dictionary<int, V1PersistentVolumeClaim>(), null))!.Spec;

    private static string Resources(V1Container container) => $"{Text(container.Resources.Requests)} / {Text(container.Resources.Limits)}";

    private static string Text(IDictionary<string, ResourceQuantity>? amounts) =>
        string.Join(' ', amounts?.Select(amount => $"{amount.Key}={amount.Value}") ?? []);
}
