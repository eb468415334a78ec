using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Lifecycle;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class FallbackVariableTests
{
    [TestMethod]
    [DataRow(null, "fallback")]
    [DataRow("own", "own")]
    public async Task Fallback_AppliesUnlessTheVariableIsSet(string? password, string expected)
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Password = password,
            Environment = new Dictionary<string, string> { ["FALLBACK_MAREKVS_REQUIREPASS"] = "fallback" },
        });
        using RespClient client = node.Connect();
        Assert.AreEqual("OK", client.Call("AUTH", expected).Text);
    }
}
