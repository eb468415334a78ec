using System.Text.Json.Nodes;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Json;

/// <summary>JSON.MERGE with matches inside each other, compared with merging them one by one, inner values first.</summary>
[TestClass]
public sealed class NestedMergeTests
{
    [TestMethod]
    [DataRow("*", 1)]
    [DataRow("a", 1)]
    [DataRow("a", 3000)]
    public async Task RandomPatches_MatchTheModel(string selector, int stringLength)
    {
        var random = new Random(stringLength);
        await using KeyspaceRunner runner = ModuleSet.Open();
        for (int round = 0; round < 500; round++)
        {
            var document = new JsonObject { ["a"] = Draw(random, 4, stringLength) };
            JsonNode? patch = Draw(random, 3, stringLength: 2);
            runner.Connection.RunArguments("JSON.SET", "k", "$", document.ToJsonString());

            Assert.AreEqual(Resp.Ok, runner.Connection.RunArguments("JSON.MERGE", "k", $"$..{selector}", patch?.ToJsonString() ?? "null"));

            MergeBelow(document, selector, patch);
            Assert.AreEqual(Resp.Bulk(document.ToJsonString()), runner.Run("JSON.GET k"), $"round {round}");
        }
    }

    private static JsonNode? Draw(Random random, int depth, int stringLength) => random.Next(depth == 0 ? 2 : 9) switch
    {
        0 => null,
        1 => new string((char)('p' + random.Next(9)), stringLength),
        2 => new JsonArray(Draw(random, depth - 1, stringLength)),
        _ => new JsonObject(random.GetItems(["a", "b", "c"], 3).Distinct().Select(name => KeyValuePair.Create(name, Draw(random, depth - 1, stringLength)))),
    };

    private static void MergeBelow(JsonNode? node, string selector, JsonNode? patch)
    {
        if (node is JsonArray array)
        {
            MergeBelow(array[0], selector, patch);
            array[0] = selector == "*" ? Merge(array[0], patch) : array[0]?.DeepClone();
        }

        foreach ((string name, JsonNode? member) in (node as JsonObject)?.ToArray() ?? [])
        {
            MergeBelow(member, selector, patch);
            if (selector == "*" || selector == name)
            {
                MergeMember(node!.AsObject(), name, patch);
            }
        }
    }

    private static JsonNode? Merge(JsonNode? target, JsonNode? patch)
    {
        if (patch is not JsonObject members)
        {
            return patch?.DeepClone();
        }

        JsonObject result = target?.DeepClone() as JsonObject ?? [];
        members.ToList().ForEach(member => MergeMember(result, member.Key, member.Value));
        return result;
    }

    private static void MergeMember(JsonObject parent, string name, JsonNode? patch)
    {
        if (patch is null)
        {
            parent.Remove(name);
        }
        else
        {
            parent[name] = Merge(parent[name], patch);
        }
    }
}
