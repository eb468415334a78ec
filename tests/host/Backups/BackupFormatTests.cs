using System.Security.Cryptography;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Backup.Format;
using Marekvs.Modules.Backup.Stores;
using Marekvs.Modules.Backup.Tools;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Backups;

[TestClass]
public sealed class BackupFormatTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly DirectoryStore _store;

    public BackupFormatTests() => _store = new DirectoryStore(_directory.Path);

    public void Dispose()
    {
        _store.Dispose();
        _directory.Dispose();
    }

    /// <summary>The frames were written by ZstdSharp.Port 0.9.1, as those of older backups.</summary>
    [TestMethod]
    [DataRow(0, "KLUv/SAAAQAA")]
    [DataRow(1, "KLUv/SAGMQAAcm93IDA7")]
    [DataRow(20_000, "KLUv/aBAEwIAhAQAEgYPEMClcOYM4O3TWmvKlPqoeAZt27YtSZIkuW3btkVEREQMNL4INL4ENL4ANL4MGl+q8YUaX6bxJTS+CBo/" +
        "LiBgM/IYjP5XZShwYIDhGHCAcYMZMs5ghowz2BDjDDbEuMEMMW4wQ8YZzJBxBhtinMGGGDcYQxLHIQ52OMRoXNFgREOGxgkNDhoGxBw2DwMKRQAACHIBADzTAyE=")]
    public void SealedFile_OfAnotherZstandardLibrary_Opens(int rows, string frame)
    {
        byte[] content = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(0, rows).Select(i => $"row {i % 50};")));

        CollectionAssert.AreEqual(content, SealedFile.Open(WithChecksum(Convert.FromBase64String(frame)), "file"));
        CollectionAssert.AreEqual(content, SealedFile.Open(SealedFile.Seal(content), "file"));
    }

    [TestMethod]
    public void SealedFile_WithATruncatedFrameAndAValidChecksum_IsReportedAsDamaged()
    {
        byte[] frame = SealedFile.Seal(new Random(1).GetItems("abcd"u8, 200))[SHA256.HashSizeInBytes..];
        for (int length = 1; length < frame.Length; length++)
        {
            byte[] file = WithChecksum(frame.AsSpan(0, length));
            Assert.StartsWith("file is damaged", Assert.ThrowsExactly<InvalidDataException>(() => SealedFile.Open(file, "file")).Message);
        }
    }

    [TestMethod]
    public void Layers_AfterRandomChanges_ReadAsTheLastRows_AndStayFew()
    {
        var random = new Random(1);
        SortedDictionary<string, string> rows = new(Enumerable.Range(0, 3000).ToDictionary(i => $"{i}", _ => $"{random.NextInt64()}"), StringComparer.Ordinal);
        Layer[] layers = [];
        List<int> depths = [];
        for (int round = 0; round < 40; round++)
        {
            Layer[] below = BackupRun.ChooseBase(layers);
            layers = [.. below, Write($"data/{round}", below, rows)];
            depths.Add(layers.Length);
            CollectionAssert.AreEqual(rows.ToList(), Read(layers), $"round {round}");
            for (int i = 0; i < 200; i++)
            {
                rows.Remove($"{random.Next(4000)}");
                rows[$"{random.Next(4000)}"] = i % 10 == 0 ? "" : $"{random.NextInt64()}";
            }
        }

        Assert.AreEqual(Limits.BackupLayersMax, depths.Max());
        Assert.Contains(1, depths.Skip(1), "heavy increments start a new full copy");
    }

    [TestMethod]
    public void Layer_OfUnchangedRows_HasNoFiles_AndRowsMayFillSeveralFiles()
    {
        SortedDictionary<string, string> rows = new(StringComparer.Ordinal) { ["a"] = new('a', Limits.BackupBlockBytes), ["b"] = "", ["c"] = "c" };
        Layer full = Write("data/1", [], rows);
        Layer same = Write("data/2", [full], rows);

        Assert.HasCount(2, full.Values);
        Assert.AreEqual(0, same.CountBytes());
        CollectionAssert.AreEqual(rows.ToList(), Read([full, same]));
    }

    [TestMethod]
    public void Prune_KeepsTheLayersAndTheArchiveOfTheNewestBackups_AndARunningOne()
    {
        var catalog = new Catalog(_store);
        string[] names = [.. Enumerable.Range(1, 5).Select(day => $"2026010{day}T000000Z")];
        Layer[] layers = [.. names.Select(name => Write(Catalog.PrefixOf(name, "run", 1), [], new() { [name] = name }))];
        Segment[] segments = [.. Enumerable.Range(3, 3).Select(i => new Segment("id", 1, new Stamp((ulong)i * 10), Stamp.Zero, Stamp.Zero, 0))];
        Array.ForEach(segments, segment => _store.Put(segment.Key, [1]));
        _store.Put("data/notes.txt", [1]);
        Manifest Backup(int index, params Layer[] used) => new(names[index], "id", (ulong)(index + 1) * 10, 16, 0, [], [new Source(1, [], [], 0, used, [])]);
        Array.ForEach([Backup(0, layers[0]), Backup(1, layers[0], layers[1]), Backup(3, layers[0], layers[3])], backup => Assert.IsTrue(catalog.TryAdd(backup)));

        catalog.Prune(keep: 1);

        Assert.AreEqual(names[3], catalog.ListNames().Single());
        Assert.IsTrue(catalog.HasFiles(catalog.Read(names[3])));
        Assert.AreEqual($"{names[0]} {names[3]} {names[4]} notes.txt", string.Join(' ', _store.List("data/").Select(file => file.Key.Split('/')[1]).Distinct()));
        Assert.AreEqual(segments[2], catalog.ListSegments("id").Single());
    }

    [TestMethod]
    public void Assign_GivesEachPartitionToOneNode_AndRefusesAMissingOne()
    {
        (PartitionSet even, PartitionSet low) = (PartitionSet.Where(partition => partition % 2 == 0), PartitionSet.Where(partition => partition < 100));

        Assert.AreEqual("2048 50 1998 0", string.Join(' ', ClusterCut.Assign([even, low, PartitionSet.All, even]).Select(share => share.Count)));
        Assert.ThrowsExactly<TransientException>(() => ClusterCut.Assign([even, low]));
    }

    /// <summary>A segment is node:after-through, with ! for a new data directory, ^node for a peer that is up, and +node@time for a received write.</summary>
    [TestMethod]
    [DataRow("1:5-15^2 1:15-25^2 2:8-22^1", "")]
    [DataRow("1:5-12 1:16-25", "1:12-16", DisplayName = "a lost segment")]
    [DataRow("1:14-25", "1:10-14", DisplayName = "archiving began after the backup")]
    [DataRow("1:5-25^2 2:5-15^1", "2:15-20", DisplayName = "a running node is behind")]
    [DataRow("1:5-25^2", "2:10-20", DisplayName = "a node does not archive")]
    [DataRow("1:5-25+2@14 2:5-15", "", DisplayName = "a node has stopped")]
    [DataRow("1:5-25+2@16 2:5-15", "2:15-20", DisplayName = "a node died with writes")]
    [DataRow("1:5-25^2+2@18 2:17-25!", "", DisplayName = "a node has joined")]
    [DataRow("1:5-25^2+2@13 2:5-12 2:17-25!", "2:12-17", DisplayName = "a node lost its disk")]
    public void Gaps_BetweenTenAndTwenty(string archive, string expected)
    {
        List<(Segment, SegmentHeader)> segments = [];
        foreach (string text in archive.Split(' '))
        {
            ushort[] numbers = [.. text.Split([':', '-', '^', '+', '@', '!'], StringSplitOptions.RemoveEmptyEntries).Select(ushort.Parse)];
            segments.Add((
                new Segment("id", numbers[0], new Stamp(numbers[2]), new Stamp(numbers[1]), new Stamp(numbers[2]), 0),
                new SegmentHeader(
                    "", text.Contains('!', StringComparison.Ordinal), text.Contains('^', StringComparison.Ordinal) ? [numbers[3]] : [],
                    text.Contains('+', StringComparison.Ordinal) ? [new(numbers[^2], numbers[^1], numbers[^1])] : [], [], null)));
        }

        Assert.AreEqual(expected, string.Join(' ', ArchiveGaps.Find(segments, new Stamp(10), new Stamp(20)).Select(gap => $"{gap.Node}:{gap.After.Value}-{gap.Through.Value}")));
    }

    [TestMethod]
    public void Time_NeedsAZone_AndIncludesItsMillisecond()
    {
        Assert.AreEqual(Stamp.FromUnixMilliseconds(3_600_251).Value - 1, BackupTools.ParseTime("1970-01-01 02:00:00.250+01:00").Value);
        foreach (string text in (string[])["2026-01-31T04:00:00", "2026-01-31", "yesterday", "1900-01-01T00:00:00Z", "2026-13-01T00:00:00Z"])
        {
            Assert.ThrowsExactly<InvalidDataException>(() => BackupTools.ParseTime(text), text);
        }
    }

    private static byte[] WithChecksum(ReadOnlySpan<byte> frame) => [.. SHA256.HashData(frame), .. frame];

    private Layer Write(string prefix, Layer[] below, SortedDictionary<string, string> rows)
    {
        var layer = new LayerWriter(_store, prefix, below, seed: 7);
        foreach ((string key, string value) in rows)
        {
            layer.Add(Encoding.ASCII.GetBytes(key), Encoding.ASCII.GetBytes(value));
        }

        return layer.Complete();
    }

    private List<KeyValuePair<string, string>> Read(Layer[] layers)
    {
        List<KeyValuePair<string, string>> rows = [];
        for (var reader = new LayerReader(_store, layers, readsValues: true); reader.MoveNext();)
        {
            rows.Add(new(Encoding.ASCII.GetString(reader.Key), Encoding.ASCII.GetString(reader.Value)));
        }

        return rows;
    }
}
