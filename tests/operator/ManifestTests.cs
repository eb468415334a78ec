using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using k8s;
using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;
using YamlDotNet.Core;
using YamlDotNet.Serialization;

namespace Marekvs.Operator.Tests;

[TestClass]
[TestCategory(Tier.Quick)]
public sealed class ManifestTests
{
    private const string Manifests = "manifests/marekvs.yaml";

    private static MarekvsCluster Example => KubernetesJson.Deserialize<MarekvsCluster>(JsonSerializer.Serialize(
        new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().Build().Deserialize(Deploy.Read("example-cluster.yaml"))));

    [TestMethod]
    [DataRow(Manifests, 6, "readinessProbe")]
    [DataRow("operator/operator.yaml", 4, "runAsNonRoot")]
    [DataRow("operator/crd.yaml", 1, "minimum")]
    public void File_FitsTheSchemasOfKubernetes_AndWouldNotWithATypo(string file, int objects, string field)
    {
        Assert.HasCount(objects, Deploy.Load(file));
        Assert.Throws<YamlException>(() => Deploy.Parse(Deploy.Read(file).Replace(field, field + "s", StringComparison.Ordinal)));
    }

    [TestMethod]
    public void Manifests_HaveThePodsAndServicesOfTheOperator() => AssertSame(Example, Deploy.Load(Manifests));

    /// <summary>The API server drops what the schema lacks, and the operator ignores what its types lack.</summary>
    [TestMethod]
    public void Definition_HasTheFieldsOfTheOperator()
    {
        AssertFields(typeof(ClusterSpec), Deploy.Schema.Properties["spec"]);
        AssertFields(typeof(ClusterStatus), Deploy.Schema.Properties["status"]);
    }

    [TestMethod]
    [DataRow("shop/20270109T051905Z", true)]
    [DataRow("shop/20270109T051905.611Z", true)]
    [DataRow("20270109T051905.611Z", true)]
    [DataRow("shop/20260131-040000", true)]
    [DataRow("../20270109T051905.611Z", false)]
    public void Definition_AcceptsTheNamesOfBackups(string name, bool isAccepted) => Assert.AreEqual(
        isAccepted, Regex.IsMatch(name, Deploy.Schema.Properties["spec"].Properties["restore"].Properties["backup"].Pattern));

    /// <summary>The pods of the chart and the manifests are compared with these.</summary>
    [TestMethod]
    public void Pods_DoNotStartWithoutTheClusterSecretOrTheFounder()
    {
        V1Container node = NodePod.Template(Example).Spec.Containers[0];
        V1SecretKeySelector secret = node.Env.Single(variable => variable.Name == NodeVariables.ClusterSecret).ValueFrom.SecretKeyRef;
        V1ConfigMapEnvSource bootstrap = node.EnvFrom.Single().ConfigMapRef;
        Assert.AreEqual(("marekvs", "cluster-secret", null), (secret.Name, secret.Key, secret.Optional));
        Assert.AreEqual(("marekvs-bootstrap", null), (bootstrap.Name, bootstrap.Optional));
    }

