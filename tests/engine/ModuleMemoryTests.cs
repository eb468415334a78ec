using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class ModuleMemoryTests : IAsyncDisposable, IMemoryConsumer
{
    private const long Budget = 4_000_000;

    private readonly ModuleServices _memory = new();
    private readonly List<long> _pressure = [];
    private readonly KeyspaceRunner _runner;

    public ModuleMemoryTests()
    {
        _memory.Register([this]);
        _runner = new KeyspaceRunner(new RunnerSettings(MemoryMax: Budget) { RunsInline = true, Modules = _memory }, new SortedStore(), new StringsModule());
    }

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    void IMemoryConsumer.OnMemoryPressure(long excessBytes)
    {
        _pressure.Add(excessBytes);
        _memory.Release(excessBytes);
    }

    [TestMethod]
    public void Reservations_EndAtHalfOfTheBudget()
    {
        Assert.AreEqual((false, true, false), (_memory.TryReserve(long.MaxValue), _memory.TryReserve(Budget / 2), _memory.TryReserve(1)));
        _memory.Release(10);
        Assert.AreEqual((false, true), (_memory.TryReserve(11), _memory.TryReserve(10)));
        Assert.ThrowsExactly<ArgumentOutOfRangeException>(() => _memory.Release(Budget));
        Assert.ThrowsExactly<ArgumentOutOfRangeException>(() => _memory.TryReserve(-1));
    }

    [TestMethod]
    public async Task Reservation_UnloadsKeys_AlsoOnAnIdleNode()
    {
        for (int i = 0; i < 3000; i++)
        {
            _runner.Run($"SET k{i} {new string('v', 1000)}");
        }

        await _runner.Keyspace.CheckpointAsync();
        Assert.IsGreaterThan(Budget * 3 / 4, _runner.Keyspace.Statistics.ResidentBytes);

        Assert.IsTrue(_memory.TryReserve(Budget / 2));
        await _runner.Keyspace.TickAsync();
        Assert.IsLessThanOrEqualTo(Budget / 2, _runner.Keyspace.Statistics.ResidentBytes);
        Assert.AreEqual(3000, _runner.Keyspace.KeyCount);
        Assert.IsEmpty(_pressure);
    }

    [TestMethod]
    public async Task LowerBudget_OrAShortProcess_AsksForTheExcess()
    {
        Assert.IsTrue(_memory.TryReserve(Budget / 2));
        _runner.Keyspace.MemoryMax = Budget / 2;
        await _runner.Keyspace.TickAsync();
        await _runner.Keyspace.TickAsync();

        _runner.Keyspace.Data.Memory.Ceiling = 200_000;
        await _runner.Keyspace.TickAsync();
        CollectionAssert.AreEqual(new long[] { 1_000_000, 400_000 }, _pressure);
    }
}
