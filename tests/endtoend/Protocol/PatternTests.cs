using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Protocol;

/// <summary>Patterns of any length and shape are answered at once, wherever a client may send one.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class PatternTests
{
    private const int Stars = 50_000;

    private static readonly string Name = new('a', 1_000);

    private static TemporaryDirectory? _data;
    private static NodeProcess? _node;

    private static NodeProcess Node => _node!;

    [ClassInitialize]
    public static async Task StartAsync(TestContext _)
    {
        _data = new TemporaryDirectory();
        _node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = _data.Path });
        using RespClient client = _node.Connect();
        Assert.AreEqual("+OK", SampleData.Answer(client.Call("SET", Name, "value")));
    }

    [ClassCleanup]
    public static void Stop()
    {
        _node?.Dispose();
        _data?.Dispose();
    }

    [TestMethod]
    [DataRow("*", "", true)]
    [DataRow("*", "b", false)]
    [DataRow("a*", "", false)]
    [DataRow("*?", "", false)]
    [DataRow("*[a-b]", "b", false)]
    public void ManyStars_InEveryCommand_AreAnsweredAtOnce(string repeated, string end, bool matches)
    {
        string pattern = string.Concat(Enumerable.Repeat(repeated, Stars / repeated.Length)) + end;
        using RespClient client = Node.Connect();
        int expected = matches ? 1 : 0;
        Assert.HasCount(expected, client.Call("KEYS", pattern).Items);
        Assert.HasCount(expected, client.Call("SCAN", "0", "MATCH", pattern, "COUNT", "1000").Items[1].Items);
        Assert.IsEmpty(client.Call("CONFIG", "GET", pattern + "no-such-parameter").Items);

        Assert.AreEqual("+OK", SampleData.Answer(
            client.Call("ACL", "SETUSER", "u", "reset", "on", "nopass", "+get", "~" + pattern)));
        using RespClient limited = Node.Connect();
        Assert.AreEqual("+OK", SampleData.Answer(limited.Call("AUTH", "u", "any")));
        Assert.AreEqual(matches ? '$' : '-', limited.Call("GET", Name).Kind);

        using RespClient listener = Node.Connect();
        Assert.AreEqual(1, listener.Call("PSUBSCRIBE", pattern).Items[2].Integer);
        Assert.AreEqual(expected, client.Call("PUBLISH", Name, "message").Integer);

        // The next case must not find this listener.
        listener.Send("QUIT");
        listener.ReadToEnd();
    }
}
