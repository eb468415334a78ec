using System.Net;
using System.Text;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Tests.Http;

/// <summary>Who may take a node out of service, by where a request comes from and what it brings.</summary>
[TestClass]
public sealed class HttpAccessTests
{
    private const string Users =
        "admin on >gehe\u00EFm ~* &* +@all\nwatcher on >w +ping\nformer off >f +@all\ndefault on >d ~* &* +@all";

    private static readonly (string, string)[] Password = [("MAREKVS_REQUIREPASS", "d")];
    private static readonly (string, string)[] Open = [("MAREKVS_PROTECTED_MODE", "false")];

    [TestMethod]
    [DataRow("127.0.0.1", "", null, 401)]
    [DataRow("::1", "", null, 401)]
    [DataRow("::ffff:127.0.0.1", "", null, 401)]
    [DataRow("10.0.0.2", "", null, 401)]
    [DataRow("10.0.0.3", "", null, 401)]
    [DataRow("127.0.0.1", "X-Forwarded-For: 10.0.0.3", null, 401)]
    [DataRow("127.0.0.1", "", "admin:wrong", 401)]
    [DataRow("127.0.0.1", "", "watcher:w", 403)]
    [DataRow("127.0.0.1", "", "default:d", null)]
    [DataRow("10.0.0.3", "", "admin:wrong", 401)]
    [DataRow("10.0.0.3", "", "nobody:", 401)]
    [DataRow("10.0.0.3", "", "former:f", 401)]
    [DataRow("10.0.0.3", "", "no colon", 401)]
    [DataRow("10.0.0.3", "", "watcher:w", 403)]
    [DataRow("10.0.0.3", "", "admin:gehe\u00EFm", null)]
    [DataRow("10.0.0.3", "", "default:d", null)]
    [DataRow("10.0.0.3", "", ":d", null)]
    public async Task Change_WithUsers_TakesOneWhoMay(string from, string header, string? credentials, int? status)
    {
        await using TestNode node = TestNode.Draw(AclNode.Modules, ("MAREKVS_USERS", Users));

        Assert.AreEqual(status, Access(node).CheckChange(Request(from, header, credentials), "SHUTDOWN")?.Status);
    }

    [TestMethod]
    [DataRow(false, "10.0.0.3", "", 403)]
    [DataRow(false, "127.0.0.1", "", null)]
    [DataRow(false, "::ffff:127.0.0.1", "", null)]
    [DataRow(false, "10.0.0.2", "", null)]
    [DataRow(false, "127.0.0.1", "X-Forwarded-For: 10.0.0.3", 403)]
    [DataRow(true, "10.0.0.3", "", null)]
    public async Task Change_WithoutPassword_IsForWhomCommandsAreFor(bool isOpen, string from, string header, int? status)
    {
        await using TestNode node = TestNode.Draw(AclNode.Modules, isOpen ? Open : []);

        Assert.AreEqual(status, Access(node).CheckChange(Request(from, header), "SHUTDOWN")?.Status);
    }

    [TestMethod]
    [DataRow("+@all", null)]
    [DataRow("+@all -@dangerous", 403)]
    [DataRow("+@read", 403)]
    public async Task Change_WithoutTheServerFeature_TakesAUserWhoMayRunEverything(string rules, int? status)
    {
        await using TestNode node = TestNode.Draw(
            AclNode.Modules, [.. Open, ("MAREKVS_DISABLED_FEATURES", "server"), ("MAREKVS_USERS", $"default on nopass {rules}")]);

        Assert.IsEmpty(node.Mistakes);
        Assert.AreEqual(status, Access(node).CheckChange(Request("10.0.0.3"), "SHUTDOWN")?.Status);
    }

    [TestMethod]
    [DataRow("10.0.0.3")]
    [DataRow("127.0.0.1")]
    public async Task Change_DefaultUserMayNot_IsRefused(string from)
    {
        await using TestNode node = TestNode.Draw(
            AclNode.Modules, [.. Open, ("MAREKVS_USERS", "default on nopass ~* &* +@read")]);

        Assert.AreEqual(403, Access(node).CheckChange(Request(from), "SHUTDOWN")?.Status);
    }

