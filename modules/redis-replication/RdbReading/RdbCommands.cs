using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>
/// Tells a file as the commands that make its content. They are those that any client may send, so access rules, other
/// nodes and replicas need know nothing of files. Those of an item replace what is there, and may be sent again.
/// </summary>
internal sealed class RdbCommands : IDisposable
{
    /// <summary>About how much of the time for a key remains once it is sorted.</summary>
    private const double SendingShare = 0.85;

    private readonly RdbFileReader _file;
    private readonly CommandBuilder _command;
    private readonly ElementCommands _elements;
    private readonly SortedCommands _sorted;

    /// <summary>For commands that make a whole key, whose order does not matter.</summary>
    private readonly CommandBuilder _whole;

    private long _items;
    private (long Item, long Position) _firstWaiting;
    private int _selected = -1;

    /// <param name="file">One that can seek.</param>
    /// <param name="receiver">Takes the commands.</param>
    /// <param name="ownsSlot">See <see cref="RdbFileReader.OwnsSlot"/>.</param>
    /// <param name="readsModule">See <see cref="RdbFileReader.ReadsModule"/>.</param>
    /// <param name="load">Is offered small strings before they become commands.</param>
    public RdbCommands(Stream file, CommandReceiver receiver, Predicate<int>? ownsSlot = null, ModuleSupport? readsModule = null, StringLoad? load = null)
    {
        _file = new RdbFileReader(file) { OwnsSlot = ownsSlot, ReadsModule = readsModule };
        _sorted = new SortedCommands(receiver, load, () => SortSpace.CreateFile());
        (_command, _whole) = (new CommandBuilder(receiver), new CommandBuilder(_sorted.Add));
        _elements = new ElementCommands(_file, _command);
    }

    /// <summary>How much is sorted in memory; less where several files are read at once.</summary>
    public int SortedBytes { get; init; } = Limits.SortedImportBytes;

    /// <summary>Where more than that is sorted.</summary>
    public SortSpace SortSpace { get; init; } = SortSpace.None;

    /// <summary>Called now and then while keys go there, since the receiver gets nothing for seconds.</summary>
    public Action? Sorting { get; init; }

    /// <summary>How many items from the first on the receiver has taken whole.</summary>
    public long ItemsSent => _sorted.IsEmpty ? _items : _firstWaiting.Item;

    /// <summary>About how many items it has taken in any order. Other threads may read this.</summary>
    public long Items => Math.Max(0, _items - _sorted.Count);

    /// <summary>The progress, in bytes of the file.</summary>
    public long Position
    {
        get
        {
            (long read, (long item, long position)) = (_file.Input.Position, _firstWaiting);
            double waiting = Math.Min(1, (double)_sorted.Count / Math.Max(1, _items - item));
            return read - (long)(Math.Min(read - position, _sorted.Bytes) * waiting * SendingShare);
        }
    }

    /// <summary>Sends the items.</summary>
    /// <param name="skipped">How many of the first ones are there already.</param>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public void Send(long skipped = 0)
    {
        try
        {
            for (; _file.MoveNext(); _items++)
            {
                if (_items >= skipped)
                {
                    SendItem();
                }
            }

            _sorted.Send();
        }
        catch (RecordFormatException e)
        {
            throw _file.Damaged($"{e.Message}, in the key \"{RdbFileReader.Shown(_file.Name)}\"");
        }
    }

    public void Dispose() => _sorted.Dispose();

    private void SendItem()
    {
        if (_file.Database != _selected)
        {
            _sorted.Send();
            _command.Add("SELECT"u8).Add(_selected = _file.Database).Send();
        }

        _firstWaiting = _sorted.IsEmpty ? (_items, _file.ValueStart) : _firstWaiting;
        RdbInput input = _file.Input;
        input.Position = _file.ValueStart;
        long bytes = _file.ValueEnd - _file.ValueStart;
        switch (_file.ValueType)
        {
            case RdbOpcode.Function:
                _command.Add("FUNCTION"u8).Add("LOAD"u8).Add("REPLACE"u8).Add(input.ReadString()).Send();
                break;
            case RdbOpcode.ModuleData:
                _command.Add("RDB.LOADAUX"u8).Add(input.ReadBytes((int)bytes)).Send();
                break;
            case RdbValueType.String:
                SendString(new LoadedString(_file.Name, input.ReadString(), _file.Deadline));
                break;
            case byte type when bytes > Limits.ImportedBytes ? ElementCommands.CanSplit(type) : ElementCommands.MustSplit(type):
                SendInParts();
                break;
            default:
                SendWhole(input.ReadBytes((int)bytes));
                break;
        }

        // Between large keys a few small ones must not wait for long: an import would be resumed at them.
        if (_file.ValueEnd - _firstWaiting.Position > 2 * Math.Max(SortedBytes, _sorted.Bytes) || (_sorted.BytesInMemory >= SortedBytes && !TrySpill()))
        {
            _sorted.Send();
        }
    }

    private bool TrySpill()
    {
        Sorting?.Invoke();
        return _sorted.Bytes + SortedBytes <= SortSpace.Bytes && _sorted.TrySpill();
    }

    private void SendString(in LoadedString text)
    {
        if (text.IsSmall)
        {
            _sorted.Add(text);
        }
        else
        {
            StringCommands.Set(_whole, text);
        }
    }

    private void SendInParts()
    {
        _command.Add("DEL"u8).Add(_file.Name).Send();
        _elements.Send();
        if (_file.Deadline != Cell.NoDeadline)
        {
            _command.Add("PEXPIREAT"u8).Add(_file.Name).Add(_file.Deadline).Send();
        }
    }

    private void SendWhole(ReadOnlySpan<byte> value)
    {
        if (_file.EarliestFieldDeadline is { } earliest)
        {
            byte[] prefixed = [.. new byte[sizeof(long)], .. value];
            BinaryPrimitives.WriteInt64LittleEndian(prefixed, earliest);
            value = prefixed;
        }

        _whole.Add("RESTORE"u8).Add(_file.Name).Add(_file.Deadline == Cell.NoDeadline ? 0 : _file.Deadline);
        RdbPayload.Seal(_file.ValueType, value, _file.Version, _whole.Reserve(RdbPayload.SealedLength(value.Length)));
        _whole.Add("REPLACE"u8).Add("ABSTTL"u8).Send();
    }
}
