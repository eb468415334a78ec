namespace Marekvs.Storage.Engine.Tests;

[TestClass]
public sealed class LedgerTableTests
{
    [TestMethod]
    public void Rows_PutAndRemovedAtRandom_AreThoseOfADictionary()
    {
        var random = new Random(1);
        ulong[] hashes = [0, .. Enumerable.Range(0, 200).Select(_ => (ulong)random.NextInt64())];
        var table = new LedgerTable();
        Dictionary<ulong, LedgerRow> model = [];
        for (uint step = 0; step < 10_000; step++)
        {
            // It grows and shrinks in turns.
            ulong hash = hashes[random.Next(hashes.Length)];
            if (random.Next(10) < (step / 1000 % 2 == 0 ? 9 : 1))
            {
                table.Put(model[hash] = new LedgerRow(hash, random.Next(1000), random.Next(2) == 0, step));
            }
            else
            {
                table.Remove(hash);
                model.Remove(hash);
            }

            Assert.IsTrue(model.Values.All(row => table.Find(row.Hash).Mark == row.Mark));
            Assert.AreEqual(
                (model.Count, model.Values.Count(row => row.IsVolatile), model.Values.Sum(row => row.Bytes)),
                (table.Count, table.VolatileCount, table.Bytes));
        }
    }
}
