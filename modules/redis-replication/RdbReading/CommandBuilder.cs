using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>Takes a command, whose arguments are good until it returns.</summary>
internal delegate void CommandReceiver(CommandArgs args);

/// <summary>Puts one command after the other together in the same memory.</summary>
internal sealed class CommandBuilder(CommandReceiver receiver)
{
    private const int DigitsMax = 20;

    private readonly RecordWriter _bytes = new() { Room = HeapRoom.OfProcess };
    private readonly List<ArgumentRange> _ranges = [];

    public bool IsEmpty => _ranges.Count == 0;

    /// <summary>Whether a command that takes any number of elements has enough of them.</summary>
    public bool IsFull => _ranges.Count > Limits.ImportedArguments || _bytes.Length >= Limits.ImportedBytes;

    public CommandBuilder Add(ReadOnlySpan<byte> argument)
    {
        argument.CopyTo(Reserve(argument.Length));
        return this;
    }

    public CommandBuilder Add(long number) => Add(RedisNumber.Format(number, stackalloc byte[DigitsMax]));

    /// <summary>Adds an argument that the caller fills.</summary>
    public Span<byte> Reserve(int length)
    {
        _ranges.Add(new ArgumentRange(_bytes.Length, length));
        return _bytes.Reserve(length);
    }

    /// <summary>Hands the command on, if one was begun.</summary>
    public void Send()
    {
        if (!IsEmpty)
        {
            receiver(new CommandArgs(_bytes.Written, CollectionsMarshal.AsSpan(_ranges)));
            _bytes.Clear();
            _ranges.Clear();
        }
    }
}
