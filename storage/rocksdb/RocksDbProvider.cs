using Marekvs.Abstractions;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb;
using Marekvs.Storage.RocksDb.Runs;
using Microsoft.Extensions.Logging;

[assembly: MarekvsPlugin(typeof(RocksDbProvider))]

namespace Marekvs.Storage.RocksDb;

/// <summary>The default store: sorted runs for the rows that are looked up, and RocksDB for all others.</summary>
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
            return WithRuns(new RocksDbStore(context), context);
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

    /// <summary>A store that has runs keeps them. Any other gets them if they are wanted, and the disk has room for the migration.</summary>
    private static IStore WithRuns(RocksDbStore store, StorageContext context)
    {
        try
        {
            if (context.LookupTables is not { } tables)
            {
                return store;
            }

            (var files, RunSettings settings) = (new RunDirectory(context.Path), RocksDbSettings.OfRuns(context.Settings, Environment.ProcessorCount));
            bool isWanted = RocksDbSettings.WantsRuns(context.Settings);
            if (RunStore.IsInUse(store, tables) || (isWanted && RunMigration.HasRoom(store, files, settings)))
            {
                context.BeforeConversion?.Invoke(store);
                return new RunStore(store, files, tables, settings, context.Logger);
            }

            if (isWanted)
            {
                context.Logger.LogWarning("The disk of {Path} is too full to move the keys into runs; the next start tries again", context.Path);
            }

            return store;
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }
}
