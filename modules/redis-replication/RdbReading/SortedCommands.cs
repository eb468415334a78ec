using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>
/// Gathers small commands that each make one key, and hands them on partition by partition; plain strings go together in MSET.
/// A node keeps much for each partition, which then stays in the processor's cache, and an MSET locks few shards.
/// </summary>
internal sealed class SortedCommands(CommandReceiver receiver)
{
    private const int None = -1;

    private readonly CommandBuilder _command = new(receiver);
    private readonly CommandBuilder _strings = new(receiver);

    /// <summary>Each is the next one's start, a count of arguments and these with their lengths;
    /// a plain string is its name and value alone.</summary>
    private readonly RecordWriter _commands = new(kept: int.MaxValue) { Room = HeapRoom.OfProcess };

    /// <summary>Where the first of each partition begins.</summary>
    private readonly int[] _starts = [.. Enumerable.Repeat(None, Limits.Partitions)];

    /// <summary>Stays false until the receiver has taken the last.</summary>
    public bool IsEmpty => _commands.Length == 0;

    public int Bytes => _commands.Length;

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
    }

    public void Send()
    {
        foreach (ref int start in IsEmpty ? [] : _starts.AsSpan())
        {
            while (start != None)
            {
                var kept = new RecordReader(_commands.Written[start..]);
                start = (int)kept.ReadUInt32();
                Send(kept);
            }
        }

        _strings.Send();
        _commands.Clear();
    }

    private void Send(RecordReader kept)
    {
        int count = kept.ReadByte();
        CommandBuilder command = count != 2 ? _command : _strings.IsEmpty ? _strings.Add("MSET"u8) : _strings;
        for (; count > 0; count--)
        {
            command.Add(kept.ReadBytes(kept.ReadLength()));
        }

        if (command == _command || command.IsFull)
        {
            command.Send();
        }
    }
}
