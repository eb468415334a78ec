using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.Diagnostics.Conflicts;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Diagnostics;

/// <summary>CONFLICTS on one node, whose log is filled directly.</summary>
[TestClass]
public sealed class ConflictCommandTests
{
    private static readonly string[] Modules = ["keys", "strings"];

    [TestMethod]
    public async Task List_FiltersAndPages_WithTheNewestFirst()
    {
        await using TestNode node = await StartAsync();
        using RespClient client = RespClient.Connect(node.Server.RespEndPoint!);

        Assert.AreEqual("a:3 b:1 a:2 a:1", Keys(client, ""));
        Assert.AreEqual("a:3 a:2 a:1", Keys(client, "MATCH a:*"));
        Assert.AreEqual("a:3", Keys(client, "DB 1"));
        Assert.AreEqual("a:2", Keys(client, "KIND lock"));
        Assert.AreEqual("a:3 b:1", Keys(client, "SINCE 30000"));
        Assert.AreEqual("b:1", Keys(client, "ID 3"));
        string cursor = client.Call("CONFLICTS", "LIST", "COUNT", "3").Items[0].Text;
        Assert.AreEqual("a:1", Keys(client, $"CURSOR {cursor}"));
        Assert.AreEqual("0", client.Call("CONFLICTS", "LIST", "COUNT", "4").Items[0].Text);
        Assert.AreEqual(
            "id 0000000000000001 kind value db 0 key a:1 type hash element f value lost length 4 expires-at 99000 " +
            "loser-node 1 loser-region  loser-time 10000 winner-node 2 winner-region  winner-time 15000",
            string.Join(' ', client.Call("CONFLICTS", "LIST", "ID", "1").Items[1].Items[0].Items.Select(static item => item.Text)));
        foreach (string options in (string[])["COUNT 0", "COUNT 1001", "KIND other", "DB 16", "SINCE x", "ID x", "CURSOR x", "MATCH", "OTHER 1"])
        {
            Assert.IsTrue(client.Call(["CONFLICTS", "LIST", .. options.Split(' ')]).IsError, options);
        }
    }

    [TestMethod]
    public async Task User_SeesAndClears_OnlyItsKeysAndDatabases()
    {
        await using TestNode node = await StartAsync();
        using RespClient admin = RespClient.Connect(node.Server.RespEndPoint!);
        using RespClient tenant = RespClient.Connect(node.Server.RespEndPoint!);
        Assert.AreEqual("OK", admin.Call("ACL SETUSER tenant on >secret %R~a:* ~a:2 %W~b:* db=0 +conflicts".Split(' ')).Text);
        tenant.Call("AUTH", "tenant", "secret");

        Assert.AreEqual("a:2 a:1", Keys(tenant, ""));
        Assert.AreEqual("", Keys(tenant, "ID 3"));
        Assert.AreEqual("value 1 lock 1", string.Join(' ', tenant.Call("CONFLICTS", "STATS").Items.Take(4).Select(static item => item.Text)));
        Assert.AreEqual(1, tenant.Call("CONFLICTS", "CLEAR").Integer);
        Assert.AreEqual("a:3 b:1 a:1", Keys(admin, ""));

        // Entries follow their keys.
        admin.Call("SWAPDB", "0", "1");
        Assert.AreEqual("a:3", Keys(tenant, ""));
    }

    [TestMethod]
    public async Task Log_SurvivesARestart_ButADamagedOneStopsNothing()
    {
        await using TestNode first = await StartAsync();
        await first.StopAsync();
        string file = Path.Combine(first.DataDirectory, "conflicts");
        foreach (string expected in (string[])["a:3 b:1 a:2 a:1", ""])
        {
            await using (TestNode next = await TestNode.StartAsync(Modules, ("MAREKVS_DATA_DIR", first.DataDirectory)))
            {
                using RespClient client = RespClient.Connect(next.Server.RespEndPoint!);
                Assert.AreEqual(expected, Keys(client, ""));
                Assert.Contains("conflicts_value:0\r\n", client.Call("INFO", "conflicts").Text);
            }

            await File.WriteAllBytesAsync(file, (await File.ReadAllBytesAsync(file))[..^3]);
        }
    }

    private static string Keys(RespClient client, string options) => string.Join(' ', client
        .Call(["CONFLICTS", "LIST", .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)]).Items[1].Items.Select(static entry => entry.Items[7].Text));

    private static async Task<TestNode> StartAsync()
    {
        TestNode node = await TestNode.StartAsync(Modules);
        foreach ((ulong id, int space, string key) in ((ulong, int, string)[])[(1, 0, "a:1"), (2, 0, "a:2"), (3, 0, "b:1"), (4, 1, "a:3")])
        {
            node.Get<ConflictRecorder>().OnConflict(new Conflict
            {
                Id = id,
                Kind = id == 2 ? ConflictKind.Lock : ConflictKind.Value,
                Key = StoredName.Of(space, Encoding.ASCII.GetBytes(key)),
                Type = "hash",
                Element = [.. "f"u8],
                Loser = new Dot(Stamp.FromUnixMilliseconds((long)id * 10_000), new Origin(1, 1)),
                Winner = new Dot(Stamp.FromUnixMilliseconds(((long)id * 10_000) + 5000), new Origin(2, 1)),
                Value = [.. "lost"u8],
                Length = 4,
                Deadline = 99_000,
            });
        }

        return node;
    }
}
