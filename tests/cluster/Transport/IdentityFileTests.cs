using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Cluster.Tests.Transport;

[TestClass]
public sealed class IdentityFileTests : IDisposable
{
    private const string Stored = "member 00000000000000ab-0000000000000002 restore-incomplete";

    private readonly TemporaryDirectory _directory = new();

    [TestMethod]
    [DataRow(Stored + "\n")]
    [DataRow("\uFEFF" + Stored + "\r\n")]
    public void File_AsWrittenOrAsAnEditorSavesIt_IsRead(string text)
    {
        Write("identity", text);
        Assert.AreEqual(new Affiliation(AffiliationStage.Member, new ClusterId(0xAB, 2)) { IsRestoreIncomplete = true }, Load());
    }

    [TestMethod]
    public void Directory_OfAnEarlierVersion_GetsTheIdThatItsPeersDerive()
    {
        Write("peers", "members 2 3\n");
        Assert.AreEqual(Affiliation.Legacy("marekvs"), Load());
        Assert.AreEqual("member 02a829ac6d062175-0000000000000000\n", File.ReadAllText(_directory.Combine("identity")));
    }

    [TestMethod]
    public void Node_RestartedBeforeItJoined_IsNotTakenForOneOfAnEarlierVersion()
    {
        Load(isStoreNew: true);
        Write("peers", "members\n");
        Assert.AreEqual(Affiliation.None, Load());
    }

    [TestMethod]
    public void Id_BesideAWipedStore_IsDropped()
    {
        Write("identity", Stored);
        Assert.AreEqual(Affiliation.None, Load(isStoreNew: true));
    }

    [TestMethod]
    public void RestoreMarker_IsConsumed_AndOutlastsARestart()
    {
        Write("identity", Stored);
        Write("restored", "");
        Load();
        Assert.IsFalse(File.Exists(_directory.Combine("restored")));
        Assert.AreEqual(new Affiliation(AffiliationStage.Restored, new ClusterId(0xAB, 2)), Load());
    }

    [TestMethod]
    [DataRow("")]
    [DataRow("member 00000000000000ab-00")]
    [DataRow("9 00000000000000ab-0000000000000002")]
    [DataRow("member ffffffffffffffff-0000000000000002")]
    public void DamagedFile_StopsTheStart(string text)
    {
        Write("identity", text);
        Assert.Contains("copy the file from another member", Assert.Throws<ClusterException>(() => Load()).Message);
    }

    public void Dispose() => _directory.Dispose();

    private void Write(string name, string text) => File.WriteAllText(_directory.Combine(name), text);

    private Affiliation Load(bool isStoreNew = false) =>
        new IdentityFile(_directory.Path, new Complaints(TimeProvider.System, NullLogger.Instance)).Load("marekvs", isStoreNew);
}
