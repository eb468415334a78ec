using Marekvs.Modules.Http;

namespace Marekvs.Host.Tests.Http;

[TestClass]
public sealed class HostNamesTests
{
    [TestMethod]
    [DataRow("")]
    [DataRow("127.0.0.1")]
    [DataRow("192.0.2.7")]
    [DataRow("[::1]")]
    [DataRow("[::ffff:192.0.2.7]")]
    [DataRow("localhost")]
    [DataRow("LocalHost.")]
    [DataRow("marekvs")]
    [DataRow("marekvs-0.marekvs.default.svc.cluster.local")]
    [DataRow("marekvs.default.svc")]
    [DataRow("ip-10-0-0-7.ec2.internal")]
    [DataRow("db1.example.net")]
    public void Name_NoStrangerCanOwn_IsKnown(string host) =>
        Assert.IsTrue(new HostNames([], () => ["db1", "db1.example.net"]).IsKnown(host));

    [TestMethod]
    [DataRow("elsewhere.example")]
    [DataRow("db2.example.net")]
    [DataRow("localhost.example")]
    [DataRow("notlocalhost.x-local")]
    [DataRow("127.0.0.1.example")]
    [DataRow("db1.example.net.example")]
    public void Name_AnybodyMayOwn_IsNot(string host) =>
        Assert.IsFalse(new HostNames([], () => ["db1", "db1.example.net"]).IsKnown(host));

    [TestMethod]
    [DataRow("db.example.com", "db.example.com", true)]
    [DataRow("db.example.com", "DB.example.com.", true)]
    [DataRow("db.example.com", "a.db.example.com", false)]
    [DataRow("*.example.com", "db.example.com", true)]
    [DataRow("*.example.com", "a.db.example.com", true)]
    [DataRow("*.example.com", "example.com", false)]
    [DataRow("*.example.com", "db-example.com", false)]
    [DataRow("schlüssel.example", "xn--schlssel-95a.example", true)]
    [DataRow("*", "whatever.example", true)]
    public void Name_Listed_IsKnownAsWritten(string listed, string host, bool isKnown) =>
        Assert.AreEqual(isKnown, new HostNames([listed], () => []).IsKnown(host));

    [TestMethod]
    public void Machine_HasAName() => Assert.IsGreaterThan(0, HostNames.OfMachine()[0].Length);
}
