using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>The runs of an external sort by partition, in a scratch file. A run has one section for each partition, so merging needs
/// neither comparisons nor a buffer per run.
/// <code>run = { length u32 | section } 0 u32</code></summary>
internal sealed class PartitionRuns(Func<Stream> createFile) : IDisposable
{
    private const int WriteBytes = 64 * 1024;

    private readonly RecordWriter _output = new();

    // The next section of each complete run.
    private readonly List<(long Position, int Length)> _next = [];
    private Stream? _file;

    public int Count => _next.Count;

    /// <summary>Appends a run.</summary>
    /// <param name="sections">The number of its sections.</param>
    /// <param name="sectionAt">Returns one of them.</param>
    /// <returns>False if the file cannot be written. Earlier runs stay readable.</returns>
    public bool TryAdd(int sections, Func<int, ReadOnlySpan<byte>> sectionAt)
    {
        try
        {
            _file ??= createFile();
            long start = _file.Seek(0, SeekOrigin.End) + sizeof(int);
            for (int section = 0; section < sections; section++)
            {
                Append(_file, sectionAt(section));
            }

            _output.WriteUInt32(0);
            _file.Write(_output.Written);
            _next.Add((start, sectionAt(0).Length));
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
        finally
        {
            _output.Clear();
        }
    }

    /// <summary>Reads the next section of a run, over the content of a buffer.</summary>
    public ReadOnlySpan<byte> ReadNext(int run, RecordWriter buffer)
    {
        (long position, int length) = _next[run];
        buffer.Clear();
        Span<byte> bytes = buffer.Reserve(length + sizeof(int));
        _file!.Position = position;
        _file.ReadExactly(bytes);
        _next[run] = (position + bytes.Length, BinaryPrimitives.ReadInt32LittleEndian(bytes[length..]));
        return bytes[..length];
    }

    /// <summary>Deletes all runs and the file.</summary>
    public void Clear()
    {
        _file?.Dispose();
        _file = null;
        _next.Clear();
    }

    public void Dispose() => Clear();

    private void Append(Stream file, ReadOnlySpan<byte> section)
    {
        _output.WriteUInt32((uint)section.Length);
        _output.WriteBytes(section);
        if (_output.Length >= WriteBytes)
        {
            file.Write(_output.Written);
            _output.Clear();
        }
    }
}
