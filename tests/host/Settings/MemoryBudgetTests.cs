using Marekvs.Abstractions.Storage;
using Marekvs.Host.Settings;

namespace Marekvs.Host.Tests.Settings;

[TestClass]
public sealed class MemoryBudgetTests
{
    private const long Megabyte = 1024 * 1024;
    private const long Machine = 65_536 * Megabyte;

    [TestMethod]
    [DataRow(192, 32)]
    [DataRow(256, 53)]
    [DataRow(2048, 512)]
    public void Limit_IsDividedCompletely(int limit, int keys)
    {
        var budget = new MemoryBudget(Machine, limit * Megabyte, GivenKeyBytes: 0);
        Assert.IsNull(budget.Conflict);
        Assert.AreEqual(limit * Megabyte, MemoryBudget.RuntimeBytes + budget.Store.Bytes + budget.HeapBytes);
        Assert.AreEqual(keys * Megabyte, budget.KeyBytes);
    }

    [TestMethod]
    public void MemoryMaxAlone_SetsATarget_ThatAGivenCacheRaises()
    {
        var budget = new MemoryBudget(Machine, LimitBytes: 0, 100 * Megabyte);
        Assert.AreEqual((290 * Megabyte, 0L), (budget.TargetBytes, budget.HeapBytes));
        Assert.IsGreaterThan(3200 * Megabyte, (budget with { StoreTaken = new StoreMemory(3000 * Megabyte, 0) }).TargetBytes);
    }

    [TestMethod]
    [DataRow(256, 0, 8, 8)]
    [DataRow(2048, 0, 120, 120)]
    [DataRow(256, 0, 120, 29)]
    [DataRow(256, 110, 120, 8)]
    [DataRow(192, 0, 504, 7)]
    public void StoreThreads_TakeFromTheHeap_WhatItCanSpare(int limit, int keys, int wanted, int given)
    {
        var without = new MemoryBudget(Machine, limit * Megabyte, keys * Megabyte);
        MemoryBudget budget = without with { StoreTaken = without.StoreOffer with { ThreadBytes = wanted * Megabyte } };
        Assert.AreEqual((given, without.HeapBytes), (budget.ThreadBytes / Megabyte, budget.HeapBytes + budget.ThreadBytes));
        Assert.AreEqual((without.TargetBytes, null, given == wanted), (budget.TargetBytes, budget.Conflict, budget.Shortfall is null));
        Assert.AreEqual((budget.ThreadBytes, false), (budget.StoreGrant.ThreadBytesMax, budget.StoreGrant.IsLimit));
    }

    [TestMethod]
    public void StoreSettings_ThatLeaveNoHeap_AreReplacedByTheShares()
    {
        var without = new MemoryBudget(Machine, 256 * Megabyte, GivenKeyBytes: 0);
        MemoryBudget budget = without with { StoreTaken = new StoreMemory(1024 * Megabyte, without.StoreOffer.WriteBufferBytes) };
        Assert.AreEqual((without.Store.Bytes, without.HeapBytes, true), (budget.Store.Bytes, budget.HeapBytes, budget.StoreGrant.IsLimit));
        Assert.Contains("(1046mb)", budget.Conflict!);
    }

    [TestMethod]
    public void StoreThreads_WithoutALimit_RaiseTheTarget()
    {
        var without = new MemoryBudget(Machine, LimitBytes: 0, 100 * Megabyte);
        MemoryBudget budget = without with { StoreTaken = without.StoreOffer with { ThreadBytes = 24 * Megabyte } };
        Assert.AreEqual((314 * Megabyte, without.HeapShareBytes, null), (budget.TargetBytes, budget.HeapShareBytes, budget.Shortfall));
    }

    [TestMethod]
    public void NoSetting_LimitsOnlyTheKeys()
    {
        var budget = new MemoryBudget(Machine, LimitBytes: 0, GivenKeyBytes: 0);
        Assert.AreEqual((0L, 0L, Machine / 4), (budget.TargetBytes, budget.HeapBytes, budget.KeyBytes));
    }

    [TestMethod]
    [DataRow(100, 0, 10, "needs at least 192mb")]
    [DataRow(256, 200, 10, "data in memory (200mb)")]
    [DataRow(256, 0, 128, "write buffers (128mb)")]
    public void TooSmallALimit_IsExplained(int limit, int keys, int cache, string expected)
    {
        var budget = new MemoryBudget(Machine, limit * Megabyte, keys * Megabyte) { StoreTaken = new StoreMemory(cache * Megabyte, 0) };
        Assert.Contains(expected, budget.Conflict ?? "");
    }
}
