namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class ElementRowsTests
{
    [TestMethod]
    public void Rows_ThatGrowInTheLargestBlock_KeepEveryElementWhenDetached()
    {
        var (blocks, rows) = (new BlockSlabs(), new ElementRows());
        uint block = blocks.TryAllocate(BlockSlabs.BlockBytesMax);
        Assert.IsTrue(rows.TryInsert(0, SuffixOf(0), RecordState.Derived, ElementMarks.None));
        rows.CopyTo(blocks.At(block)[..BlockSlabs.BlockBytesMax]);
        rows.Open(blocks, block, start: 0, BlockSlabs.BlockBytesMax);
        int count = 1;
        while (rows.TryInsert(count, SuffixOf(count), RecordState.Derived, ElementMarks.None))
        {
            count++;
        }

        rows.Detach();
        blocks.Free(block);

        Assert.IsGreaterThan(ElementRows.BytesMax * 9 / 10, rows.Length);
        for (int row = 0; row < count; row++)
        {
            CollectionAssert.AreEqual(SuffixOf(row), rows.SuffixAt(row).ToArray());
        }
    }

    private static byte[] SuffixOf(int row) => [1, (byte)row, .. new byte[100]];
}
