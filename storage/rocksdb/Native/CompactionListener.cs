using System.Runtime.InteropServices;
using static Marekvs.Storage.RocksDb.Native.CApi;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>Keeps a compaction that runs out of disk space from putting the database into an error state. Its input files are intact,
/// but in that state RocksDB compacts only files that fit twice, however little would be left of them.</summary>
internal sealed unsafe class CompactionListener
{
    /// <summary><c>BackgroundErrorReason::kCompaction</c>.</summary>
    private const uint CompactionReason = 1;

    private long _failures;

    /// <summary>Raised on the thread pool. RocksDB keeps the unfinished files for a second, and then tries again.</summary>
    public event Action? OutOfSpace;

    /// <summary>How many compactions have run out of space.</summary>
    public long Failures => Volatile.Read(ref _failures);

    /// <summary>Adds it to the options of a database that is yet to be opened, which then own it.</summary>
    public void AddTo(Handle options)
    {
        nint two = (nint)(delegate* unmanaged<nint, nint, void>)&Ignore;
        nint three = (nint)(delegate* unmanaged<nint, nint, nint, void>)&Ignore;
        rocksdb_options_add_eventlistener(options, rocksdb_eventlistener_create(
            GCHandle.ToIntPtr(GCHandle.Alloc(this)), &Destroy,
            flushBegin: three, flushEnd: three, compactionBegin: three, compactionEnd: three, subcompactionBegin: two, subcompactionEnd: two,
            fileIngested: three, backgroundError: &OnBackgroundError, stallChanged: two, memtableSealed: two));
    }

    [UnmanagedCallersOnly]
    private static void OnBackgroundError(nint state, uint reason, nint status)
    {
        nint text = 0;
        rocksdb_status_ptr_get_error(status, ref text);
        bool isOutOfSpace = MemoryMarshal.CreateReadOnlySpanFromNullTerminated((byte*)text).IndexOf("No space left"u8) >= 0;
        rocksdb_free(text);
        if (reason == CompactionReason && isOutOfSpace && GCHandle.FromIntPtr(state).Target is CompactionListener listener)
        {
            rocksdb_reset_status(status);
            Interlocked.Increment(ref listener._failures);
            try
            {
                ThreadPool.UnsafeQueueUserWorkItem(static listener => listener.OutOfSpace?.Invoke(), listener, preferLocal: false);
            }
            catch (OutOfMemoryException)
            {
                // An exception would end the process. The next attempt fails as well, and is reported then.
            }
        }
    }

    [UnmanagedCallersOnly]
    private static void Destroy(nint state) => GCHandle.FromIntPtr(state).Free();

    [UnmanagedCallersOnly]
    private static void Ignore(nint state, nint details)
    {
    }

    [UnmanagedCallersOnly]
    private static void Ignore(nint state, nint db, nint details)
    {
    }
}
