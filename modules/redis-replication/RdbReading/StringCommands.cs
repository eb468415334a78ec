using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>Takes strings as <see cref="IStringLoader.TryLoad"/> does.</summary>
internal delegate bool StringLoad(ReadOnlySpan<byte> strings);

/// <summary>Hands strings on in loads until one is declined, and otherwise as SET and MSET.</summary>
/// <param name="receiver">Takes the commands.</param>
/// <param name="load">Null for commands only.</param>
internal sealed class StringCommands(CommandReceiver receiver, StringLoad? load)
{
    /// <summary>A load waits for the disk twice, which a few commands do not.</summary>
    private const int LoadBytesMin = Limits.ImportedBytes;

    private readonly CommandBuilder _one = new(receiver);
    private readonly CommandBuilder _many = new(receiver);
    private readonly RecordWriter _batch = new(kept: int.MaxValue);
    private StringLoad? _load = load;
    private int _count;

    /// <summary>Takes a small string, which may wait until <see cref="Send"/>.</summary>
    /// <param name="encoded">A <see cref="LoadedString"/>.</param>
    public void Add(ReadOnlySpan<byte> encoded)
    {
        if (_load is null)
        {
            AddToCommands(encoded);
            return;
        }

        _batch.WriteBytes(encoded);
        if (++_count == Limits.LoadedStrings || _batch.Length >= Limits.LoadedBytes)
        {
            Send();
        }
    }

    public void Send()
    {
        bool isOffered = _batch.Length >= LoadBytesMin;
        if (!isOffered || !_load!(_batch.Written))
        {
            _load = isOffered ? null : _load;
            AddToCommands(_batch.Written);
            _many.Send();
        }

        _batch.Clear();
        _count = 0;
    }

    /// <summary>Makes the command that sets one string.</summary>
    public static void Set(CommandBuilder command, in LoadedString text)
    {
        command.Add("SET"u8).Add(text.Name).Add(text.Value);
        if (text.Deadline != Cell.NoDeadline)
        {
            command.Add("PXAT"u8).Add(text.Deadline);
        }

        command.Send();
    }

    private void AddToCommands(ReadOnlySpan<byte> strings)
    {
        for (var reader = new RecordReader(strings); reader.Remaining > 0;)
        {
            LoadedString text = LoadedString.Read(ref reader);
            if (text.Deadline != Cell.NoDeadline)
            {
                Set(_one, text);
            }
            else if ((_many.IsEmpty ? _many.Add("MSET"u8) : _many).Add(text.Name).Add(text.Value).IsFull)
            {
                _many.Send();
            }
        }
    }
}
