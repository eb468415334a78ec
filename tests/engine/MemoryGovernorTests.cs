using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The governor's decisions, on a model of a process whose keys are all on the heap.</summary>
[TestClass]
public sealed class MemoryGovernorTests
{
    private const long Megabyte = 1024 * 1024;

    private readonly FakeTimeProvider _time = new();
    private readonly ModelProcess _process = new();
    private readonly MemoryGovernor _governor;
    private long _keyBytesMax;
    private long _reserveBytes;
    private long _dirtyBytes;
    private int _unloads;

    public MemoryGovernorTests()
    {
        _governor = new MemoryGovernor(_process, _time);
        _governor.Attach(() => (_process.Keys, _process.Keys), static _ => { }, () => _reserveBytes, Unload);
    }

    [TestMethod]
    [DataRow(50)]
    [DataRow(128)]
    [DataRow(4000)]
    public void Churn_StaysUnderTheTarget_WithFewCollections(int keyMegabytes)
    {
        SetTarget(keyMegabytes, keyMegabytes + 190);
        Assert.IsLessThan(keyMegabytes + 190, Write(20 * keyMegabytes));
        Assert.IsLessThan(200, _governor.Collections);
        Assert.IsGreaterThan(_keyBytesMax / 2, _process.Keys);
        Assert.AreEqual(keyMegabytes < 1000, _process.Compactions > 0, "only a small heap is compacted");
    }

    [TestMethod]
    public void Keys_MakeRoomForOtherMemory_AndGetItBack()
    {
        SetTarget(128, 318);
        _process.Other += 70 * Megabyte;
        Assert.IsLessThan(318, Write(500));
        Assert.IsLessThan(80 * Megabyte, _process.Keys);

        _process.Other -= 70 * Megabyte;
        for (int second = 0; second < 60; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            _governor.Check(0);
        }

        Assert.IsGreaterThan(_keyBytesMax, _governor.KeyCeiling);
    }

    [TestMethod]
    public void TargetOutOfReach_CausesNoStormOfCollections()
    {
        SetTarget(30, 220);
        _process.Other = 300 * Megabyte;
        Write(1000);
        Assert.IsLessThan(15, _governor.Collections);
        Assert.AreEqual(_keyBytesMax / 3, _process.Keys);
    }

    [TestMethod]
    public void Shortage_BeginsWhenKeysCannotMakeRoom_AndEndsWhenTheyHaveIt()
    {
        List<bool> changes = [];
        _governor.ShortageChanged += (_, _) => changes.Add(_governor.IsShort);
        SetTarget(60, 256);
        Write(500);
        Assert.IsEmpty(changes);

        _process.Other += 70 * Megabyte;
        Write(500);
        _process.Other -= 70 * Megabyte;
        Write(500);
        Assert.AreEqual("True False", string.Join(' ', changes));
    }

    [TestMethod]
    public void KeysOnTheHeap_LeaveRoomForTheirCheckpoint()
    {
        _keyBytesMax = 100 * Megabyte;
        _governor.SetTarget(1000 * Megabyte, Megabyte, Megabyte, heapKeyBytesMax: 40 * Megabyte);
        Write(500);
        Assert.IsInRange(40, 41, _process.Keys / Megabyte);
    }

    [TestMethod]
    public void Keys_LeaveRoomForTheNextCheckpointBatch()
    {
        SetTarget(128, 318);
        _reserveBytes = 90 * Megabyte;
        Write(2000);
        _process.Compact();
        Assert.IsLessThan(318 * Megabyte, _process.ResidentBytes + _reserveBytes);
    }

    [TestMethod]
    public void LargeAllocations_OfThreadsThatCheckTogether_StayUnderTheTarget()
    {
        const long Bytes = 9 * Megabyte;
        SetTarget(50, 240);
        Write(20);
        for (int round = 0; round < 100; round++)
        {
            int threads = Math.Min(5, 1 + (round / 10));
            _time.Advance(TimeSpan.FromMilliseconds(50));
            Enumerable.Repeat(Bytes, threads).ToList().ForEach(_governor.Check);
            _process.CommittedBytes = _process.HeapBytes += threads * Bytes;
            Assert.IsLessThan(240 * Megabyte, _process.ResidentBytes);
        }
    }

    [TestMethod]
    public void FreeNativeMemory_IsReturnedWithoutStoppingClients()
    {
        SetTarget(50, 240);
        for (int tick = 0; tick < 500; tick++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            _process.FreeNative += Megabyte;
            _governor.Check(0);
            Assert.IsLessThan(240 * Megabyte, _process.ResidentBytes);
        }

        Assert.AreEqual(0, _process.Compactions);
    }

    [TestMethod]
    public void Reclaim_UnloadsKeys_UnlessThatCannotBeEnough()
    {
        SetTarget(60, 256);
        _process.Keys = 60 * Megabyte;

        Assert.IsFalse(_governor.Reclaim(41 * Megabyte));
        Assert.AreEqual(60 * Megabyte, _process.Keys);
        Assert.IsTrue(_governor.Reclaim(5 * Megabyte));
        Assert.AreEqual(45 * Megabyte, _process.Keys);
        Assert.IsTrue(_governor.Reclaim(20 * Megabyte));
        Assert.AreEqual(20 * Megabyte, _process.Keys);
    }

    [TestMethod]
    public void Reclaim_OfDirtyKeys_IsRetriedOnlyAfterAWhile()
    {
        SetTarget(60, 256);
        _process.Keys = _dirtyBytes = 60 * Megabyte;
        Assert.IsFalse(_governor.Reclaim(Megabyte));
        Assert.IsFalse(_governor.Reclaim(Megabyte));
        Assert.AreEqual(1, _unloads);
        Assert.AreEqual(20 * Megabyte, _governor.KeyCeiling);

        _dirtyBytes = 0;
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.IsTrue(_governor.Reclaim(Megabyte));
    }

    private void Unload() => (_process.Keys, _unloads) = (Math.Max(_dirtyBytes, Math.Min(_process.Keys, _governor.KeyCeiling)), _unloads + 1);

    private void SetTarget(int keyMegabytes, int targetMegabytes)
    {
        _keyBytesMax = keyMegabytes * Megabyte;
        _governor.SetTarget(targetMegabytes * Megabyte, Megabyte, _keyBytesMax / 3);
    }

    /// <returns>The peak RSS in megabytes.</returns>
    private long Write(int megabytes)
    {
        long peak = 0;
        for (int i = 0; i < megabytes; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(10));
            _governor.Check(Megabyte);
            _process.HeapBytes += Megabyte;
            _process.CommittedBytes = Math.Max(_process.CommittedBytes, _process.HeapBytes);
            _process.Keys = Math.Min(_process.Keys + Megabyte, Math.Min(_keyBytesMax, _governor.KeyCeiling));
            peak = Math.Max(peak, _process.ResidentBytes);
        }

        return peak / Megabyte;
    }

    private sealed class ModelProcess : IProcessMemory
    {
        public long Other { get; set; } = 140 * Megabyte;

        public long FreeNative { get; set; }

        public long Keys { get; set; }

        public int Compactions { get; private set; }

        public long ResidentBytes => Other + FreeNative + CommittedBytes;

        public long HeapBytes { get; set; }

        public long CommittedBytes { get; set; }

        public void CollectYoung(long budgetBytes)
        {
            // All garbage of the model is old.
        }

        public void Compact() => (CommittedBytes, HeapBytes, Compactions) = (Keys, Keys, Compactions + 1);

        public void TrimInBackground() => FreeNative = 0;

        public void CollectInBackground() => HeapBytes = Keys;
    }
}
