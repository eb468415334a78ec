using System.Net;
using System.Net.Sockets;
using Marekvs.Host.Startup;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Extensions;

/// <summary>The example of the manual, loaded as a plugin.</summary>
[TestClass]
public sealed class ExtensionPointTests
{
    private static readonly string[] Modules = ["strings", "visits"];
    private static readonly (string, string) NoFlushes = ("MAREKVS_MODULE_VISITS_FLUSH_MS", "86400000");

    [TestMethod]
    public async Task JobAndListener_RunCommands()
    {
        await using TestNode node = await TestNode.StartAsync(Modules, ("MAREKVS_MODULE_VISITS_FLUSH_MS", "10"), ("MAREKVS_MODULE_VISITS_KEY", "total"));
        using RedisConnection client = node.Connect();
        client.Run("VISIT");
        await Eventually.HoldsAsync("the job has flushed", () => client.Run("GET total") == "$1\r\n1\r\n");

        using var visitor = new TcpClient();
        await visitor.ConnectAsync(IPEndPoint.Parse($"127.0.0.1:{client.Run("INFO visits").Split("port:")[1].Trim()}"));
        using var answer = new StreamReader(visitor.GetStream());
        Assert.AreEqual("1", await answer.ReadToEndAsync());
        await Eventually.HoldsAsync("the second visit is flushed", () => client.Run("GET total") == "$1\r\n2\r\n");
    }

    [TestMethod]
    public async Task StopHook_CanStillWrite()
    {
        using var data = new TemporaryDirectory();
        foreach (string expected in new[] { "$-1\r\n", "$1\r\n1\r\n" })
        {
            await using TestNode node = await TestNode.StartAsync(Modules, NoFlushes, ("MAREKVS_DATA_DIR", data.Path));
            using RedisConnection client = node.Connect();
            client.Run("VISIT");
            Assert.AreEqual(expected, client.Run("GET visits"));
        }
    }

    [TestMethod]
    public async Task InfoAndMetrics_ShowTheModule_AndItsTextStaysOneField()
    {
        await using TestNode node = await TestNode.StartAsync(Modules, NoFlushes, ("MAREKVS_MODULE_VISITS_KEY", "a\r\nrole:slave"));
        using RedisConnection client = node.Connect();
        client.Run("VISIT");

        Assert.Contains("# Visits\r\nkey:a role:slave\r\npending:1\r\n", client.Run("INFO everything"));
        Assert.DoesNotContain("# Visits", client.Run("INFO"));
        Assert.Contains("\nmarekvs_module_visits_pending 1\n", await node.Http.GetStringAsync("/metrics"));
    }

    [TestMethod]
    public async Task AclCategory_OfAModule_IsListedAndGranted()
    {
        await using TestNode node = await TestNode.StartAsync(Modules, NoFlushes);
        using RedisConnection client = node.Connect();
        Assert.EndsWith("$9\r\nscripting\r\n$6\r\nvisits\r\n", client.Run("ACL CAT"));
        Assert.AreEqual("*1\r\n$5\r\nvisit\r\n", client.Run("ACL CAT visits"));
        Assert.Contains("+@visits\r\n", client.Run("COMMAND INFO visit"));
        Assert.StartsWith("-ERR", client.Run("ACL SETUSER guest +@visitors"));

        Assert.AreEqual("+OK\r\n", client.Run("ACL SETUSER guest on nopass ~* +@visits"));
        client.Run("AUTH guest any");
        Assert.AreEqual(":1\r\n", client.Run("VISIT"));
        Assert.StartsWith("-NOPERM", client.Run("GET visits"));
    }

    [TestMethod]
    [DataRow("MAREKVS_MODULE_VISITS_FLUSH_MS", "soon", "MAREKVS_MODULE_VISITS_FLUSH_MS (module visits): setting \"flushMs\" is \"soon\"")]
    [DataRow("MAREKVS_MODULE_VISITS_COLOUR", "red", "MAREKVS_MODULE_VISITS_COLOUR is not a setting of a loaded module")]
    public async Task Setting_WrongOrUnknown_StopsTheStart(string variable, string value, string expected)
    {
        await using TestNode node = TestNode.Draw(Modules, (variable, value));
        Assert.StartsWith(expected, node.Mistakes.Single());
    }

    [TestMethod]
    [DataRow(false, "file")]
    [DataRow(true, "variable")]
    public async Task Setting_InTheFile_YieldsToAVariable(bool hasVariable, string expected)
    {
        await using TestNode former = TestNode.Draw(Modules);
        await File.WriteAllTextAsync(former.ConfigFile, """{ "modules": ["visits"], "moduleSettings": { "visits": { "key": "file", "flushMs": 5000 } } }""");
        await using TestNode node = TestNode.DrawAgain(former, hasVariable ? [("MAREKVS_MODULE_VISITS_KEY", "variable")] : []);
        Assert.IsEmpty(node.Mistakes);
        await node.StartAsync();
        using RedisConnection client = node.Connect();
        Assert.Contains($"key:{expected}\r\n", client.Run("INFO visits"));
    }

    [TestMethod]
    public async Task Listener_OnAPortInUse_StopsTheStart_AndReleasesTheData()
    {
        using var data = new TemporaryDirectory();
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        await using TestNode node = TestNode.Draw(
            Modules, ("MAREKVS_DATA_DIR", data.Path), ("MAREKVS_MODULE_VISITS_PORT", $"{((IPEndPoint)taken.LocalEndpoint).Port}"));

        Assert.StartsWith("Visits.VisitListener cannot start: ", (await Assert.ThrowsExactlyAsync<StartException>(node.StartAsync)).Message);
        await using TestNode next = await TestNode.StartAsync(Modules, ("MAREKVS_DATA_DIR", data.Path));
    }

    [TestMethod]
    [DataRow("GET", "ERR wrong number of arguments for 'get' command")]
    [DataRow("CLIENT LIST", "ERR no module has the command 'CLIENT'")]
    [DataRow("BLPOP list 0", "ERR 'blpop' needs a client connection")]
    [DataRow("SUBSCRIBE channel", "ERR 'subscribe' needs a client connection")]
    public async Task NodeCommands_WhatCannotRun_IsAnError(string command, string expected)
    {
        await using TestNode node = TestNode.Draw(["strings", "lists", "pubsub"]);
        Abstractions.Hosting.INodeCommands commands = node.Blueprint.Commands;
        Assert.StartsWith("(error) LOADING", $"{await commands.RunAsync(command.Split(' '))}");
        await node.StartAsync();
        Assert.AreEqual($"(error) {expected}", $"{await commands.RunAsync(command.Split(' '))}");
    }

    [TestMethod]
    public async Task Verb_OfAModule_RunsWithoutANode()
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.Combine("modules.json"), """{ "modules": ["visits"], "storage": { "provider": "memory" } }""");
        await File.WriteAllTextAsync(directory.Combine("log"), "one\ntwo\n");
        Dictionary<string, string> environment = new() { ["MAREKVS_CONFIG"] = directory.Combine("modules.json"), ["MAREKVS_PLUGINS"] = PluginRoot.OfNodes.Path };
        using var output = new StringWriter();

        Assert.AreEqual(0, await ModuleVerbs.TryRunAsync(["count-visits", directory.Combine("log")], environment, output, output));
        Assert.AreEqual("2", output.ToString().Trim());
        Assert.AreEqual(1, await ModuleVerbs.TryRunAsync(["count-visits"], environment, output, output));
        Assert.IsNull(await ModuleVerbs.TryRunAsync(["other"], environment, output, output));
    }
}
