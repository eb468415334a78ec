using Marekvs.Abstractions.Crdt;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Abstractions.Tests;

[TestClass]
public sealed class HeapRoomTests
{
    private const long Megabyte = 1024 * 1024;

    /// <summary>An eighth is kept for others: 64 MB.</summary>
    private const long HeapBytes = 512 * Megabyte;

    private readonly FakeTimeProvider _time = new();
    private long _live;
    private long _garbage;
    private int _collections;

    [TestMethod]
    public void Take_WhatFits_CollectsNothing()
    {
        HeapRoom room = Room(live: 100 * Megabyte, garbage: 100 * Megabyte);
        room.Take(248 * Megabyte);
        Assert.AreEqual(0, _collections);
    }

    [TestMethod]
    public void Take_MoreThanThereIs_IsRefused()
    {
        HeapRoom room = Room(live: 100 * Megabyte, garbage: 0);
        Assert.ThrowsExactly<InsufficientMemoryException>(() => room.Take(400 * Megabyte));
        Assert.IsFalse(room.Has(long.MaxValue / 2));
    }

    [TestMethod]
    public void Take_GarbageIsInTheWay_IsCollectedFirst()
    {
        HeapRoom room = Room(live: 100 * Megabyte, garbage: 300 * Megabyte);
        room.Take(200 * Megabyte);
        Assert.AreEqual(1, _collections);
    }

    [TestMethod]
    public void HasSome_LargeIsRefused_SmallGoesOn()
    {
        HeapRoom room = Room(live: 460 * Megabyte, garbage: 0);
        Assert.IsFalse(room.Has(Megabyte));
        Assert.IsTrue(room.HasSome);
        _live = 490 * Megabyte;
        Assert.IsFalse(room.HasSome);
    }

    [TestMethod]
    public void Has_AskedAgainWithNothingNew_CollectsOnce()
    {
        HeapRoom room = Room(live: 460 * Megabyte, garbage: 0);
        for (int i = 0; i < 100; i++)
        {
            Assert.IsFalse(room.Has(Megabyte));
        }

        Assert.AreEqual(1, _collections);
    }

    [TestMethod]
    public void Has_MuchWasLetGoSince_CollectsAgain()
    {
        HeapRoom room = Room(live: 460 * Megabyte, garbage: 0);
        Assert.IsFalse(room.Has(Megabyte));
        (_live, _garbage) = (100 * Megabyte, 360 * Megabyte);
        room.NoteGarbage();
        Assert.IsTrue(room.Has(Megabyte));
    }

    [TestMethod]
    public void Has_SomethingWasLetGoUnheard_CollectsAfterAWhile()
    {
        HeapRoom room = Room(live: 460 * Megabyte, garbage: 0);
        Assert.IsFalse(room.Has(Megabyte));
        (_live, _garbage) = (100 * Megabyte, 360 * Megabyte);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.IsTrue(room.Has(Megabyte));
    }

    [TestMethod]
    public void Has_CachedDataIsInTheWay_ReclaimsIt_EvenRightAfterACollection()
    {
        HeapRoom room = Room(live: 400 * Megabyte, garbage: 100 * Megabyte);
        room.Reclaimer = bytes =>
        {
            (_live, _garbage) = (_live - bytes, _garbage + bytes);
            return true;
        };
        Assert.IsTrue(room.Has(Megabyte));
        Assert.AreEqual(400 * Megabyte, _live);

        Assert.IsTrue(room.Has(100 * Megabyte));
        Assert.AreEqual(332 * Megabyte, room.Used);
    }

    [TestMethod]
    public void RecordWriter_GrowsBeyondTheRoom_IsRefusedAndKeepsWhatItHas()
    {
        var writer = new RecordWriter { Room = Room(live: 448 * Megabyte, garbage: 0) };
        writer.WriteBytes(new byte[1000]);
        Assert.ThrowsExactly<InsufficientMemoryException>(() => writer.Reserve((int)Megabyte));
        Assert.AreEqual(1000, writer.Length);
    }

    [TestMethod]
    public void RecordWriter_GrowsAgain_ReusesTheReleasedBufferOnlyWhileThereIsRoom()
    {
        var writer = new RecordWriter { Room = Room(live: 0, garbage: 0) };
        writer.Reserve((int)Megabyte);
        ReadOnlyMemory<byte> first = writer.WrittenMemory;
        writer.Clear();

        writer.WriteByte(7);
        writer.Reserve((int)Megabyte);
        Assert.IsTrue(first.Span.Overlaps(writer.Written));
        Assert.AreEqual(7, writer.Written[0]);

        writer.Clear();
        _live = HeapBytes;
        Assert.ThrowsExactly<InsufficientMemoryException>(() => writer.Reserve((int)Megabyte));
        GC.KeepAlive(first);
    }

    private HeapRoom Room(long live, long garbage)
    {
        (_live, _garbage) = (live, garbage);
        return new HeapRoom(HeapBytes, () => _live + _garbage, Collect, _time);
    }

    private void Collect()
    {
        _garbage = 0;
        _collections++;
    }
}
