using System.Runtime.CompilerServices;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using static Marekvs.Abstractions.Rdb.RdbValueType;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>Builds a collection by commands that each add some of its elements, so that neither the reader nor the node
/// holds all of it at once.</summary>
internal sealed class ElementCommands(RdbFileReader file, CommandBuilder command)
{
    private const ulong PlainNode = 1;

    private readonly RdbInput _input = file.Input;
    private readonly RecordWriter _element = new();

    public static bool CanSplit(byte valueType) => MustSplit(valueType) ||
        valueType is List or ListQuicklist or ListQuicklist2 or Set or Zset2 or Hash or HashMetadata or ValkeyHash;

    /// <summary>Whether the value refers to another part of its file, which RESTORE would lack.</summary>
    public static bool MustSplit(byte valueType) => valueType is HashTemplateListpackReference or HashTemplateArrayReference;

    /// <summary>Sends the elements of the value at whose start the file stands.</summary>
    public void Send()
    {
        if (file.ValueType == HashTemplateListpackReference)
        {
            AddPackedValues();
        }
        else if (file.ValueType == HashTemplateArrayReference)
        {
            foreach (byte[] field in file.Templates[_input.ReadLength()])
            {
                Next("HSET"u8).Add(field).Add(_input.ReadString());
            }
        }
        else
        {
            long earliest = file.EarliestFieldDeadline ?? 0;
            for (ulong left = _input.ReadLength(); left > 0; left--)
            {
                AddPart(earliest);
            }
        }

        command.Send();
    }

    private void AddPart(long earliestDeadline)
    {
        switch (file.ValueType)
        {
            case Set:
                Next("SADD"u8).Add(_input.ReadString());
                break;
            case Zset2:
                ReadOnlySpan<byte> member = ReadKept();
                double score = Unsafe.BitCast<long, double>(_input.ReadInt64());
                Next("ZADD"u8).Add(Encoding.ASCII.GetBytes(RedisNumber.Format(score))).Add(member);
                break;
            case List:
            case ListQuicklist2 when _input.ReadLength() == PlainNode:
                Next("RPUSH"u8).Add(_input.ReadString());
                break;
            case ListQuicklist2:
                for (var node = new ListpackReader(_input.ReadString()); node.MoveNext();)
                {
                    Next("RPUSH"u8).Add(node.Current);
                }

                break;
            case ListQuicklist:
                for (var node = new ZiplistReader(_input.ReadString()); node.MoveNext();)
                {
                    Next("RPUSH"u8).Add(node.Current);
                }

                break;
            default:
                AddField(earliestDeadline);
                break;
        }
    }

    private void AddField(long earliestDeadline)
    {
        const long None = -1;
        ulong after = file.ValueType == HashMetadata ? _input.ReadLength() : 0;
        ReadOnlySpan<byte> field = ReadKept();
        Next("HSET"u8).Add(field).Add(_input.ReadString());
        long deadline = file.ValueType == ValkeyHash ? _input.ReadInt64()
            : after == 0 ? None
            : earliestDeadline + (long)after - 1;
        if (deadline != None)
        {
            command.Send();
            command.Add("HPEXPIREAT"u8).Add(file.Name).Add(deadline).Add("FIELDS"u8).Add(1).Add(field).Send();
        }
    }

    private void AddPackedValues()
    {
        var values = new ListpackReader(_input.ReadString());
        if (!values.MoveNext() || !RedisNumber.TryParseInt64(values.Current, out long template))
        {
            throw new RecordFormatException("a hash does not name its template");
        }

        foreach (byte[] field in file.Templates[(ulong)template])
        {
            Next("HSET"u8).Add(field).Add(
                values.MoveNext() ? values.Current : throw new RecordFormatException("a hash has fewer values than fields"));
        }

        if (values.MoveNext())
        {
            throw new RecordFormatException("a hash has more values than fields");
        }
    }

    /// <summary>Reads a string that outlasts what is read behind it.</summary>
    private ReadOnlySpan<byte> ReadKept()
    {
        _element.Clear();
        _element.WriteBytes(_input.ReadString());
        return _element.Written;
    }

    /// <summary>The command that takes the next element.</summary>
    private CommandBuilder Next(ReadOnlySpan<byte> verb)
    {
        if (command.IsFull)
        {
            command.Send();
        }

        return command.IsEmpty ? command.Add(verb).Add(file.Name) : command;
    }
}
