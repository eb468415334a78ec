using Marekvs.Abstractions;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The disk's reserve is kept from other programs, and not from the node.</summary>
[TestClass]
[TestCategory(Tier.Quick)]
public sealed class BallastTests
{
    private const long Segment = 8 * 1024 * 1024;
    private const long Stored = 80 * Segment;
    private const long Reserve = (Stored / 8) + (2 * Segment) + DiskRoom.BytesKept;

    private readonly Disk _disk = new() { Free = 1000 * Segment };
    private readonly DiskRoom _room;
    private long _stored = Stored;
    private long _compaction;

    public BallastTests() => _room = Open(_disk);

    [TestMethod]
    public void Reserve_CoversTheNextCheckpointAndCompaction_UnlessThereIsLittleData()
    {
        Assert.AreEqual(Reserve, _room.MeasureReserve(aheadBytes: 0));

        _compaction = Stored / 2;
        Assert.AreEqual(_compaction + (2 * Segment) + DiskRoom.BytesKept, _room.MeasureReserve(aheadBytes: 0));

        (_stored, _compaction) = (Limits.BallastDataBytesMin - 1, 0);
        Assert.AreEqual(0, _room.MeasureReserve(aheadBytes: 0));
        Assert.IsGreaterThan(0, _room.MeasureReserve(aheadBytes: 1));
    }

    [TestMethod]
    public void RoomyDisk_KeepsItWhileTheNodeWrites()
    {
        _room.ReleaseBallastIfShort();
        _room.HoldBallast(Reserve);
        _room.ReleaseBallastIfShort();
        Assert.AreEqual(Reserve, _disk.Bytes);

        _room.HoldBallast(Segment);
        Assert.AreEqual(Segment, _disk.Bytes);
    }

    [TestMethod]
    public void FullDisk_ReleasesItForRemovalsOnly_AndRetakesWhatIsLeft()
    {
        _room.HoldBallast(Reserve);
        _disk.Free = 0;
        _room.HoldBallast(Reserve);
        Assert.AreEqual((0, Reserve), (_room.Grant(1), _disk.Bytes));

        _room.ReleaseBallastIfShort(Segment);
        _room.HoldBallast(Reserve);
        Assert.AreEqual(Reserve, _disk.Free);

        _disk.Free -= Segment;
        _room.HoldBallast(Reserve);
        Assert.IsInRange(1, Segment / 2, _disk.Free);
    }

    [TestMethod]
    [DataRow(0, Reserve - DiskRoom.BytesKept)]
    [DataRow(2 * Segment, 0)]
    public void FullDisk_ReleasesLittleForASmallCheckpoint(long changed, long held)
    {
        _room.HoldBallast(Reserve);
        _disk.Free = 0;

        _room.ReleaseBallastForCheckpoint(changed);

        Assert.AreEqual(held, _disk.Bytes);
    }

    [TestMethod]
    public void Grants_AreTheSameAsWithoutIt_AndCanBeWritten()
    {
        var random = new Random(1);
        for (int i = 0; i < 10_000; i++)
        {
            (long free, long wanted, _compaction) = (random.NextInt64(100 * Segment), random.NextInt64(1, 10 * Segment), random.NextInt64(Stored / 2));
            var (plain, disk) = (new Disk { Free = free }, new Disk { Free = free });
            DiskRoom room = Open(disk);
            room.HoldBallast(room.MeasureReserve(aheadBytes: 0));

            long granted = room.Grant(wanted);

            Assert.AreEqual(Open(plain).Grant(wanted), granted);
            Assert.IsTrue(granted == 0 || disk.Free >= (3 * granted) + _compaction, $"case {i}");
        }
    }

    [TestMethod]
    [OSCondition(OperatingSystems.Linux)]
    public void File_HasNoName()
    {
        using var directory = new TemporaryDirectory();
        using Ballast ballast = Ballast.TryCreate(directory.Path) ?? throw Prerequisites.Missing("a file system that writes in place");
        ballast.Resize(2 * Segment);
        ballast.Resize(Segment);

        Assert.AreEqual(Segment, ballast.Bytes);
        Assert.IsEmpty(Directory.GetFileSystemEntries(directory.Path));
    }

    private DiskRoom Open(Disk disk)
    {
        var room = new DiskRoom(() => disk.Free, static () => Segment, Segment, disk);
        room.Begin(spareBytes: 0, () => _stored, () => _compaction);
        return room;
    }

    private sealed class Disk : IBallast
    {
        public long Free { get; set; }

        public long Bytes { get; private set; }

        public void Resize(long bytes)
        {
            (Free, Bytes) = (Free + Bytes - bytes, bytes);
            Assert.IsGreaterThanOrEqualTo(0, Free);
        }
    }
}
