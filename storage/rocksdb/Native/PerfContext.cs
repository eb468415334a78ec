using System.Runtime.InteropServices;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>The counters that RocksDB keeps for each thread. A database has been opened, so the library is loaded.</summary>
internal static partial class PerfContext
{
    private const int InternalDeleteSkippedCount = 11;

    [ThreadStatic]
    private static Handle? _ofThread;

    /// <summary>The tombstones that iterators have stepped over on this thread. It is read for each row of a scan.</summary>
    public static long SkippedTombstones =>
        (long)rocksdb_perfcontext_metric((_ofThread ??= new Handle(rocksdb_perfcontext_create(), rocksdb_perfcontext_destroy)).DangerousGetHandle(), InternalDeleteSkippedCount);

    [LibraryImport(Library.Name)]
    private static partial nint rocksdb_perfcontext_create();

    [LibraryImport(Library.Name)]
    [SuppressGCTransition]
    private static partial ulong rocksdb_perfcontext_metric(nint context, int metric);

    [LibraryImport(Library.Name)]
    private static partial void rocksdb_perfcontext_destroy(nint context);
}
