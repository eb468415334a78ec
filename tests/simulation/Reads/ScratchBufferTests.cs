using System.Reflection;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Reusable buffers exist per peer and per thread, outside every budget. So none may keep the size of its last message.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ScratchBufferTests
{
    private const BindingFlags Fields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    [TestMethod]
    [DataRow("SET", "", false)]
    [DataRow("HSET", " field", false)]
    [DataRow("SET", "", true)]
    public void LargeValue_AfterReplicationRemoteReadsAndRepair_IsInNoScratchBuffer(string command, string field, bool keepAll)
    {
        using var story = new Story(replicas: 2, keepAll: keepAll, exchangeFault: ExchangeFault.OvertakeStreams);
        string key = keepAll ? "key" : story.KeyOf(1);
        HashSet<string> large = [];
        foreach (int node in (int[])[1, 2, 3, 1])
        {
            story.Run(node, $"{command} {key}{field} {new string((char)('a' + node), 2 * Limits.ScratchBytesKept)}");
            story.Cluster.Run(50);
            Assert.AreEqual(3, Enumerable.Range(1, 3).Sum(reader => story.Run(reader, $"EXISTS {key}").Number));
            large.UnionWith(FindLargeWriters(story.Cluster.Nodes));
        }

        story.Cluster.Network.Holds = static (_, _, message) => message[0] == (byte)MessageKind.Batch;
        story.Run(1, $"{command} {{{key}}}repaired{field} {new string('v', 2 * Limits.ScratchBytesKept)}");
        story.Cluster.Await(() => story.Run(2, $"EXISTS {{{key}}}repaired").Number + story.Run(3, $"EXISTS {{{key}}}repaired").Number == 2);
        large.UnionWith(FindLargeWriters(story.Cluster.Nodes));

        Assert.IsEmpty(large, string.Join('\n', large));
    }

    /// <returns>The fields that refer to them.</returns>
    private static IEnumerable<string> FindLargeWriters(object root)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var open = new Stack<(object Item, FieldInfo? From)>([(root, null)]);
        while (open.TryPop(out var next))
        {
            foreach ((object? item, FieldInfo? from) in ReferencesOf(next.Item))
            {
                if (next.Item is RecordWriter && item is byte[] { Length: > Limits.ScratchBytesKept })
                {
                    yield return $"{next.From?.DeclaringType?.Name}.{next.From?.Name}";
                }
                else if (item?.GetType() is { } type && (type.IsArray || IsFollowed(type)) && seen.Add(item))
                {
                    open.Push((item, from));
                }
            }
        }
    }

    private static bool IsFollowed(Type type) => !type.IsEnum && type.Namespace?.Split('.') is ["Marekvs", ..] or ["System", "Collections", ..];

    private static IEnumerable<(object? Item, FieldInfo? From)> ReferencesOf(object item) => item switch
    {
        object?[] items => items.Select(static element => (element, (FieldInfo?)null)),
        _ => item.GetType().GetFields(Fields).Where(static field => !field.FieldType.IsValueType).Select(field => (field.GetValue(item), (FieldInfo?)field)),
    };
}
