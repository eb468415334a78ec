using System.Buffers.Text;
using Marekvs.Abstractions;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Storage.Engine;

/// <summary>The memory of a process, and its garbage collector.</summary>
internal interface IProcessMemory
{
    /// <summary>The resident set size (RSS).</summary>
    long ResidentBytes { get; }

    /// <summary>The objects on the managed heap, including garbage.</summary>
    long HeapBytes { get; }

    /// <summary>The pages of the managed heap at the last collection.</summary>
    long CommittedBytes { get; }

    /// <summary>Collects the youngest generation if this much was allocated since the last collection.</summary>
    void CollectYoung(long budgetBytes);

    /// <summary>Stops all threads, collects all garbage and returns free pages to the system.</summary>
    void Compact();

    /// <summary>Returns unused pages outside the managed heap to the system, on another thread.</summary>
    void TrimInBackground();

    /// <inheritdoc cref="HeapRoom.CollectInBackground"/>
    void CollectInBackground();
}

/// <summary>The memory of this process.</summary>
internal sealed class ProcessMemory : IProcessMemory
{
    private const string StatmPath = "/proc/self/statm";

    // Environment.WorkingSet opens and parses a larger file each time.
    private static readonly SafeFileHandle? Statm = File.Exists(StatmPath) ? File.OpenHandle(StatmPath) : null;

    private int _collections;
    private int _trims;
    private long _allocated;

    public long ResidentBytes
    {
        get
        {
            if (Statm is null)
            {
                return Environment.WorkingSet;
            }

            Span<byte> text = stackalloc byte[64];
            text = text[..RandomAccess.Read(Statm, text, 0)];
            return Utf8Parser.TryParse(text[(text.IndexOf((byte)' ') + 1)..], out long pages, out _) ? pages * Environment.SystemPageSize : 0;
        }
    }

    public long HeapBytes => GC.GetTotalMemory(forceFullCollection: false);

    public long CommittedBytes => GC.GetGCMemoryInfo().TotalCommittedBytes;

    /// <remarks>The runtime derives its own budget from the CPU cache, which may be hundreds of megabytes, and fixes it at startup.</remarks>
    public void CollectYoung(long budgetBytes)
    {
        if (GC.CollectionCount(0) == _collections && GC.GetTotalAllocatedBytes() - _allocated >= budgetBytes)
        {
            GC.Collect(0, GCCollectionMode.Forced, blocking: false);
        }

        if (GC.CollectionCount(0) != _collections)
        {
            (_collections, _allocated) = (GC.CollectionCount(0), GC.GetTotalAllocatedBytes());
        }
    }

    public void Compact()
    {
        HeapRoom.OfProcess.GiveBack();
        NativeHeap.Trim();
    }

    public void TrimInBackground() => _ = Task.Run(() =>
    {
        NativeHeap.Trim();
        if (int.IsPow2(Interlocked.Increment(ref _trims)))
        {
            // Ever less often, as the runtime recompiles less code.
            AssemblyPages.Release();
        }
    });

    public void CollectInBackground() => HeapRoom.OfProcess.CollectInBackground();
}
