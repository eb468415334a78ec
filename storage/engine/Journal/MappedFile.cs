using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Storage.Engine;

/// <summary>A file of a fixed length in mapped memory: what is written there is in the page cache at once and survives the
/// process. The kernel is told which pages are needed next and which no more.</summary>
internal sealed unsafe partial class MappedFile : IDisposable
{
    /// <summary>Pages are made present in steps of this size, which costs a fraction of a fault for each.</summary>
    public const long PresentStepBytes = 256 * 1024;

    private const long PageBytes = 4096;

    /// <summary>Written pages are unmapped in steps of this size, so that they do not add up in the process between two syncs.</summary>
    private const long UnmapStepBytes = 1024 * 1024;

    // Windows renames an open file only if it was opened with FileShare.Delete.
    private const FileShare Sharing = FileShare.Read | FileShare.Delete;

    // Errors of posix_fallocate(3).
    private const int Interrupted = 4;
    private const int NotSupported = 95;

    private readonly FileStream _file;
    private readonly MemoryMappedFile _map;
    private readonly MemoryMappedViewAccessor _view;

    // Held to make pages present, and to close the file.
    private readonly Lock _pagesLock = new();

    // Null once closed: what a late caller would touch may long be somebody else's memory.
    private byte* _start;
    private long _present;
    private long _unmapped;

    private MappedFile(FileStream file, long length)
    {
        Length = length;
        _file = file;
        _map = MemoryMappedFile.CreateFromFile(
            file, mapName: null, length, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: true);
        _view = _map.CreateViewAccessor(0, length);
        byte* pointer = null;
        _view.SafeMemoryMappedViewHandle.AcquirePointer(ref pointer);
        _start = pointer + _view.PointerOffset;
    }

    public long Length { get; }

    public long PresentBytes => Volatile.Read(ref _present);

    private byte* Start
    {
        get
        {
            byte* start = _start;
            Abstractions.Invariant.That(start != null, "a journal file is used while it is open");
            return start;
        }
    }

    /// <summary>Creates a file, or overwrites one, and reserves its space.</summary>
    /// <exception cref="IOException">The disk is full or not writable; nothing is left behind.</exception>
    public static MappedFile Create(string path, long length)
    {
        FileStream? file = null;
        try
        {
            file = new FileStream(path, FileMode.Create, FileAccess.ReadWrite, Sharing, bufferSize: 0);
            Reserve(file, length);
            return new MappedFile(file, length);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            file?.Dispose();
            TryDelete(path);
            throw e as IOException ?? new IOException(e.Message, e);
        }
    }

    /// <summary>Opens a file that is not empty.</summary>
    public static MappedFile Open(string path)
    {
        FileStream file = new(path, FileMode.Open, FileAccess.ReadWrite, Sharing, bufferSize: 0);
        return new MappedFile(file, file.Length);
    }

    /// <summary>An aligned 8-byte word, to be read and written as a whole.</summary>
    public ref long Word(int offset) => ref *(long*)(Start + offset);

    public Span<byte> Bytes(long offset, int count)
    {
        Invariant.That(offset >= 0 && count >= 0 && offset + count <= Length, "a journal access stays in its file");
        return new Span<byte>(Start + offset, count);
    }

    /// <summary>Room to write into.</summary>
    public Span<byte> Room(long offset, int count)
    {
        if (offset + count > PresentBytes)
        {
            Populate(offset, count);
        }

        return Bytes(offset, count);
    }

    /// <summary>Makes the pages present that the writer needs next, and unmaps those that it has left behind. Any thread may call it.</summary>
    public void Populate(long offset, long count)
    {
        lock (_pagesLock)
        {
            if (_start == null || offset < 0 || Math.Min(Length, offset + count) <= _present)
            {
                return;
            }

            long from = Math.Max(_present, offset) & ~(PageBytes - 1);
            long to = Math.Min(Length, Math.Max(offset + count, from + PresentStepBytes));
            if (offset - _unmapped >= 2 * UnmapStepBytes)
            {
                Release(_unmapped, _unmapped = (offset & ~(UnmapStepBytes - 1)) - UnmapStepBytes);
            }

            HeapRoom.OfProcess.Pace(to - from);
            Advise(from, to, MemoryAdvice.PopulateForWriting);
            Volatile.Write(ref _present, to);
        }
    }

