using System.Text;
using Marekvs.Modules.Tracking;

namespace Marekvs.Host.Tests.Tracking;

[TestClass]
[DoNotParallelize]
public sealed class TrackedKeysTests
{
    private const int Keys = 2000;
    private const int NameBytes = 10_000;

    [TestMethod]
    public void Names_ThatWereInvalidatedAfterAnEviction_AreNotKept()
    {
        var keys = new TrackedKeys(static _ => true);
        long before = GC.GetTotalMemory(forceFullCollection: true);
        for (int i = 0; i < Keys; i++)
        {
            keys.Add(Name(i), reader: 1);
        }

        for (int i = 0; i < Keys; i++)
        {
            _ = i < 100 ? keys.TakeAny(out _) : keys.Take(Name(i));
        }

        Assert.IsLessThan(keys.Bytes + (Keys * NameBytes / 4), GC.GetTotalMemory(forceFullCollection: true) - before);
        GC.KeepAlive(keys);
    }

    private static byte[] Name(int number) => Encoding.ASCII.GetBytes($"{number}".PadRight(NameBytes));
}
