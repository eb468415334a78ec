using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class BlockSlabsTests
{
    private readonly BlockSlabs _slabs = new();

    [TestMethod]
    [DataRow(1, 200, 20_000)]
    [DataRow(2, BlockSlabs.BlockBytesMax, 3_000)]
    public void Blocks_ThatComeAndGo_KeepWhatWasWritten(int seed, int bytesMax, int blocks)
    {
        var random = new Random(seed);
        var written = new List<(uint Block, int Length, byte Fill)>();
        for (int i = 0; i < 4 * blocks; i++)
        {
            if (written.Count < blocks && random.Next(100) < (i / blocks % 2 == 0 ? 90 : 30))
            {
                int length = random.Next(8, bytesMax + 1);
                uint block = _slabs.TryAllocate(length);
                Assert.AreNotEqual(0u, block);
                Assert.AreEqual(BlockSlabs.SizeFor(length), _slabs.At(block).Length);
                byte fill = (byte)random.Next(128);
                _slabs.At(block)[..length].Fill(fill);
                written.Add((block, length, fill));
            }
            else if (written.Count > 0)
            {
                int at = random.Next(written.Count);
                (uint block, int length, byte fill) = written[at];
                Assert.IsFalse(_slabs.At(block)[..length].ContainsAnyExcept(fill));
                _slabs.Free(block);
                written[at] = written[^1];
                written.RemoveAt(written.Count - 1);
            }
        }

        Assert.AreEqual(written.Count, written.DistinctBy(block => block.Block).Count());
        foreach ((uint block, int length, byte fill) in written)
        {
            Assert.IsFalse(_slabs.At(block)[..length].ContainsAnyExcept(fill));
        }
    }

    [TestMethod]
    public void Free_AllOfManySlabs_GivesThemBack()
    {
        var blocks = new List<uint>();
        while (_slabs.Slabs < 10)
        {
            blocks.Add(_slabs.TryAllocate(100));
        }

        blocks.ForEach(_slabs.Free);
        Assert.AreEqual(1, _slabs.Slabs, "one stays for the next that comes");
        Assert.AreNotEqual(0u, _slabs.TryAllocate(1000));
    }

    [TestMethod]
    [DataRow(1, 2)]
    [DataRow(5, 6)]
    [DataRow(6, 7)]
    public void TryJoin_SomeBlocksFree_MovesTheOthersTogether(int eighthsLeft, int slabsLeft)
    {
        var written = new Dictionary<uint, byte>();
        while (_slabs.Slabs < 10)
        {
            uint block = _slabs.TryAllocate(200);
            written.Add(block, (byte)(written.Count % 100));
            _slabs.At(block).Fill(written[block]);
        }

        foreach (uint block in written.Keys.Where((_, i) => i % 8 >= eighthsLeft).ToArray())
        {
            _slabs.Free(block);
            written.Remove(block);
        }

        int moved = 0;
        for (; _slabs.TryJoin(Move); moved = 0)
        {
            Assert.IsLessThanOrEqualTo(2000, moved, "moves under one lock hold");

            // Keys are rewritten between the steps.
            foreach (uint block in written.Keys.Where((_, i) => i % 100 == 0).ToArray())
            {
                uint next = _slabs.TryAllocate(200);
                _slabs.At(block).CopyTo(_slabs.At(next));
                _slabs.Free(block);
                Move(block, next);
            }
        }

        Assert.AreEqual(slabsLeft, _slabs.Slabs);
        foreach ((uint block, byte fill) in written)
        {
            Assert.IsFalse(_slabs.At(block).ContainsAnyExcept(fill));
        }

        void Move(uint from, uint to)
        {
            moved++;
            written.Add(to, written[from]);
            written.Remove(from);
        }
    }

    /// <summary>Growing collections pass through all sizes, and leave a slab of each behind.</summary>
    [TestMethod]
    [DataRow(0)]
    [DataRow(5)]
    public void TryJoin_OnlySlabOfEachSizeNearlyFree_ReturnsItsMemory(int blocksLeft)
    {
        long usedBytes = 0;
        for (int size = 512; size <= KeyBlock.CompactBytesMax; size += 64)
        {
            List<uint> blocks = [.. Enumerable.Range(0, 200).Select(_ => _slabs.TryAllocate(size))];
            blocks[..^blocksLeft].ForEach(_slabs.Free);
            usedBytes += blocksLeft * size;
        }

        int moved = 0;
        while (_slabs.TryJoin((_, _) => moved++))
        {
            Assert.IsLessThanOrEqualTo(57 * blocksLeft, moved);
        }

        Assert.AreEqual(usedBytes, _slabs.TouchedBytes);
    }

    [TestMethod]
    public void Block_OnceFreed_CannotBeUsed()
    {
        uint freed = _slabs.TryAllocate(100);
        uint kept = _slabs.TryAllocate(100);
        _slabs.Free(freed);
        Assert.ThrowsExactly<InvariantException>(() => _slabs.At(freed).Length);
        Assert.ThrowsExactly<InvariantException>(() => _slabs.Free(freed));
        Assert.AreEqual(104, _slabs.At(kept).Length);
        _slabs.Free(kept);
        Assert.ThrowsExactly<InvariantException>(() => _slabs.At(kept).Length);
    }

    /// <summary>Whoever prefetches keys holds no lock: blocks and slabs may go under its eyes.</summary>
    [TestMethod]
    public async Task Fetch_WhileSlabsComeAndGo_DoesNoHarm()
    {
        var isOver = new CancellationTokenSource();
        Task prefetcher = Task.Run(() =>
        {
            var random = new Random(4);
            while (!isOver.IsCancellationRequested)
            {
                var lines = new Prefetches(new nint[4]);
                _slabs.Fetch((uint)random.Next(1 << 21), bytes: 128, ref lines);
                lines.Issue();
            }
        });
        for (int round = 0; round < 30; round++)
        {
            List<uint> blocks = [.. Enumerable.Range(0, 5_000).Select(_ => _slabs.TryAllocate(1500))];
            blocks.ForEach(_slabs.Free);
        }

        await isOver.CancelAsync();
        await prefetcher;
        Assert.AreEqual(1, _slabs.Slabs, "one stays for the next that comes");
    }
}