    /// <summary>Writes changed pages to the disk.</summary>
    /// <param name="from">Where in the file changes begin.</param>
    /// <param name="to">Where they end; what lies before is not written again.</param>
    /// <param name="sync">Syncs the file.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public void Flush(long from, long to, FileSync sync)
    {
        // Whole pages first leave the address space together: otherwise the kernel takes each out by itself as it
        // writes it, and every time interrupts the processor that is appending.
        Release(from, to);

        if (OperatingSystem.IsWindows())
        {
            // There the file's own flush leaves out what was written through a mapping.
            _view.Flush();
        }

        sync(_file.SafeFileHandle, _file.Name);
    }

    /// <summary>Takes the whole pages of a part out of the memory of the process. The file keeps what they hold.</summary>
    public void Release(long from, long to)
    {
        long first = (Math.Max(from, PageBytes) + PageBytes - 1) & ~(PageBytes - 1);
        long last = Math.Min(to, Length) & ~(PageBytes - 1);
        if (first < last)
        {
            Advise(first, last, MemoryAdvice.DontNeed);
        }
    }

    /// <summary>Marks pages as changed, though nothing changes, so that the next flush writes them again.</summary>
    /// <param name="from">Where they begin.</param>
    /// <param name="to">Where they end.</param>
    public void Touch(long from, long to)
    {
        for (long at = from & ~(PageBytes - 1); at < Math.Min(to, Length); at += PageBytes)
        {
            Volatile.Write(ref *(Start + at), Volatile.Read(ref *(Start + at)));
        }
    }

    public void Dispose()
    {
        lock (_pagesLock)
        {
            if (_start == null)
            {
                return;
            }

            _start = null;
        }

        _view.SafeMemoryMappedViewHandle.ReleasePointer();
        _view.Dispose();
        _map.Dispose();
        _file.Dispose();
    }

    private static void TryDelete(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // What could not be created is rarely deletable either; the next start reuses or reports it.
        }
    }

    /// <summary>Reserves real blocks, so that a later write into the mapping cannot fail for want of space.</summary>
    private static void Reserve(FileStream file, long length)
    {
        if (OperatingSystem.IsLinux())
        {
            int error;
            do
            {
                error = PosixFallocate((int)file.SafeFileHandle.DangerousGetHandle(), 0, length);
            }
            while (error == Interrupted);

            if (error == 0)
            {
                return;
            }

            if (error != NotSupported)
            {
                throw new IOException(
                    $"{file.Name}: cannot reserve {length} bytes (error {error}: disk full or not writable)");
            }
        }

        // Where the file system reserves nothing, glibc writes and other libraries leave that to their callers.

        byte[] zeros = new byte[1 << 20];
        for (long at = 0; at < length; at += zeros.Length)
        {
            RandomAccess.Write(file.SafeFileHandle, zeros.AsSpan(0, (int)Math.Min(zeros.Length, length - at)), at);
        }
    }

    /// <summary>Tells the kernel about the pages of a part. Where it does not listen, all works as before.</summary>
    private void Advise(long from, long to, int advice)
    {
        if (OperatingSystem.IsLinux())
        {
            MemoryAdvice.Give((nuint)(Start + from), (nuint)(to - from), advice);
        }
    }

    [LibraryImport("libc", EntryPoint = "posix_fallocate")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int PosixFallocate(int descriptor, long offset, long length);
}

/// <summary>Waits until all that was written into a file is on the disk.</summary>
/// <param name="file">The file.</param>
/// <param name="name">Its name.</param>
/// <exception cref="IOException">The disk refused.</exception>
internal delegate void FileSync(SafeFileHandle file, string name);
