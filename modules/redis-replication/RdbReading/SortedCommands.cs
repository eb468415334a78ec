using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>
/// Sorts small commands that each create one key by partition, which is the order of a node's store. Plain strings are combined into MSETs.
/// An empty partition is then usually filled before any of its keys is unloaded, so the node need not look them up on disk.
/// </summary>
internal sealed class SortedCommands(CommandReceiver receiver, Func<Stream> createFile) : IDisposable
{
    private const int None = -1;

    private readonly CommandBuilder _command = new(receiver);
    private readonly CommandBuilder _strings = new(receiver);
    private readonly PartitionRuns _runs = new(createFile);

    /// <summary>Each is the next one's start, a count of arguments and these with their lengths;
    /// a plain string is its name and value alone.</summary>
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

        int first = args.Count == 3 && args[0].SequenceEqual("SET"u8) ? 1 : 0;
        ref int start = ref _starts[KeyAddress.PartitionOf(args[1])];
        (int next, start) = (start, _commands.Length);
        _commands.WriteUInt32((uint)next);
        _commands.WriteByte((byte)(args.Count - first));
        for (int i = first; i < args.Count; i++)
        {
            _commands.WriteLength(args[i].Length);
            _commands.WriteBytes(args[i]);
        }

        Bytes += _commands.Length - start;
        Count++;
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
        var reader = new RecordReader(rest);
        start = (int)reader.ReadUInt32();
        for (int count = reader.ReadByte(); count > 0; count--)
        {
            reader.ReadBytes(reader.ReadLength());
        }

        return rest[sizeof(uint)..reader.Position];
    }

    private void Send(ReadOnlySpan<byte> commands)
    {
        for (var reader = new RecordReader(commands); reader.Position < commands.Length; Count--)
        {
            int count = reader.ReadByte();
            CommandBuilder command = count != 2 ? _command : _strings.IsEmpty ? _strings.Add("MSET"u8) : _strings;
            for (; count > 0; count--)
            {
                command.Add(reader.ReadBytes(reader.ReadLength()));
            }

            if (command == _command || command.IsFull)
            {
                command.Send();
            }
        }
    }
}
