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
/// <code>item = twice the length of the rest, plus 1 for a command, u32 | a LoadedString, or the arguments with their lengths</code>
/// </summary>
internal sealed class SortedCommands(CommandReceiver receiver, StringLoad? load, Func<Stream> createFile) : IDisposable
{
    private const int HeaderBytes = sizeof(int);

    /// <summary>Twice a partition's share of what is sorted in memory.</summary>
    private const int KeptBytes = 4096;

    private readonly CommandBuilder _command = new(receiver);
    private readonly StringCommands _strings = new(receiver, load);
    private readonly PartitionRuns _runs = new(createFile);
    private readonly RecordWriter?[] _partitions = new RecordWriter?[Limits.Partitions];
    private readonly RecordWriter _section = new() { Room = HeapRoom.OfProcess };

    /// <summary>Stays false until the receiver has taken the last.</summary>
    public bool IsEmpty => Bytes == 0;

    /// <summary>The size of the items since the last <see cref="Send()"/>, in memory and on disk.</summary>
    public long Bytes { get; private set; }

    public int BytesInMemory { get; private set; }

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

        RecordWriter items = Begin(args[1], out int start);
        for (int i = 0; i < args.Count; i++)
        {
            items.WriteLength(args[i].Length);
            items.WriteBytes(args[i]);
        }

        End(items, start, isCommand: true);
    }

    public void Add(in LoadedString text)
    {
        RecordWriter items = Begin(text.Name, out int start);
        text.Write(items);
        End(items, start, isCommand: false);
    }

    /// <summary>Moves the items in memory to disk.</summary>
    /// <returns>False if they stay, because the disk failed.</returns>
    public bool TrySpill()
    {
        if (!_runs.TryAdd(Limits.Partitions, InMemory))
        {
            return false;
        }

        ClearMemory();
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

            Send(InMemory(partition));
        }

        _strings.Send();
        ClearMemory();
        _runs.Clear();
        Bytes = 0;
    }

    public void Dispose() => _runs.Dispose();

    private RecordWriter Begin(ReadOnlySpan<byte> name, out int start)
    {
        RecordWriter items = _partitions[KeyAddress.PartitionOf(name)] ??= new RecordWriter(kept: KeptBytes) { Room = HeapRoom.OfProcess };
        start = items.Length;
        items.Reserve(HeaderBytes);
        return items;
    }

    private void End(RecordWriter items, int start, bool isCommand)
    {
        int bytes = items.Length - start;
        BinaryPrimitives.WriteInt32LittleEndian(items.At(start, HeaderBytes), ((bytes - HeaderBytes) << 1) | (isCommand ? 1 : 0));
        BytesInMemory += bytes;
        Bytes += bytes;
        Count++;
    }

    private ReadOnlySpan<byte> InMemory(int partition) => _partitions[partition] is { } items ? items.Written : [];

    private void ClearMemory()
    {
        Array.ForEach(_partitions, static items => items?.Clear());
        BytesInMemory = 0;
    }

    private void Send(ReadOnlySpan<byte> items)
    {
        for (var reader = new RecordReader(items); reader.Remaining > 0; Count--)
        {
            uint header = reader.ReadUInt32();
            ReadOnlySpan<byte> content = reader.ReadBytes((int)(header >> 1));
            if (uint.IsEvenInteger(header))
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
