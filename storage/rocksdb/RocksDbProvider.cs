using Marekvs.Abstractions;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb;

[assembly: MarekvsPlugin(typeof(RocksDbProvider))]

namespace Marekvs.Storage.RocksDb;

/// <summary>The default store: a log-structured merge tree outside the managed heap.</summary>
public sealed class RocksDbProvider : IStorageProvider
{
    public string Name => "rocksdb";

    public IReadOnlyList<ProviderSetting> Settings => RocksDbSettings.Declared;

    public IStore Open(StorageContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        NativeMemory.Tune();
        try
        {
            return new RocksDbStore(context);
        }
        catch (DllNotFoundException e)
        {
            string reason = e.Message.Trim().ReplaceLineEndings(" ");
            throw new StorageException(
                $"the library of rocksdb does not run on this system ({reason}); on Linux it needs x64 or arm64 with glibc " +
                "2.34 or musl. Choose the storage provider litedb instead, which needs no library",
                e);
        }
    }
}