    [TestMethod]
    public void Role_CannotDeleteVolumes() => Assert.AreEqual(
        "jobs pods", string.Join(' ', Deploy.Role.Rules.Where(rule => rule.Verbs.Contains("delete")).SelectMany(rule => rule.Resources)));

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Chart_WithItsDefaults_IsCleanAndMakesTheManifests()
    {
        Assert.Contains("0 chart(s) failed", await HelmAsync("lint --strict"));
        Assert.AreEqual(
            KubernetesJson.Serialize(Deploy.Load(Manifests)), KubernetesJson.Serialize(Deploy.Parse(await HelmAsync("template marekvs"))),
            $"helm template marekvs deploy/chart > deploy/{Manifests}");
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Chart_WithOptions_HasThePodsOfTheOperator()
    {
        ClusterSpec spec = Example.Spec with
        {
            TlsSecretName = "tls",
            ClusterSecret = new("new", "old"),
            Settings = new() { ["MAREKVS_SYNC"] = "always" },
            Security = new(1_000_000_000, "s0:c1"),
            NodeSelector = new() { ["disk"] = "fast" },
            Tolerations = [new() { Key = "db" }],
            ImagePullSecrets = [new() { Name = "pull" }],
        };
        string yaml = await HelmAsync(
            "template marekvs --set tlsSecretName=tls,settings.MAREKVS_SYNC=always,nodeSelector.disk=fast,tolerations[0].key=db," +
            "clusterSecret.key=new,clusterSecret.acceptedKey=old," +
            "image.pullSecrets[0].name=pull,storage.className=fast,podAnnotations.team=shop,security.user=1000000000,security.seLinuxLevel=s0:c1");
        AssertSame(Example with { Spec = spec }, Deploy.Parse(yaml));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Chart_ForOpenShift_HasThePodsOfTheOperator() => AssertSame(
        Example with { Spec = Example.Spec with { Security = new(AssignedByPlatform: true) } },
        Deploy.Parse(await HelmAsync("template marekvs --set security.assignedByPlatform=true")));

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(null, "fieldPath: status.podIP")]
    [DataRow("us.example.com", "$(POD_NAME).us.example.com")]
    public async Task Chart_ForARegion_HasThePodsOfTheOperator(string? domain, string advertised)
    {
        string yaml = await HelmAsync(
            "template marekvs --set region.index=2,region.name=us,region.seeds={eu.example.com,10.1.0.7:7946},region.clusterName=shop," +
            "networkPolicy.regions[0].ipBlock.cidr=10.1.0.0/16" + (domain is null ? "" : $",region.domain={domain}"));
        List<object> objects = Deploy.Parse(yaml);

        var region = new RegionSpec(2, "us", ["eu.example.com", "10.1.0.7:7946"], domain, "shop");
        AssertSame(Example with { Spec = Example.Spec with { Region = region } }, objects);
        Assert.Contains(advertised, yaml);
        Assert.Contains(".svc,eu.example.com,10.1.0.7:7946", yaml);
        Assert.AreEqual(2001, objects.OfType<V1StatefulSet>().Single().Spec.Ordinals.Start);
        Assert.AreEqual("10.1.0.0/16", objects.OfType<V1NetworkPolicy>().Single().Spec.Ingress[0].FromProperty[1].IpBlock.Cidr);
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Chart_WithTheValuesOfASubchart_TakesNoNameFromTheRelease()
    {
        const string Options = "--set serviceMonitor.enabled=true,tlsSecretName=tls";
        Assert.AreEqual(
            await HelmAsync($"template marekvs {Options}"), await HelmAsync($"template shop {Options},enabled=true,fullnameOverride=marekvs"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("security=null", "runAsUser: 65532")]
    [DataRow("serviceMonitor.enabled=true", "targetLabel: instance")]
    [DataRow("clusterSecret=null", "key: \"cluster-secret\"")]
    [DataRow("newCluster=null", "FOUNDER: \"1\"")]
    [DataRow("newCluster=false", "FOUNDER: \"none\"")]
    [DataRow("region=null", "start: 1\n")]
    [DataRow("region.index=0", "status.podIP")]
    [DataRow("region.name=us", "region.index is required")]
    [DataRow("region.index=1", "region.name is required")]
    [DataRow("region.index=0,region.seeds={us.example.com}", "networkPolicy.regions is empty")]
    [DataRow("size=2", "size is less than replicas")]
    [DataRow("sise=5", "sise")]
    [DataRow("settings.MAREKVS_DATA_DIR=/tmp", "the chart sets it")]
    [DataRow("serviceMonitor.enabled=true,serviceMonitor.labels.team=shop,tlsSecretName=tls", "scheme: https")]
    public async Task Chart_AnswersValues(string values, string answer) =>
        Assert.Contains(answer, await HelmAsync($"template marekvs --set {values}"));

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("long and random", "size=3", "kind: StatefulSet")]
    [DataRow("", "size=3", "the key cluster-secret of the Secret marekvs is empty")]
    [DataRow("", "tlsSecretName=tls", "kind: StatefulSet")]
    public async Task Chart_WithoutTls_RefusesAnEmptyClusterSecret(string secret, string values, string answer)
    {
        using TemporaryDirectory chart = CopyChart();
        File.WriteAllText(chart.Combine("secret"), KubernetesJson.Serialize(World.Secret("marekvs", ("cluster-secret", secret))));
        Assert.Contains(answer, await HelmAsync($"template marekvs --set {values}", chart.Path));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("old", "old", "old new", true)]
    [DataRow("old new", "old new", "new old", true)]
    [DataRow("new old", "new old", "new", true)]
    [DataRow("old new", "old", "old", true)]
    [DataRow("old", "old", "new", false)]
    [DataRow("old", "old", "new old", false)]
    [DataRow("old new", "old new", "new", false)]
    [DataRow("old new", "old", "new old", false)]
    [DataRow("new old", "old new", "new", false)]
    public async Task Chart_ChangingTheClusterSecret_RefusesWhatWouldSplitTheCluster(string template, string pod, string wanted, bool isAllowed)
    {
        static V1PodTemplateSpec PodWith(string keys) => NodePod.Template(
            Example with { Spec = Example.Spec with { ClusterSecret = new(keys.Split(' ')[0], keys.Split(' ').ElementAtOrDefault(1)) } });
        using TemporaryDirectory chart = CopyChart();
        V1Pod[] pods =
        [
            new() { Metadata = new() { Name = "marekvs-1", Labels = Names.Labels(Example) }, Spec = PodWith(pod).Spec },
            new() { Metadata = new() { Name = "stranger" }, Spec = PodWith("other").Spec },
        ];
        File.WriteAllText(chart.Combine("set"), KubernetesJson.Serialize(ClusterObjects.StatefulSet(Example, 3, PodWith(template))));
        File.WriteAllText(chart.Combine("pods"), KubernetesJson.Serialize(new V1PodList { Items = pods }));
        string[] keys = [.. wanted.Split(' '), ""];

        Assert.Contains(
            isAllowed ? "kind: StatefulSet" : "would split the cluster",
            await HelmAsync($"template marekvs --set clusterSecret.key={keys[0]},clusterSecret.acceptedKey={keys[1]}", chart.Path));
    }

    /// <summary>Helm looks up nothing without a cluster, so a copy of the chart reads the installed objects from files.</summary>
    private static TemporaryDirectory CopyChart()
    {
        var chart = new TemporaryDirectory();
        Directory.CreateDirectory(chart.Combine("templates"));
        foreach (string file in Directory.GetFiles(Deploy.PathOf("chart"), "*", SearchOption.AllDirectories))
        {
            File.WriteAllText(chart.Combine(Path.GetRelativePath(Deploy.PathOf("chart"), file)), File.ReadAllText(file)
                .Replace("(lookup \"apps/v1\" \"StatefulSet\" .Release.Namespace $name)", "(.Files.Get \"set\" | fromJson)", StringComparison.Ordinal)
                .Replace("(lookup \"v1\" \"Secret\" .Release.Namespace $name)", "(.Files.Get \"secret\" | fromJson)", StringComparison.Ordinal)
                .Replace("(lookup \"v1\" \"Pod\" $.Release.Namespace \"\")", "($.Files.Get \"pods\" | fromJson)", StringComparison.Ordinal));
        }

        return chart;
    }

    private static void AssertSame(MarekvsCluster cluster, List<object> objects)
    {
        Assert.AreEqual(
            KubernetesYaml.Serialize(NodePod.Template(cluster).Spec),
            KubernetesYaml.Serialize(objects.OfType<V1StatefulSet>().Single().Spec.Template.Spec));
        string[] specs = [.. objects.Select(found => ObjectStore.Json(found)["spec"]?.ToJsonString() ?? "")];
        Array.ForEach(ClusterObjects.Companions(cluster), own => Assert.Contains(ObjectStore.Json(own)["spec"]!.ToJsonString(), specs));
    }

    private static void AssertFields(Type type, V1JSONSchemaProps schema)
    {
        Dictionary<string, Type> fields =
            type.GetProperties().ToDictionary(field => JsonNamingPolicy.CamelCase.ConvertName(field.Name), field => field.PropertyType);
        Assert.AreEqual(string.Join(' ', fields.Keys.Order()), string.Join(' ', schema.Properties.Keys.Order()));
        foreach ((string name, Type nested) in fields.Where(field => field.Value.Assembly == type.Assembly))
        {
            AssertFields(nested, schema.Properties[name]);
        }
    }

    /// <summary>Runs a command that needs no cluster, in an environment that names none.</summary>
    private static async Task<string> HelmAsync(string arguments, string? chart = null)
    {
        string helm = Prerequisites.Helm;
        using var home = new TemporaryDirectory();
        var start = new ProcessStartInfo(helm, [.. arguments.Split(' '), "--kube-version=1.31.0", chart ?? Deploy.PathOf("chart")])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        start.Environment["HOME"] = home.Path;
        using Process process = Process.Start(start)!;
        string[] output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output[0] : output[1];
    }
}
