using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

/// <summary>Objects that a person or Kubernetes left in a state that this operator would not create.</summary>
[TestClass]
public sealed class ExternalChangeTests : ModelTest
{
    private static readonly string[] OwnedResources = ["services", "configmaps", "poddisruptionbudgets", "statefulsets"];

    private V1StatefulSet Set => World.Store.All<V1StatefulSet>().Single();

    private string[] Owners =>
        [.. OwnedResources.SelectMany(World.Store.List).Select(item => $"{item["metadata"]!["ownerReferences"]?[0]!["uid"]}").Distinct()];

    [TestMethod]
    public async Task Orphans_AreAdoptedWithoutARestart()
    {
        RecreateLeavingOrphans();
        await World.SettleAsync();
        Assert.AreEqual(World.Cluster.Uid(), Owners.Single());
        Assert.AreEqual("", History);
    }

    [TestMethod]
    public async Task Orphans_AreNotAdoptedByTheResourceThatWasJustDeleted()
    {
        World.Server.After = request =>
        {
            if (request == "list marekvsclusters")
            {
                RecreateLeavingOrphans();
            }
        };
        await World.RunAsync();
        Assert.AreEqual("", Owners.Single());
    }

    [TestMethod]
    public async Task StatefulSet_OfTheChart_IsNotAdopted()
    {
        RecreateLeavingOrphans();
        Edit(set => set.Metadata.Annotations = null);
        await AssertStaysAsync("is not owned by this resource");
        Assert.AreEqual("", Owners.Single());
    }

    [TestMethod]
    public async Task Template_ThatWasEdited_IsRevertedAndItsPodsAreReplaced()
    {
        Edit(set => set.Spec.Template.Spec.Containers[0].Image = "marekvs:foreign");
        World.Store.Remove<V1Pod>("marekvs-2");
        await World.SettleAsync();

        Assert.AreEqual("marekvs:0.1.0", Set.Spec.Template.Spec.Containers[0].Image);
        Assert.AreEqual("start 2, stop 2, start 2", History);
        Assert.Contains("The pod template was edited externally", World.Log.ToString());
    }

    [TestMethod]
    public async Task Template_ThatAnAdmissionWebhookRewrites_IsAccepted()
    {
        World.Server.After = request =>
        {
            if (request == "patch statefulsets")
            {
                Edit(set => set.Spec.Template.Spec.Containers[0].Image = "mirror/marekvs:0.2.0");
            }
        };
        await World.SettleAsync(spec => spec with { Version = "0.2.0" });
        Assert.DoesNotContain("externally", World.Log.ToString());
    }

    [TestMethod]
    public async Task Pod_ThatStaysTerminating_IsReportedWithTheRemedy()
    {
        World.Store.Delete("pods", "marekvs-2");
        await World.Operator("first").RunRoundAsync(default);
        Assert.Contains("node 2 is stopping", World.Message);

        World.Time.Advance(TimeSpan.FromMinutes(5));
        await World.Operator("first").RunRoundAsync(default);
        Assert.Contains("kubectl delete pod marekvs-2 --force", World.Message);
        await World.SettleAsync();
    }

    [TestMethod]
    public async Task Authorities_WithoutARoot_AreRefused()
    {
        using var authority = new TestAuthority();
        X509Certificate2Collection chain = [];
        chain.ImportFromPemFile(authority.Node.Certificate);
        World.Store.Add(World.Secret("tls", ("tls.crt", "any"), ("tls.key", "any"), ("ca.crt", chain[1].ExportCertificatePem())));
        World.Store.Add(World.Secret(
            "s3", ("access-key-id", "any"), ("secret-access-key", "any"),
            ("ca.crt", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----")));

        World.Ask(spec => spec with { Backups = new(new(S3: new("https://127.0.0.1/bucket", "s3")), Request: "now") });
        await AssertStaysAsync("ca.crt of the Secret s3 has no self-signed root certificate");
        World.Ask(spec => spec with { TlsSecretName = "tls" });
        await AssertStaysAsync("ca.crt of the Secret tls has no self-signed root certificate");
        Assert.AreEqual("", History);
    }

    private void Edit(Action<V1StatefulSet> change)
    {
        V1StatefulSet set = Set;
        change(set);
        World.Store.Put(set);
    }

    /// <summary>As <c>kubectl delete --cascade=orphan</c> followed by <c>kubectl apply</c>.</summary>
    private void RecreateLeavingOrphans()
    {
        foreach (string resource in OwnedResources)
        {
            foreach (JsonNode item in World.Store.List(resource))
            {
                item["metadata"]!.AsObject().Remove("ownerReferences");
                World.Store.Update(resource, $"{item["metadata"]!["name"]}", item);
            }
        }

        World.Store.Remove<MarekvsCluster>(World.Name);
        World.Store.Add(new MarekvsCluster { Metadata = new() { Name = World.Name }, Spec = Spec });
    }
}