    [TestMethod]
    [DataRow("node:9121", "", true)]
    [DataRow("elsewhere.example:9121", "", false)]
    [DataRow("node:9121", "http://node:9121", true)]
    [DataRow("node:9121", "http://node:3000", false)]
    [DataRow("node:9121", "http://elsewhere.example", false)]
    [DataRow("10.0.0.2", "http://10.0.0.2", true)]
    [DataRow("10.0.0.2", "http://192.0.2.1", false)]
    [DataRow("node:9121", "null", false)]
    [DataRow("node:9121", "file://", false)]
    [DataRow("", "", true)]
    [DataRow("10.0.0.2:9121", "https://listed.example", true)]
    [DataRow("listed.example", "https://listed.example", true)]
    public async Task Source_PagesOfElsewhere_GetNothing(string host, string origin, bool isAnswered)
    {
        await using TestNode node = TestNode.Draw(AclNode.Modules, Password);
        HttpRequest request = Request("127.0.0.1", origin.Length == 0 ? "" : "Origin: " + origin).Request;
        request.Host = new HostString(host);

        Assert.AreEqual(isAnswered ? null : 403, Access(node).CheckSource(request)?.Status);
    }

    [TestMethod]
    [DataRow("+shutdown", 403)]
    [DataRow("+cluster -cluster|remove", 403)]
    [DataRow("+cluster|remove", null)]
    public async Task Change_ThatIsASubcommand_NeedsTheRightToIt(string rules, int? status)
    {
        await using TestNode node = TestNode.Draw(
            [.. AclNode.Modules, "redis-cluster"], ("MAREKVS_USERS", $"tool on >secret {rules}"));

        Assert.AreEqual(
            status, Access(node).CheckChange(Request("127.0.0.1", "", "tool:secret"), "CLUSTER|REMOVE")?.Status);
    }

    [TestMethod]
    public async Task Refusals_AreInTheLogOfUsers()
    {
        await using TestNode node = TestNode.Draw(AclNode.Modules, ("MAREKVS_USERS", Users));

        Access(node).CheckChange(Request("10.0.0.3", "", "admin:wrong"), "SHUTDOWN");

        Host.Access.AclLogEntry entry = node.Server.Clients.Users.Log.Newest(1).Single();
        Assert.AreEqual("admin", entry.User);
        Assert.AreEqual("addr=10.0.0.3:5000 cmd=POST /drain", entry.Client);
    }

    [TestMethod]
    [DataRow("", "127.0.0.1", "", true)]
    [DataRow("", "127.0.0.1", "X-Forwarded-For: 10.0.0.3", false)]
    [DataRow("PROTECTED_MODE=false", "10.0.0.3", "", false)]
    [DataRow("REQUIREPASS=d", "10.0.0.3", "", false)]
    [DataRow("PLAIN=false UNIXSOCKET=node.sock", "127.0.0.1", "", false)]
    [DataRow("CONSOLE=no", "127.0.0.1", "", false)]
    [DataRow("CONSOLE=yes", "10.0.0.3", "", false)]
    [DataRow("CONSOLE=yes", "127.0.0.1", "Via: proxy", false)]
    [DataRow("CONSOLE=yes REQUIREPASS=d", "10.0.0.3", "", true)]
    public async Task Console_OpensNoWayThatWasNotAskedFor(string settings, string from, string header, bool isOpen)
    {
        await using TestNode node = TestNode.Draw(AclNode.Modules, [.. settings
            .Split([' ', '='], StringSplitOptions.RemoveEmptyEntries).Chunk(2).Select(pair => ("MAREKVS_" + pair[0], pair[1]))]);

        Assert.AreEqual(isOpen, Access(node).CheckConsole(Request(from, header)) is null);
    }

    private static HttpAccess Access(TestNode node) => new(
        node.Get<IAccessControl>(), node.Get<INodeSettings>(), new HostNames(["listed.example"], () => []), NullLogger.Instance);

    private static DefaultHttpContext Request(string from, string header = "", string? credentials = null)
    {
        var context = new DefaultHttpContext();
        context.Connection.RemoteIpAddress = IPAddress.Parse(from);
        context.Connection.RemotePort = 5000;
        context.Connection.LocalIpAddress = IPAddress.Parse("10.0.0.2");
        context.Request.Method = "POST";
        context.Request.Path = "/drain";
        context.Request.Host = new HostString("10.0.0.2:9121");
        if (header.Split(": ") is [string name, string value])
        {
            context.Request.Headers[name] = value;
        }

        if (credentials is not null)
        {
            context.Request.Headers.Authorization = "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials));
        }

        return context;
    }
}
