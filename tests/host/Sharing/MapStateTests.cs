using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Coordination;

namespace Marekvs.Host.Tests.Sharing;

[TestClass]
public sealed class MapStateTests
{
    /// <summary>Stamps, nodes, keys and values are so few that states often have the same of each.</summary>
    [TestMethod]
    public void Join_IsTheSameInWhateverOrder_AndHoweverOften()
    {
        for (int seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            (MapState a, MapState b, MapState c) = (Any(random), Any(random), Any(random));
            string together = Show(a.Join(b).Join(c));
            Assert.AreEqual(together, Show(c.Join(a.Join(b))), $"seed {seed}");
            Assert.AreEqual(together, Show(a.Join(b.Join(c))), $"seed {seed}");
            MapState all = a.Join(b).Join(c);
            Assert.AreSame(all, all.Join(b), $"seed {seed}");
            Assert.AreEqual(all.Hash, b.Join(c).Join(a).Hash, $"seed {seed}");
        }
    }

    [TestMethod]
    public void Written_ReadsAsItWas()
    {
        for (int seed = 0; seed < 200; seed++)
        {
            MapState state = Any(new Random(seed));
            Assert.AreEqual(Show(state), Show(MapState.Read(Bytes(state))));
            Assert.AreEqual(state.Hash, MapState.Read(Bytes(state)).Hash);
        }
    }

    [TestMethod]
    public void Read_OfWhatIsNoState_Throws()
    {
        byte[] whole = Bytes(Set("key", "value", 1, 1).Join(Set("other", null, 2, 1)));
        for (int length = 0; length < whole.Length; length++)
        {
            Assert.ThrowsExactly<RecordFormatException>(() => MapState.Read(whole.AsSpan(0, length)));
        }

        Assert.ThrowsExactly<RecordFormatException>(() => MapState.Read([.. whole, 0]));
    }

    [TestMethod]
    public void Join_ForgetsTheOldestOfTooManyRemovedKeys()
    {
        MapState state = MapState.Of(
            Enumerable.Range(0, Limits.SharedMapRemovedMax).Select(i => Removal($"new {i}")), new Stamp(9), 1);
        state = Set("old", null, 3, 1).Join(state);
        Assert.IsEmpty(state.Entries);
        Assert.HasCount(1, state.Join(Set("old", "back", 2, 1)).Entries, "nobody remembers that it was removed");
        Assert.IsEmpty(state.Join(Set("new 7", "back", 2, 1)).Entries);
    }

    private static MapState Any(Random random)
    {
        MapState state = MapState.Empty;
        for (int i = random.Next(4); i > 0; i--)
        {
            string? value = random.Next(3) == 0 ? null : $"{random.Next(2)}";
            state = state.Join(Set($"{random.Next(3)}", value, (ulong)random.Next(3), (ushort)random.Next(2)));
        }

        return state;
    }

    private static MapState Set(string key, string? value, ulong stamp, ushort node) => MapState.Of(
        [KeyValuePair.Create(Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value))],
        new Stamp(stamp), node);

    private static KeyValuePair<byte[], byte[]?> Removal(string key) =>
        KeyValuePair.Create(Encoding.UTF8.GetBytes(key), (byte[]?)null);

    private static string Show(MapState state) => string.Join(
        ", ",
        state.Entries.Select(e => $"{Encoding.UTF8.GetString(e.Key)}={Encoding.UTF8.GetString(e.Value)}").Order());

    private static byte[] Bytes(MapState state)
    {
        var writer = new RecordWriter();
        state.Write(writer);
        return writer.ToArray();
    }
}
