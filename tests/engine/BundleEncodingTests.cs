using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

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
    [TestCategory(Tier.Integration)]
    public void RandomEdits_OfAView_ActAsInATree_AndSurviveEncoding()
    {
        int edited = 0;
        for (int seed = 0; seed < 600; seed++)
        {
            var random = new Random(seed);
            var style = new Style(random);
            ElementTree tree = RandomTree(random, style);
            for (int round = 0, encoded = 0; round < 6 && tree.CanEncode; round++, encoded = 0)
            {
                var view = new ElementTree(new BundleReader().Open(_types, BundleWriter.Encode(_types, tree)));
                for (int step = random.Next(1 << random.Next(7)); step >= 0 && view.CanEncode; step--)
                {
                    style = random.Next(40) == 0 ? new Style(random) : style;
                    Change(random, style, tree, view);
                    byte[] sought = random.Next(2) == 0 || tree.Count == 0 ? [(byte)random.Next(139, 152)] : tree.Select(random.Next(tree.Count)).Suffix;
                    Assert.AreEqual(tree.Rank(sought), view.Rank(sought), $"seed {seed}");
                    Assert.AreEqual(Describe(tree.SeekBefore(sought)), Describe(view.SeekBefore(sought)), $"seed {seed}");
                    if (view.CanEncode && random.Next(3) == 0 && encoded++ < 4)
                    {
                        edited += view.IsPacked ? 1 : 0;
                        view = new ElementTree(new BundleReader().Open(_types, BundleWriter.Encode(_types, view)));
                    }
                }

                Assert.AreEqual(Describe(tree), Describe(view), $"seed {seed}");
                view.Expand();
                Assert.AreEqual(Describe(tree), Describe(view), $"seed {seed}");
            }
        }

        Assert.IsGreaterThan(3000, edited);
    }

    [TestMethod]
    public void Edits_KeepTheirMarks_WhenTheViewIsExpanded()
    {
        ElementTree view = new(new BundleReader().Open(_types, BundleWriter.Encode(_types, Numbered(0, 100))));
        view.Replace(view.Select(7), view.Select(7).Suffix, Value(new Dot(new Stamp(Now + 500), new Origin(7)), [1]), ElementMarks.Dirty);
        byte[] suffix = view.Select(7).Suffix;

        view.Expand();

        CollectionAssert.AreEqual(suffix, view.TakeDirty().Select(static at => at.Suffix).Single());
        Assert.IsFalse(view.Select(8).Has(ElementMarks.Dirty));
    }

    [TestMethod]
    public void SlidingWindow_EncodedAfterEachStep_StaysAsSmallAsAFreshBundle()
    {
        byte[] bundle = BundleWriter.Encode(_types, Numbered(0, 100)).ToArray();
        for (int first = 1; first <= 1500; first++)
        {
            ElementTree view = new(new BundleReader().Open(_types, bundle));
            ElementTree.Position added = Numbered(first + 99, 1).First();
            view.Remove(view.First());
            view.Add(added.SuffixBytes, added.State, ElementMarks.None);
            bundle = BundleWriter.Encode(_types, view).ToArray();
        }

        Assert.AreEqual(Describe(Numbered(1500, 100)), Describe(ElementBundle.Expand(_types, bundle)));
        Assert.AreEqual(BundleWriter.Encode(_types, Numbered(1500, 100)).Length, bundle.Length);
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

    private static ElementTree Numbered(int first, int count)
    {
        var tree = new ElementTree();
        foreach (int i in Enumerable.Range(first, count))
        {
            var dot = new Dot(new Stamp(Now + ((ulong)i << Stamp.LogicalBits)), new Origin(7));
            Add(tree, Named, Encoding.ASCII.GetBytes($"id:{10_000 + i}"), Value(dot, Encoding.ASCII.GetBytes(new string('v', i % 7))));
        }

        return tree;
    }

    private static ElementTree RandomTree(Random random) => RandomTree(random, new Style(random));

    private static ElementTree RandomTree(Random random, Style style)
    {
        var tree = new ElementTree();
        for (int left = random.Next(1, 1 << random.Next(1, 8)); left > 0; left--)
        {
            (RecordKind kind, byte[] name, RecordState state) = style.Next(random);
            Add(tree, kind, name, state);
        }

        return tree;
    }

    /// <summary>Adds, replaces or removes the same element in some trees.</summary>
    private static void Change(Random random, Style style, params ElementTree[] trees)
    {
        (RecordKind kind, byte[] name, RecordState state) = style.Next(random);
        ElementTree.Position old = trees[0].Select(random.Next(2 * trees[0].Count));
        if (!old.IsValid || old.Tag == Hashed.Index!.Kind.Tag)
        {
            Array.ForEach(trees, tree => Add(tree, kind, name, state));
            return;
        }

        kind = old.Tag == Named.Tag ? Named : Hashed;
        (byte[] suffix, name, bool removes) = (old.Suffix, old.NameOf(kind).ToArray(), random.Next(2) == 0);
        (byte[]? entryWas, byte[]? entry) = (EntryOf(kind, name, old.State), removes ? null : EntryOf(kind, name, state));
        foreach (ElementTree tree in trees)
        {
            if (removes)
            {
                tree.Remove(tree.Find(suffix));
            }
            else
            {
                tree.Replace(tree.Find(suffix), suffix, state, ElementMarks.None);
            }

            if (!entry.AsSpan().SequenceEqual(entryWas))
            {
                tree.Remove(tree.Find(entryWas));
                AddEntry(tree, entry);
            }
        }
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
        AddEntry(tree, EntryOf(kind, name, state));
    }

    private static void AddEntry(ElementTree tree, byte[]? entry)
    {
        if (entry is not null)
        {
            tree.Add(entry, RecordState.Derived, ElementMarks.None);
        }
    }

    private static byte[]? EntryOf(RecordKind kind, byte[] name, RecordState state)
    {
        if (kind.Index is not { } index)
        {
            return null;
        }

        var suffix = new RecordWriter();
        ElementSuffix.Write(suffix, index.Kind, []);
        WriteEntry(name, state.ToValue(), suffix);
        return suffix.ToArray();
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

    /// <summary>What the elements of one collection have in common.</summary>
    private sealed class Style(Random choice)
    {
        private readonly int _names = choice.Next(7);
        private readonly int _payloads = choice.Next(7);
        private readonly int _kinds = choice.Next(3);
        private readonly int _origins = 1 << choice.Next(30);
        private readonly long _spread = 1L << choice.Next(56);
        private readonly int _forms = choice.Next(1, 4);

        public (RecordKind Kind, byte[] Name, RecordState State) Next(Random random)
        {
            var dot = new Dot(new Stamp(Now - (ulong)random.NextInt64(_spread)), new Origin((uint)random.Next(_origins) + 1));
            var inserted = new Stamp(dot.Stamp.Value - (ulong)random.Next(1, 1 << 20));
            RecordState state = random.Next(_forms) switch
            {
                0 => Value(dot, RandomBytes(random, _payloads, dot)),
                1 => Value(dot, RandomBytes(random, _payloads, dot)) with { Generation = inserted },
                _ => RecordState.Counter(dot, inserted, random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64)),
            };
            return ((_kinds == 2 ? random.Next(2) : _kinds) == 0 ? Named : Hashed, RandomBytes(random, _names, dot), state);
        }
    }
}
