using System.Text;
using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Tests.Records;

[TestClass]
public sealed class ScratchMapTests
{
    [TestMethod]
    [DataRow(0, true)]
    [DataRow(50_000, true)]
    [DataRow(5_000_000, false)]
    public void RandomWrites_MatchADictionary(int bytesMax, bool spills)
    {
        var random = new Random(1);
        using var file = new MemoryStream();
        using var map = new ScratchMap(bytesMax, () => file);
        Dictionary<byte[], byte[]> model = new(BytesComparer.Instance);
        for (int step = 0; step < 20_000; step++)
        {
            byte[] key = Encoding.ASCII.GetBytes($"{random.Next(3000):#}");
            byte[] value = new byte[random.Next(2) * random.Next(200)];
            random.NextBytes(value);

            CollectionAssert.AreEqual(model.GetValueOrDefault(key), map.Find(key));
            Assert.AreEqual(!model.ContainsKey(key), map.Put(key, value));
            model[key] = value;
        }

        static string text(KeyValuePair<byte[], byte[]> entry) => $"{Convert.ToHexString(entry.Key)} {Convert.ToHexString(entry.Value)}";
        CollectionAssert.AreEquivalent(model.Select(text).ToArray(), map.Entries.Select(text).ToArray());
        Assert.AreEqual(spills, file.Length > 0);
    }
}
