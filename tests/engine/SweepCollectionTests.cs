namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class SweepCollectionTests
{
    private const int SliceBytes = 384 * 1024;

    /// <summary>The quarters of its allocations that survive each slice, and a <c>*</c> for each slice that collects.</summary>
    [TestMethod]
    [DataRow("4444", "****")]
    [DataRow("11111111111", "*.*...*...*")]
    [DataRow("000000000000000", "*.*...*.......*")]
    [DataRow("000444444", "*.*...***")]
    public void Look_CollectsLessOften_WhileLittleSurvives(string quarters, string expected)
    {
        char[] slices = [.. quarters.Select(static _ => '.')];
        (int slice, long surviving) = (0, 0);
        var collection = new SweepCollection(() => (slice + 1L) * SliceBytes, () =>
        {
            slices[slice] = '*';
            return Interlocked.Exchange(ref surviving, 0);
        });
        for (; slice < quarters.Length; slice++)
        {
            surviving += (quarters[slice] - '0') * SliceBytes / 4;
            collection.Look();
        }

        Assert.AreEqual(expected, new string(slices));
    }

    [TestMethod]
    public void Batch_OfRemovals_IsCollectedOnlyAfterItsCheckpoint()
    {
        (long allocated, int collections) = (0, 0);
        var collection = new SweepCollection(() => allocated, () => ++collections);

        for (int batch = 0; batch < 3; batch++)
        {
            for (int slice = 0; slice < 12; slice++)
            {
                allocated += SliceBytes;
                collection.Look(isInBatch: true);
            }

            Assert.AreEqual(batch, collections);
            collection.EndBatch();
        }
    }

    [TestMethod]
    public void Look_OnANewThread_CollectsOnlyAfterAnInterval()
    {
        (long allocated, int collections) = (100L * SliceBytes, 0);
        var collection = new SweepCollection(() => allocated, () => ++collections);
        collection.Look();
        collection.Restart();

        allocated = 0;
        collection.Look();
        Assert.AreEqual(1, collections);

        allocated = SliceBytes;
        collection.Look();
        Assert.AreEqual(2, collections);
    }
}
