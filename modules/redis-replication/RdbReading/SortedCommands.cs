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
/// <remarks>An item is a <see cref="LoadedString"/>, or if it is flagged, the arguments of a command with their lengths.</remarks>
internal sealed class SortedCommands(CommandReceiver receiver, StringLoad? load, Func<Stream> createFile) : IDisposable
{
    private readonly CommandBuilder _command = new(receiver);
    private readonly StringCommands _strings = new(receiver, load);
    private readonly PartitionRuns _runs = new(createFile);
    private readonly PartitionBuffers _memory = new();
    private readonly RecordWriter _item = new();
    private readonly RecordWriter _section = new() { Room = HeapRoom.OfProcess };

    /// <summary>Stays false until the receiver has taken the last.</summary>
    public bool IsEmpty => Bytes == 0;

    /// <summary>The size of the items since the last <see cref="Send()"/>, in memory and on disk.</summary>
    public long Bytes { get; private set; }

    public int BytesInMemory => _memory.Bytes;

    /// <summary>The number of items that wait.</summary>
    public long Count { get; private set; }

    /// <summary>Takes a command whose key stands behind its name. A large one is handed on at once.</summary>
    public void Add(CommandArgs args)
    {
        if (args.Bytes.Length >= Limits.ImportedBytes)
        {
            receiver(args);
            return;
        }

        for (int i = 0; i < args.Count; i++)
        {
            _item.WriteLength(args[i].Length);
            _item.WriteBytes(args[i]);
        }

        AddItem(args[1], isCommand: true);
    }

    public void Add(in LoadedString text)
    {
        text.Write(_item);
        AddItem(text.Name, isCommand: false);
    }

    /// <summary>Moves the items in memory to disk.</summary>
    /// <returns>False if they stay, because the disk failed.</returns>
    public bool TrySpill()
    {
        if (!_runs.TryAdd(Limits.Partitions, _memory.SectionOf))
        {
            return false;
        }

        _memory.Clear();
        return true;
    }

    public void Send()
    {
        if (IsEmpty)
        {
            return;
        }

        for (int partition = 0; partition < Limits.Partitions; partition++)
        {
            for (int run = 0; run < _runs.Count; run++)
            {
                Send(_runs.ReadNext(run, _section));
            }

            Send(_memory.SectionOf(partition));
        }

        _strings.Send();
        _memory.Clear();
        _runs.Clear();
        Bytes = 0;
    }

    public void Dispose() => _runs.Dispose();

    private void AddItem(ReadOnlySpan<byte> name, bool isCommand)
    {
        Bytes += _memory.Add(KeyAddress.PartitionOf(name), isCommand, _item.Written);
        Count++;
        _item.Clear();
    }

    private void Send(ReadOnlySpan<byte> items)
    {
        for (var reader = new RecordReader(items); reader.Remaining > 0; Count--)
        {
            ReadOnlySpan<byte> content = PartitionBuffers.ReadItem(ref reader, out bool isCommand);
            if (!isCommand)
            {
                _strings.Add(content);
                continue;
            }

            for (var arguments = new RecordReader(content); arguments.Remaining > 0;)
            {
                _command.Add(arguments.ReadBytes(arguments.ReadLength()));
            }

            _command.Send();
        }
    }
}
