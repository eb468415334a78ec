using System.Globalization;
using System.Runtime.InteropServices;
using Marekvs.Abstractions.Storage;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Run files on a disk, beside those of RocksDB.</summary>
internal sealed unsafe class RunDirectory(string path) : IRunFiles
{
    private const string Extension = ".run";

    private const int ReadNoWait = 8;
    private const int AdviseRandom = 1;
    private const int AdviseWillNeed = 3;

    private static readonly delegate* unmanaged<int, ByteRange*, int, long, int, nint> ReadVectors =
        (delegate* unmanaged<int, ByteRange*, int, long, int, nint>)LinuxFunction("preadv2");

    private static readonly delegate* unmanaged<int, long, long, int, int> Advise = (delegate* unmanaged<int, long, long, int, int>)LinuxFunction("posix_fadvise");

    public string Path => path;

    public long FreeBytes => CompactionControl.FreeBytesOf(path);

    public long[] List() =>
    [
        .. Directory.GetFiles(path, "*" + Extension)
            .Select(static file => long.TryParse(System.IO.Path.GetFileNameWithoutExtension(file), CultureInfo.InvariantCulture, out long id) ? id : 0)
            .Where(static id => id > 0),
    ];

    public IRunFile Create(long id) => new RunFile(NameOf(id), FileMode.CreateNew, FileAccess.ReadWrite);

    public IRunFile Open(long id) => new RunFile(NameOf(id), FileMode.Open, FileAccess.Read);

    public void Delete(long id) => File.Delete(NameOf(id));

    public void SyncNames() => DiskSync.SyncDirectory(path);

    /// <returns>Zero on other systems, and in a C library that lacks it.</returns>
    private static nint LinuxFunction(string name) =>
        OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), name, out nint address) ? address : 0;

    private string NameOf(long id) => System.IO.Path.Combine(path, id.ToString("D6", CultureInfo.InvariantCulture) + Extension);

    /// <summary>A <c>struct iovec</c>.</summary>
    private readonly record struct ByteRange(nint Start, nint Length);

    /// <remarks>Readers hold a reference to their run, so the descriptor is not closed under them.</remarks>
    private sealed class RunFile : IRunFile
    {
        private readonly SafeFileHandle _file;

        public RunFile(string name, FileMode mode, FileAccess access)
        {
            (Name, _file) = (name, File.OpenHandle(name, mode, access, FileShare.ReadWrite | FileShare.Delete));
            Give(AdviseRandom, offset: 0, count: 0);
        }

        public string Name { get; }

        private int Descriptor => (int)_file.DangerousGetHandle();

        public void Write(ReadOnlySpan<byte> bytes, long offset) => RandomAccess.Write(_file, bytes, offset);

        public void Sync() => DiskSync.SyncFile(_file, Name);

        public void Read(Span<byte> bytes, long offset)
        {
            for (int done = 0, read; done < bytes.Length; done += read)
            {
                read = RandomAccess.Read(_file, bytes[done..], offset + done) is > 0 and int count ? count : throw new EndOfStreamException();
            }
        }

        public bool TryRead(Span<byte> bytes, long offset)
        {
            fixed (byte* start = bytes)
            {
                var range = new ByteRange((nint)start, bytes.Length);
                return ReadVectors is not null && ReadVectors(Descriptor, &range, 1, offset, ReadNoWait) == bytes.Length;
            }
        }

        public void Prefetch(long offset, int count) => Give(AdviseWillNeed, offset, count);

        public void Dispose() => _file.Dispose();

        private void Give(int advice, long offset, long count)
        {
            if (Advise is not null)
            {
                _ = Advise(Descriptor, offset, count, advice);
            }
        }
    }
}
