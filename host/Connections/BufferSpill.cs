using Marekvs.Abstractions;

namespace Marekvs.Host.Connections;

/// <summary>Temporary files for the waiting input and output of clients. They keep a node within <c>memory.max</c> without a wait or an eviction.
/// </summary>
internal sealed class BufferSpill
{
    private const int FileBytesMin = 4 * 1024 * 1024;

    private long _inputBytes;
    private long _outputBytes;
    private long _reservedBytes;
    private int _files;

    /// <summary>Creates an unbuffered file if the disk has the given free space, and otherwise returns null.</summary>
    public Func<long, Stream?> CreateFile { get; set; } = static _ => null;

    /// <summary>The size of all files.</summary>
    public long Bytes => Volatile.Read(ref _inputBytes) + OutputBytes;

    /// <summary>The size of the files with output.</summary>
    public long OutputBytes => Volatile.Read(ref _outputBytes);

    /// <summary>Files grow with the backlog, so that a client needs few, and one that never catches up still frees its oldest.</summary>
    /// <param name="waitingBytes">The client's backlog.</param>
    /// <param name="isInput">Whether that is input.</param>
    /// <returns>Null if it has to stay in memory.</returns>
    public BufferPart? TryCreatePart(long waitingBytes, bool isInput = false)
    {
        int length = (int)Math.Clamp(waitingBytes, FileBytesMin, int.MaxValue);
        try
        {
            if (_files >= Limits.SpillFilesMax || CreateFile(_reservedBytes - Bytes + length + Limits.SpillFreeDiskBytesMin) is not { } file)
            {
                return null;
            }

            var part = new FilePart(this, file, length, isInput);
            CountFile(1, length);
            return part;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private void CountFile(int sign, long lengthMax)
    {
        Interlocked.Add(ref _files, sign);
        Interlocked.Add(ref _reservedBytes, sign * lengthMax);
    }

    private sealed class FilePart(BufferSpill spill, Stream file, int lengthMax, bool isInput) : BufferPart
    {
        private bool _hasFailed;

        public override int Capacity => Length;

        public override int Room => _hasFailed ? 0 : lengthMax - Length;

        private ref long Total => ref isInput ? ref spill._inputBytes : ref spill._outputBytes;

        /// <summary>A failed write appends nothing, and leaves no room.</summary>
        public override int Add(ReadOnlySpan<byte> bytes)
        {
            int count = Math.Min(bytes.Length, Room);
            try
            {
                file.Position = Length;
                file.Write(bytes[..count]);
            }
            catch (IOException)
            {
                _hasFailed = true;
                return 0;
            }

            Length += count;
            Interlocked.Add(ref Total, count);
            return count;
        }

        public override void Dispose()
        {
            Interlocked.Add(ref Total, -Length);
            spill.CountFile(-1, lengthMax);
            file.Dispose();
        }

        protected override void Read(int offset, Span<byte> target)
        {
            file.Position = offset;
            file.ReadExactly(target);
        }
    }
}
