using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Host.Connections;

/// <summary>Queued commands that wait for their EXEC on disk, in chunks. After a failed write the rest stays in memory.
/// <code>command: argument count varint | for each: length varint, bytes</code></summary>
internal sealed class SpilledCommands(BufferSpill spill, HeapRoom room) : IDisposable
{
    private const int ChunkBytes = 8 * 1024;

    private readonly InputSpillQueue _files = new(spill);
    private readonly Queue<int> _chunkLengths = new();
    private readonly RecordWriter _unwritten = new(kept: 2 * ChunkBytes) { Room = room };
    private bool _hasFailed;

    /// <exception cref="OutOfMemoryException">The commands can only be discarded now.</exception>
    public void Add(CommandArgs args)
    {
        _unwritten.WriteLength(args.Count);
        for (int i = 0; i < args.Count; i++)
        {
            _unwritten.WriteLength(args[i].Length);
            _unwritten.WriteBytes(args[i]);
        }

        if (_unwritten.Length < ChunkBytes || _hasFailed)
        {
            return;
        }

        _hasFailed = _files.Append(_unwritten.Written) < _unwritten.Length;
        if (!_hasFailed)
        {
            _chunkLengths.Enqueue(_unwritten.Length);
            _unwritten.Clear();
        }
    }

    /// <summary>Reads the commands in order, once.</summary>
    /// <exception cref="OutOfMemoryException">There is no room for a chunk.</exception>
    public void Read(Action<CommandArgs> take)
    {
        var chunk = new RecordWriter { Room = room };
        while (_chunkLengths.TryDequeue(out int length))
        {
            _files.Take(chunk.Reserve(length));
            Decode(chunk.Written, take);
            chunk.Clear();
        }

        Decode(_unwritten.Written, take);
    }

    public void Dispose() => _files.Dispose();

    private static void Decode(ReadOnlySpan<byte> chunk, Action<CommandArgs> take)
    {
        List<ArgumentRange> ranges = [];
        for (var reader = new RecordReader(chunk); reader.Remaining > 0; ranges.Clear())
        {
            for (int count = reader.ReadLength(); ranges.Count < count;)
            {
                int length = reader.ReadBytes(reader.ReadLength()).Length;
                ranges.Add(new ArgumentRange(reader.Position - length, length));
            }

            take(new CommandArgs(chunk, CollectionsMarshal.AsSpan(ranges)));
        }
    }
}
