namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class DiskRoomTests
{
    private const long Segment = 8 * 1024 * 1024;
    private const long Gigabyte = 1024 * 1024 * 1024;
    private const long Spare = 8 * Segment;

    private readonly DiskRoom _room;
    private long? _free = 100 * Segment;
    private long _unstored;
    private long _stored;
    private long _compaction;

    public DiskRoomTests()
    {
        _room = new DiskRoom(() => _free, () => _unstored, Segment);
        _room.Begin(Spare, () => _stored, () => _compaction);
    }

    [TestMethod]
    public void NextCompaction_KeepsItsSpace()
    {
        (_free, _stored, _compaction) = ((23 * Segment) + DiskRoom.BytesKept, 30 * Segment, 20 * Segment);
        Assert.AreEqual(Segment, _room.Grant(1));

        _compaction += 2 * Segment;
        Assert.AreEqual(0, _room.Grant(1));
    }

    /// <summary>Checkpoints and compactions run at random. A checkpoint releases all segments but the last.</summary>
    [TestMethod]
    public void Flood_UntilRefused_LeavesSpaceToCompactIt()
    {
        for (int seed = 0; seed < 1000; seed++)
        {
            var random = new Random(seed);
            (long disk, long journal, long last) = (random.NextInt64(4 * Segment, 40 * Segment), 0, 0);
            (_free, _unstored, _stored, _compaction) = (disk, 0, 0, 0);
            void Checkpoint() => (_stored, _compaction, _unstored, journal) = (_stored + _unstored, _compaction + _unstored, 0, last);
            for (long granted; (granted = _room.Grant(1)) > 0; _free = disk - _stored - journal)
            {
                (last, journal, _unstored) = (granted, journal + granted, _unstored + granted);
                _compaction = random.Next(8) == 0 ? 0 : _compaction;
                if (random.Next(2) == 0)
                {
                    Checkpoint();
                }
            }

            Checkpoint();
            Assert.IsGreaterThanOrEqualTo(_compaction + DiskRoom.BytesKept, disk - _stored - journal, $"seed {seed}");
        }
    }

    [TestMethod]
    public void RoomyDisk_DoesNotMeasureTheNextCompaction()
    {
        _room.Begin(Spare, static () => 40 * Segment, static () => throw new AssertFailedException("it was measured"));

        Assert.AreEqual(Segment, _room.Grant(1));
    }

    [TestMethod]
    public void LargeEntry_NeedsRoomInTheStoreAndItsCompactionToo()
    {
        (_free, _unstored) = ((10 * Segment) + DiskRoom.BytesKept, Segment);

        Assert.AreEqual(3 * Segment, _room.Grant(3 * Segment));
        Assert.AreEqual(0, _room.Grant((3 * Segment) + 1));
        Assert.IsFalse(_room.IsReclaimDue, "nothing was deleted");
    }

    [TestMethod]
    public void Reserve_IsSharedByCachedKeysAndRemovals()
    {
        (_stored, _free) = (8 * Gigabyte, (Gigabyte / 2) + (Segment / 4) + DiskRoom.BytesKept);
        Assert.AreEqual((0, true), (_room.Grant(1), _room.HasForCachedKeys));

        _free--;

        Assert.IsFalse(_room.HasForCachedKeys);
    }

    [TestMethod]
    public void LittleRoom_MakesSegmentsSmall()
    {
        _room.NoteDelete();
        _free = (2 * Segment) + DiskRoom.BytesKept - 1;

        Assert.AreEqual(Segment / 8, _room.Grant(1));
        Assert.IsFalse(_room.IsReclaimDue);
    }

    [TestMethod]
    [DataRow(8 * Gigabyte, Gigabyte)]
    [DataRow(1000 * Gigabyte, 2 * Gigabyte)]
    public void Headroom_IsAnEighthOfTheStore_UpToALimit(long stored, long headroom)
    {
        (_stored, _free) = (stored, headroom + Segment + (Segment / 8) + DiskRoom.BytesKept);
        Assert.AreEqual(Segment / 8, _room.Grant(1));

        _free--;
        Assert.AreEqual(0, _room.Grant(1));
    }

    [TestMethod]
    public void AfterADelete_AReclaimIsDue_OnceRoomWasMissed()
    {
        _room.NoteDelete();
        _free = Segment;
        Assert.IsFalse(_room.IsReclaimDue, "no room was missed");

        Assert.AreEqual(0, _room.Grant(1));
        Assert.IsTrue(_room.IsReclaimDue);

        _room.NoteReclaimed(_room.Deletes);
        Assert.IsFalse(_room.IsReclaimDue);
    }

    [TestMethod]
    public void DeleteWhileTheStoreReclaims_IsStillOwed()
    {
        long before = _room.Deletes;
        _room.NoteDelete();
        _room.NoteReclaimed(before);
        _free = 0;

        Assert.AreEqual(0, _room.Grant(1));
        Assert.IsTrue(_room.IsReclaimDue);
    }

    [TestMethod]
    public void OpenedOnAFullDisk_ReclaimsFirst_AndIsNotOpenedAgain()
    {
        _free = Segment;
        _room.Begin(Spare, () => _stored, () => _compaction);

        Assert.AreEqual(0, _room.Grant(1));
        Assert.IsTrue(_room.IsReclaimDue);
        Assert.IsFalse(_room.HasLessToStore);
    }

    [TestMethod]
    [DataRow(0L, false)]
    [DataRow(Segment, true)]
    [DataRow(Spare, true)]
    [DataRow(Spare + DiskRoom.BytesKept, false)]
    [DataRow(null, false)]
    public void AfterADelete_ToOpenTheStoreAgainHelps_WithLittleRoomOnly(long? free, bool helps)
    {
        _room.NoteDelete();
        _free = free;

        Assert.AreEqual(helps, _room.HasLessToStore);
    }
}
