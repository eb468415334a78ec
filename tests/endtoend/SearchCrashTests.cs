using Marekvs.Abstractions.Resp;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd;

[TestClass]
[TestCategory(Tier.Extended)]
public sealed class SearchCrashTests
{
    [TestMethod]
    public async Task Kill9_KeepsTheIndex_WithoutARebuild()
    {
        using var data = new TemporaryDirectory();
        var model = new SearchModel(seed: 5, keys: 400);
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path, MemoryMax = "8mb" });
        using (RedisConnection client = node.ConnectRaw())
        {
            // A rebuild would lose the count of this failure.
            model.CreateIndex(client);
            SearchModel.Call(client, "HSET", "doc:bad", "n", "none");
            Assert.AreEqual(1, FailuresOf(client));
            SearchModel.Call(client, "DEL", "doc:bad");
            model.Write(client, 500);
            model.Check(client, count: 5);
            SearchModel.Call(client, "SAVE");
        }

        for (int round = 0; round < TestSize.Of(3, whenLong: 30); round++)
        {
            using (RedisConnection client = node.ConnectRaw())
            {
                model.Write(client, 200);
                model.Check(client, count: round % 2);
                model.Write(client, 100);
            }

            node.Kill();
            await node.RestartAsync();
            using RedisConnection again = node.ConnectRaw();
            model.Check(again, count: 10);
            Assert.AreEqual(1, FailuresOf(again));
        }
    }

    private static long FailuresOf(RedisConnection client)
    {
        IReadOnlyList<RespValue> info = SearchModel.Call(client, "FT.INFO", "model").Items!;
        return info.SkipWhile(item => item.Text != "hash_indexing_failures").ElementAt(1).Number;
    }
}
