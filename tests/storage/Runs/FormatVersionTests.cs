using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine;
using Marekvs.Storage.RocksDb;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Storage.Tests.Runs;

/// <summary>The program of format 3 knows no runs, and opens stores up to version 13.</summary>
[TestClass]
public sealed class FormatVersionTests
{
    private static readonly byte[] StateKey = [0, .. "state"u8];
    private static readonly byte[] HeadKey = [0x10, 0, 0, 1];

    [TestMethod]
    [DataRow(6, true, 14)]
    [DataRow(13, true, 14)]
    [DataRow(13, false, 13)]
    public void Store_WhoseFirstStartEndsOnceItIsOpen_HasItsKeysInRocksDbOrIsRefused(int version, bool wantsRuns, int expected)
    {
        using var directory = new TemporaryDirectory();
        var provider = new RocksDbProvider();
        var settings = new ProviderSettings(provider.Settings, new Dictionary<string, string> { ["keyRuns"] = wantsRuns ? "true" : "false" });
        var context = new StorageContext(directory.Path, settings, NullLogger.Instance);
        byte[] state = new byte[64];
        new Random(1).NextBytes(state.AsSpan(4..32));
        state[0] = (byte)version;
        using (IStore old = provider.Open(context))
        {
            var batch = new WriteBatch { Watermark = 7 };
            batch.Put(StateKey, state);
            batch.Put(HeadKey, "value"u8);
            old.Commit(batch);
            old.Flush();
        }

        Keyspace.OpenStore(provider, context).Dispose();

        using IStore withoutRuns = provider.Open(context);
        Assert.AreEqual(wantsRuns, withoutRuns.Get(HeadKey) is null);
        Assert.AreEqual(Convert.ToHexString([(byte)expected, .. state[1..]]), Convert.ToHexString(withoutRuns.Get(StateKey)!));
        Assert.AreEqual(7UL, withoutRuns.Watermark);
    }
}
