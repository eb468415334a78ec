using System.Globalization;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Host.Tests.Following;
using Marekvs.Modules.RedisReplication.RdbReading;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Import;

/// <summary>Imported keys are sorted by partition on disk, as far as that has room.</summary>
[TestClass]
public sealed class ImportSortTests
{
    private const int Keys = 20_000;
    private const int MemoryBytes = 60_000;

    [TestMethod]
    public void Keys_ManyTimesTheMemory_ArriveInOnePass() => Assert.AreEqual(1, CountPasses(new SortSpace(() => new MemoryStream(), long.MaxValue)));

    [TestMethod]
    public void Keys_BeyondTheDiskLimit_ArriveInSeveralPasses() => Assert.AreEqual(3, CountPasses(new SortSpace(() => new MemoryStream(), (4 * MemoryBytes) + 1000)));

    [TestMethod]
    [DataRow(0)]
    [DataRow(100_000)]
    [DataRow(200_000)]
    [DataRow(540_000)]
    public void Keys_WhenTheDiskFillsUp_AllArrive(int diskBytes) =>
        Assert.IsGreaterThan(1, CountPasses(new SortSpace(() => new SmallDisk(diskBytes), long.MaxValue)));

    [TestMethod]
    public void Keys_WithoutAWritableDirectory_AllArrive()
    {
        using var directory = new TemporaryDirectory();
        Assert.IsGreaterThan(3, CountPasses(SortSpace.In(directory.Combine("missing"))));
        Assert.IsGreaterThan(3, CountPasses(new SortSpace(() => throw new UnauthorizedAccessException(), long.MaxValue)));
    }

    /// <summary>Checks that each key arrives once, and before a resumed import would skip it.</summary>
    /// <returns>How often the partitions were traversed.</returns>
    private static int CountPasses(SortSpace space)
    {
        using var file = new MemoryStream(HandMadeRdb.File("REDIS0009", [
            .. Enumerable.Range(0, Keys).SelectMany(
                key => key % 3 == 0 ? new object[] { RdbValueType.Set, $"{key}", 1, "m" } : [RdbValueType.String, $"{key}", $"{key}"]),
        ]));
        SortedSet<int> missing = [.. Enumerable.Range(0, Keys)];
        List<ushort> partitions = [];
        RdbCommands commands = null!;
        using (commands = new RdbCommands(file, Take) { SortedBytes = MemoryBytes, SortSpace = space })
        {
            commands.Send();
            Assert.AreEqual((Keys, Keys), (commands.ItemsSent, commands.Items));
        }

        Assert.IsEmpty(missing);
        return 1 + partitions.Zip(partitions.Skip(1)).Count(pair => pair.Second < pair.First);

        void Take(CommandArgs args)
        {
            Assert.IsLessThanOrEqualTo(missing.Min, commands.ItemsSent);
            if (args[0].SequenceEqual("RESTORE"u8))
            {
                Assert.IsTrue(missing.Remove(int.Parse(args[1], CultureInfo.InvariantCulture)));
            }

            for (int i = 1; i < args.Count && args[0].SequenceEqual("MSET"u8); i += 2)
            {
                Assert.IsTrue(args[i].SequenceEqual(args[i + 1]) && missing.Remove(int.Parse(args[i], CultureInfo.InvariantCulture)));
                partitions.Add(KeyAddress.PartitionOf(args[i]));
            }
        }
    }

    private sealed class SmallDisk(int bytes) : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            int written = (int)Math.Min(buffer.Length, bytes - Position);
            base.Write(buffer[..written]);
            if (written < buffer.Length)
            {
                throw new IOException("No space left on device");
            }
        }
    }
}
