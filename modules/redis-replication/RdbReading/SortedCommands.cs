using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>
/// Sorts small strings, and small commands that each create one key, by partition, which is the order of a node's store.
/// An empty partition is then usually filled before any of its keys is unloaded, so the node need not look them up on disk.
/// </summary>
internal sealed class SortedCommands(CommandReceiver receiver, StringLoad? load, Func<Stream> createFile) : IDisposable
{
    private const int None = -1;
    private const int HeaderBytes = sizeof(int);
    private const int LengthBits = 24;
    private const int LengthMask = (1 << LengthBits) - 1;

    private readonly CommandBuilder _command = new(receiver);
    private readonly StringCommands _strings = new(receiver, load);
    private readonly PartitionRuns _runs = new(createFile);

    /// <summary><code>
    /// the next one's start u32 | item
    /// item = its length u24 | 0 u8 | LoadedString,  or its length u24 | 1 u8 | the arguments with their lengths
    /// </code></summary>
    private readonly RecordWriter _commands = new(kept: int.MaxValue) { Room = HeapRoom.OfProcess };

    /// <summary>Where the first of each partition begins.</summary>
    private readonly int[] _starts = [.. Enumerable.Repeat(None, Limits.Partitions)];

    /// <summary>Stays false until the receiver has taken the last.</summary>
    public bool IsEmpty => Bytes == 0;

    /// <summary>The size of the commands since the last <see cref="Send()"/>, in memory and on disk.</summary>
    public long Bytes { get; private set; }

    public int BytesInMemory => _commands.Length;

    /// <summary>The number of commands that wait.</summary>
    public long Count { get; private set; }

    /// <summary>Takes a command whose key stands behind its name. A large one is handed on at once.</summary>
    public void Add(CommandArgs args)
    {
        if (args.Bytes.Length >= Limits.ImportedBytes)
        {
            receiver(args);
            return;
        }

        int start = Begin(args[1]);
        for (int i = 0; i < args.Count; i++)
        {
            _commands.WriteLength(args[i].Length);
            _commands.WriteBytes(args[i]);
        }

        End(start, isCommand: true);
    }

    public void Add(in LoadedString text)
    {
        int start = Begin(text.Name);
        text.Write(_commands);
        End(start, isCommand: false);
    }

    /// <summary>Moves the commands in memory to disk.</summary>
    /// <returns>False if they stay, because the disk failed.</returns>
    public bool TrySpill()
    {
        if (!_runs.TryAdd(Limits.Partitions, Copy))
        {
            return false;
        }

        Array.Fill(_starts, None);
        _commands.Clear();
        return true;
    }

    public void Send()
    {
        if (IsEmpty)
        {
            return;
        }

        if (_runs.Count == 0 || !TrySpill())
        {
            SendFromMemory();
        }

        for (int partition = 0; partition < Limits.Partitions; partition++)
        {
            for (int run = 0; run < _runs.Count; run++)
            {
                Send(_runs.ReadNext(run, buffer: _commands));
            }
        }

        _strings.Send();
        _commands.Clear();
        _runs.Clear();
        Bytes = 0;
    }

    public void Dispose() => _runs.Dispose();

    private static int LengthOf(ReadOnlySpan<byte> item) => BinaryPrimitives.ReadInt32LittleEndian(item) & LengthMask;

    /// <returns>Where the item begins.</returns>
    private int Begin(ReadOnlySpan<byte> name)
    {
        ref int start = ref _starts[KeyAddress.PartitionOf(name)];
        (int next, start) = (start, _commands.Length);
        _commands.WriteUInt64((uint)next);
        return start + sizeof(uint);
    }

    private void End(int start, bool isCommand)
    {
        int length = _commands.Length - start;
        BinaryPrimitives.WriteInt32LittleEndian(_commands.At(start, HeaderBytes), length | (isCommand ? 1 << LengthBits : 0));
        Bytes += sizeof(uint) + length;
        Count++;
    }

    private void SendFromMemory()
    {
        foreach (ref int start in _starts.AsSpan())
        {
            while (start != None)
            {
                Send(Next(ref start));
            }
        }
    }

    private void Copy(int partition, RecordWriter target)
    {
        for (int start = _starts[partition]; start != None;)
        {
            target.WriteBytes(Next(ref start));
        }
    }

    /// <summary>Returns a command, and advances to the next one of its partition.</summary>
    private ReadOnlySpan<byte> Next(scoped ref int start)
    {
        ReadOnlySpan<byte> rest = _commands.Written[start..];
        start = BinaryPrimitives.ReadInt32LittleEndian(rest);
        return rest.Slice(sizeof(uint), LengthOf(rest[sizeof(uint)..]));
    }

    private void Send(ReadOnlySpan<byte> items)
    {
        for (; !items.IsEmpty; items = items[LengthOf(items)..], Count--)
        {
            ReadOnlySpan<byte> content = items[HeaderBytes..LengthOf(items)];
            if (items[HeaderBytes - 1] == 0)
            {
                _strings.Add(content);
                continue;
            }

            for (var reader = new RecordReader(content); reader.Remaining > 0;)
            {
                _command.Add(reader.ReadBytes(reader.ReadLength()));
            }

            _command.Send();
        }
    }
}
