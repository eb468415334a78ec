using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Abstractions.Records;

/// <summary>
/// A scratch file with the intermediate results (runs) of one pass of <see cref="Operands"/>.
/// <code>
/// element   position u64 | score f64 | length u32 | name       little-endian
/// </code>
/// </summary>
/// <remarks>Its failures are thrown as <see cref="StorageException"/>, which the client gets as an error reply.</remarks>
internal sealed class RunFile(KeyspaceCall call) : IDisposable
{
    private const int ScoreAt = sizeof(ulong);
    private const int LengthAt = ScoreAt + sizeof(double);
    private const int HeaderBytes = LengthAt + sizeof(int);
    private const int BufferBytes = 16 * 1024;

    private Stream? _file;

    /// <summary>Appends the remaining elements of a cursor as a run.</summary>
    public Operand Append(ScoredCursor elements)
    {
        (long start, long count, int longest) = (_file?.Length ?? 0, 0, 0);
        var buffer = new RecordWriter();
        for (; elements.MoveNext(); count++)
        {
            ReadOnlySpan<byte> name = elements.Element;
            longest = Math.Max(longest, name.Length);
            buffer.WriteUInt64(elements.Position);
            BinaryPrimitives.WriteDoubleLittleEndian(buffer.Reserve(sizeof(double)), elements.Score);
            buffer.WriteUInt32((uint)name.Length);
            buffer.WriteBytes(name);
            if (buffer.Length >= BufferBytes)
            {
                Write(buffer);
            }
        }

        Write(buffer);
        (long end, int bufferBytes) = (_file?.Length ?? 0, Math.Max(BufferBytes, HeaderBytes + longest));
        return new Operand(() => new Cursor(this, start, end, bufferBytes), count, bufferBytes);
    }

    public void Dispose()
    {
        try
        {
            _file?.Dispose();
        }
        catch (IOException)
        {
            // It has repeated a write whose failure was already thrown.
        }
    }

    private static StorageException Failure(IOException cause) => new($"A temporary file failed: {cause.Message}", cause);

    private void Write(RecordWriter buffer)
    {
        try
        {
            if (buffer.Length > 0)
            {
                _file ??= call.CreateScratchFile();
                _file.Write(buffer.Written);
                _file.Flush();
                buffer.Truncate(0);
            }
        }
        catch (IOException e)
        {
            throw Failure(e);
        }
    }

    private void Read(long offset, Span<byte> buffer)
    {
        try
        {
            _file!.Position = offset;
            _file.ReadExactly(buffer);
        }
        catch (IOException e)
        {
            throw Failure(e);
        }
    }

    /// <summary>Its buffer has room for the longest element of the run.</summary>
    private sealed class Cursor(RunFile file, long offset, long end, int bufferBytes) : ScoredCursor
    {
        private readonly byte[] _buffer = new byte[bufferBytes];
        private int _filled;
        private int _current;
        private int _next;

        public override ReadOnlySpan<byte> Element => _buffer.AsSpan((_current + HeaderBytes).._next);

        public override ulong Position => BinaryPrimitives.ReadUInt64LittleEndian(_buffer.AsSpan(_current));

        public override double Score => BinaryPrimitives.ReadDoubleLittleEndian(_buffer.AsSpan(_current + ScoreAt));

        public override bool MoveNext()
        {
            if (offset + _next == end)
            {
                return false;
            }

            if (_next + HeaderBytes > _filled || EndOfNext() > _filled)
            {
                offset += _next;
                (_next, _filled) = (0, (int)Math.Min(_buffer.Length, end - offset));
                file.Read(offset, _buffer.AsSpan(0, _filled));
            }

            (_current, _next) = (_next, EndOfNext());
            return true;
        }

        private int EndOfNext() => _next + HeaderBytes + BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(_next + LengthAt));
    }
}
