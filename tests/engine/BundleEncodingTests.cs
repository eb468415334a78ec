using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class BundleEncodingTests
{
    private const ulong Now = 0x01941F297C000000;

    private static readonly RecordKind Named = new(140, "named");
    private static readonly RecordKind Hashed = new(150, "hashed", index: new RecordIndex(145, "by value", WriteEntry))
    {
        Order = ElementOrder.ByHash,
    };

    private readonly KeyTypeCatalog _types = new();

    public BundleEncodingTests() => _types.TryAdd(new KeyType("test", order: 200, isSingle: false, static _ => "", Named, Hashed));

    [TestMethod]
    public void RandomElements_ComeBackUnchanged_ExpandedOrThroughAView()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            ElementTree tree = RandomTree(new Random(seed));
            byte[] bundle = BundleWriter.Encode(_types, tree).ToArray();
            var view = new ElementTree(new BundleReader().Open(_types, bundle));
            foreach (byte[] sought in (byte[][])[[], [140], [145, 9], [146], [151], tree.Select(seed % tree.Count).Suffix])
            {
                Assert.AreEqual(tree.Rank(sought), view.Rank(sought));
                Assert.AreEqual(Describe(tree.Find(sought)), Describe(view.Find(sought)));
                Assert.AreEqual(Describe(tree.SeekBefore(sought)), Describe(view.SeekBefore(sought)));
            }

            Assert.AreEqual(Describe(tree), Describe(view), $"seed {seed}");
            Assert.AreEqual(Describe(tree), Describe(ElementBundle.Expand(_types, bundle)), $"seed {seed}");
        }
    }

    [TestMethod]
    public void DamagedBundle_IsRefusedAsSuch_OrStillDecodes()
    {
        var random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 400; i++)
        {
            byte[] bundle = BundleWriter.Encode(_types, RandomTree(random)).ToArray();
            Assert.ThrowsExactly<RecordFormatException>(() => ElementBundle.Expand(_types, bundle.AsSpan(..^1)));
            bundle[random.Next(Math.Min(60, bundle.Length))] = (byte)random.Next();
            try
            {
                ElementBundle.Expand(_types, bundle);
            }
            catch (RecordFormatException)
            {
                refused++;
            }
        }

        Assert.IsGreaterThan(0, refused);
    }

    [TestMethod]
    public void Bundle_OfNumberedElements_HasTheseBytes()
    {
        var tree = new ElementTree();
        for (uint i = 0; i < 6; i++)
        {
            Add(tree, Named, Encoding.ASCII.GetBytes($"f{10 + i}"), Value(new Dot(new Stamp(Now + i), new Origin(7)), [0xAA, (byte)(16 * i)]));
        }

        const string ZeroToFive = "88C602";
        Assert.AreEqual(
            "0500007C291F9401" + "07000000" + "8C06" + "021E" + "0300" + ZeroToFive + "01000166" + "030A" + ZeroToFive +
            "020101AA" + "830400" + ZeroToFive,
            Convert.ToHexString(BundleWriter.Encode(_types, tree)));
    }

    private static ElementTree RandomTree(Random random)
    {
        var tree = new ElementTree();
        (int names, int payloads, int kinds, int origins) = (random.Next(7), random.Next(7), random.Next(3), 1 << random.Next(30));
        (long spread, int forms) = (1L << random.Next(56), random.Next(1, 4));
        for (int left = random.Next(1, 1 << random.Next(1, 8)); left > 0; left--)
        {
            var dot = new Dot(new Stamp(Now - (ulong)random.NextInt64(spread)), new Origin((uint)random.Next(origins) + 1));
            var inserted = new Stamp(dot.Stamp.Value - (ulong)random.Next(1, 1 << 20));
            RecordState state = random.Next(forms) switch
            {
                0 => Value(dot, RandomBytes(random, payloads, dot)),
                1 => Value(dot, RandomBytes(random, payloads, dot)) with { Generation = inserted },
                _ => RecordState.Counter(dot, inserted, random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64)),
            };
            Add(tree, (kinds == 2 ? random.Next(2) : kinds) == 0 ? Named : Hashed, RandomBytes(random, names, dot), state);
        }

        return tree;
    }

    private static byte[] RandomBytes(Random random, int style, Dot dot) => style switch
    {
        0 => [],
        1 => Encoding.ASCII.GetBytes($"id:1{random.NextInt64() >> random.Next(4, 64)}"),
        2 => Encoding.ASCII.GetBytes(random.Next(20) > 0
            ? $"{random.Next(1000)}"
            : random.GetItems(["", "-1", "007", "+1", "1 ", "18446744073709551616"], 1)[0]),
        3 => random.GetItems<byte>([0, 0x80, 0xFF], 8),
        4 => random.GetItems("ab01"u8, random.Next(200)),
        5 => Convert.FromHexString(random.Next(2) == 0
            ? $"52{dot.Stamp.Value:X16}{dot.Origin.Value:X8}{random.Next(256):X4}"
            : $"4C{~dot.Stamp.Value:X16}{~dot.Origin.Value:X8}80"),
        _ => RandomBytes(random, random.Next(style), dot),
    };

    private static RecordState Value(Dot dot, byte[] payload) =>
        new() { Payload = payload, Length = payload.Length, Stamp = dot.Stamp, Origin = dot.Origin };

    private static void Add(ElementTree tree, RecordKind kind, byte[] name, RecordState state)
    {
        var suffix = new RecordWriter();
        ElementSuffix.Write(suffix, kind, name);
        if (tree.Find(suffix.Written).IsValid)
        {
            return;
        }

        tree.Add(suffix.Written, state, ElementMarks.None);
        if (kind.Index is { } index)
        {
            ElementSuffix.Write(suffix, index.Kind, []);
            WriteEntry(name, state.ToValue(), suffix);
            tree.Add(suffix.Written, RecordState.Derived, ElementMarks.None);
        }
    }

    private static void WriteEntry(ReadOnlySpan<byte> element, in ElementValue value, RecordWriter entry)
    {
        entry.WriteByte((byte)value.Payload.Length);
        entry.WriteBytes(element);
    }

    private static string Describe(ElementTree tree) => string.Join('\n', Enumerable.Range(0, tree.Count).Select(i => Describe(tree.Select(i))));

    private static string Describe(ElementTree.Position at)
    {
        if (!at.IsValid)
        {
            return "none";
        }

        var record = new RecordWriter();
        at.State.Write(record);
        record.WriteBytes(at.ToValue().Payload);
        return $"{Convert.ToHexString(at.SuffixBytes)} {Convert.ToHexString(record.Written)} {at.Inserted.Value} {at.ToValue().Dot.Stamp.Value}";
    }
}
