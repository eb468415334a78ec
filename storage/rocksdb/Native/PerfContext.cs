using System.Runtime.InteropServices;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>The counters that RocksDB keeps for each thread. A database has been opened, so the library is loaded.</summary>
internal static partial class PerfContext
{
    private const int InternalDeleteSkippedCount = 11;

    /// <summary>The tombstones that iterators have stepped over on this thread.</summary>
    public static long SkippedTombstones
    {
        get
        {
            nint context = rocksdb_perfcontext_create();
            ulong count = rocksdb_perfcontext_metric(context, InternalDeleteSkippedCount);
            rocksdb_perfcontext_destroy(context);
            return (long)count;
        }
    }

    [LibraryImport(Library.Name)]
    private static partial nint rocksdb_perfcontext_create();

    [LibraryImport(Library.Name)]
    private static partial ulong rocksdb_perfcontext_metric(nint context, int metric);

    [LibraryImport(Library.Name)]
    private static partial void rocksdb_perfcontext_destroy(nint context);
}
