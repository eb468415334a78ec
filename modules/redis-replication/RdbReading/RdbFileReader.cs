using System.Buffers.Binary;
using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <inheritdoc cref="RdbModuleCatalog.Reads"/>
internal delegate bool ModuleSupport(ulong id, bool isAuxiliary);

/// <summary>
/// Walks over the items of an RDB file, which <see cref="RdbOpcode"/> draws: keys, libraries of functions and data of modules. It says
/// where the value of each lies and holds none, so files and values may be of any size.
/// </summary>
internal sealed class RdbFileReader
{
    private const int HeaderBytes = 9;
    private const int VersionMax = 80;
    private const int VersionOfChecksums = 5;
    private const int ShownBytesMax = 64;
    private const int EndMarkBytes = 40;

    // The release candidates of Redis 7.4 wrote HashMetadata and HashListpackMetadata under these numbers, without the earliest
    // deadline in front. Their absolute deadlines equal relative ones with a base of 1.
    private const byte PreviewHash = 22;
    private const byte PreviewHashListpack = 23;

    private readonly RecordWriter _name = new();

    /// <param name="file">One that can seek.</param>
    /// <exception cref="InvalidDataException">It is no RDB file, or too new.</exception>
    public RdbFileReader(Stream file)
    {
        Input = new RdbInput(file);
        ReadOnlySpan<byte> header = Input.Length < HeaderBytes ? [] : Input.ReadBytes(HeaderBytes);
        IsValkey = header.StartsWith("VALKEY"u8);
        ReadOnlySpan<byte> digits = IsValkey ? header[^3..] : header.StartsWith("REDIS"u8) ? header[^4..] : [];
        if (!int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int version) || version == 0)
        {
            throw new InvalidDataException("not an RDB file: it does not begin with REDIS or VALKEY and a version");
        }

        Version = version <= VersionMax
            ? version
            : throw new InvalidDataException($"the file has RDB version {version}; versions up to {VersionMax} are read");
        ValueEnd = HeaderBytes;
    }

    /// <summary>The bytes; whoever reads a value may leave it anywhere.</summary>
    public RdbInput Input { get; }

    public int Version { get; }

    public bool IsValkey { get; }

    /// <summary>The server that wrote the file, where that says so.</summary>
    public string? Writer { get; private set; }

    /// <summary>The database that is selected in the commands which a master sends behind the file.</summary>
    public int StreamDatabase { get; private set; }

    public HashTemplates Templates { get; } = new();

    /// <summary>Is told in words of everything that is passed over because it has no place here.</summary>
    public Action<string>? LeftOut { get; init; }

    /// <summary>Receives a description of each auxiliary record that the target does not read. Modules write these even when unused.</summary>
    public Action<string>? ModuleAux { get; init; }

    /// <summary>The data of modules that the target reads; null for none.</summary>
    public ModuleSupport? ReadsModule { get; init; }

    /// <summary>The slots of the Redis Cluster master that wrote the file; keys of other slots are left out. Null for all.
    /// </summary>
    public Predicate<int>? OwnsSlot { get; init; }

    /// <summary>The base of a hash's field deadlines, which precedes <see cref="ValueStart"/>; null for other encodings.</summary>
    public long? EarliestFieldDeadline { get; private set; }

    /// <summary>The <see cref="RdbValueType"/> of the item, <see cref="RdbOpcode.Function"/> or <see cref="RdbOpcode.ModuleData"/>.</summary>
    public byte ValueType { get; private set; }

    public bool IsKey => ValueType is not (RdbOpcode.Function or RdbOpcode.ModuleData);

    public int Database { get; private set; }

    public ReadOnlySpan<byte> Name => _name.Written;

    /// <summary>Unix milliseconds, 1 at least, or <see cref="Cell.NoDeadline"/>.</summary>
    public long Deadline { get; private set; }

    public long ValueStart { get; private set; }

    public long ValueEnd { get; private set; }

    /// <summary>Bytes of strangers as they may stand in a line for people.</summary>
    public static string Shown(ReadOnlySpan<byte> bytes) => string.Concat(
        bytes[..Math.Min(bytes.Length, ShownBytesMax)].ToArray().Select(b => b is >= 32 and < 127 ? $"{(char)b}" : $"\\x{b:x2}"));

    /// <summary>Goes to the next item.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public bool MoveNext()
    {
        (Input.Position, Deadline) = (ValueEnd, Cell.NoDeadline);
        try
        {
            while ((ValueType = Input.ReadByte()) != RdbOpcode.End)
            {
                if (ValueType == RdbOpcode.ModuleData ? TryReadModuleData() : !TryReadOpcode() && TryReadItem())
                {
                    return true;
                }
            }

            return false;
        }
        catch (RecordFormatException e)
        {
            throw Damaged(e.Message);
        }
    }

    /// <summary>Checks what follows the last item.</summary>
    /// <returns>The checksum of the content, and whether the file has one to compare it with.</returns>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public (ulong Checksum, bool IsGiven) CheckEnd()
    {
        int footerBytes = Version >= VersionOfChecksums ? sizeof(ulong) : 0;
        long beyond = Input.Length - Input.Position - footerBytes;
        if (beyond != 0 && !(beyond == EndMarkBytes && HasEndMark()))
        {
            throw Damaged(beyond < 0 ? "it ends too early" : $"{beyond} bytes follow its end, as in an append-only file");
        }

        ulong checksum = Input.SumUpTo(Input.Position);
        ulong given = footerBytes == 0 ? 0 : (ulong)Input.ReadInt64();
        return given == 0 || given == checksum
            ? (checksum, given != 0)
            : throw new InvalidDataException("the file is damaged: checksum mismatch");
    }

    public InvalidDataException Damaged(string how) =>
        new($"the file cannot be read at byte {Input.Position} of {Input.Length}: {how}");

    /// <summary><c>redis-cli --rdb -</c> cannot cut the end mark of a diskless transfer off its output.</summary>
    private bool HasEndMark()
    {
        long position = Input.Position;
        Input.Position = Input.Length - EndMarkBytes;
        bool isHex = Input.ReadBytes(EndMarkBytes).ToArray().All(b => char.IsAsciiHexDigit((char)b));
        Input.Position = position;
        return isHex;
    }

    private bool TryReadOpcode()
    {
        switch (ValueType)
        {
            case RdbOpcode.Deadline:
                Deadline = Math.Max(1, Input.ReadInt64());
                break;
            case RdbOpcode.DeadlineSeconds:
                Deadline = Math.Max(1, 1000L * BinaryPrimitives.ReadInt32LittleEndian(Input.ReadBytes(sizeof(int))));
                break;
            case RdbOpcode.SelectDatabase:
                Database = ToDatabase(Input.ReadLength());
                break;
            case RdbOpcode.Aux:
                ReadAux();
                break;
            case RdbOpcode.HashTemplate when !IsValkey:
                Templates.Read(Input);
                break;
            case RdbOpcode.Frequency:
                Input.Skip(1);
                break;
            case RdbOpcode.Idle:
                Input.SkipLengths(1);
                break;
            case RdbOpcode.DatabaseSize:
                Input.SkipLengths(2);
                break;
            case RdbOpcode.SlotSize:
                Input.SkipLengths(3);
                break;
            case RdbOpcode.ValkeySlotImport when IsValkey:
                SkipSlotImport();
                break;
            case RdbOpcode.KeyMetadata:
                SkipKeyMetadata();
                break;
            default:
                return false;
        }

        return true;
    }

    /// <returns>False when it is skipped.</returns>
    private bool TryReadModuleData()
    {
        _name.Clear();
        ValueStart = Input.Position;
        ulong id = Input.ReadLength();
        RdbValueLayout.SkipModuleParts(Input);
        ValueEnd = Input.Position;
        bool isRead = ValueEnd - ValueStart <= Limits.RestoredBytesMax && ReadsModule?.Invoke(id, isAuxiliary: true) == true;
        if (!isRead)
        {
            ModuleAux?.Invoke($"auxiliary data of the module {RdbModuleType.NameIn(id)}");
        }

        return isRead;
    }

    /// <returns>False when it is left out.</returns>
    private bool TryReadItem()
    {
        _name.Clear();
        bool isPreview = !IsValkey && ValueType is PreviewHash or PreviewHashListpack;
        if (isPreview)
        {
            ValueType = ValueType == PreviewHash ? RdbValueType.HashMetadata : RdbValueType.HashListpackMetadata;
        }

        if (IsKey)
        {
            _name.WriteBytes(RdbValueLayout.TypeOf(ValueType, IsValkey) is not null
                ? Input.ReadString()
                : throw new RecordFormatException($"unknown value type {ValueType}"));
        }

        EarliestFieldDeadline = isPreview ? 1
            : ValueType is RdbValueType.HashMetadata or RdbValueType.HashListpackMetadata ? Input.ReadInt64()
            : null;
        ValueStart = Input.Position;
        RdbValueLayout.Skip(Input, IsKey ? ValueType : RdbValueType.String, Templates);
        ValueEnd = Input.Position;

        // Most keys are strings, which only their slot can keep out.
        if ((ValueType == RdbValueType.String && OwnsSlot is null) || FindObstacle() is not { } obstacle)
        {
            return true;
        }

        LeftOut?.Invoke(obstacle);
        (Input.Position, Deadline) = (ValueEnd, Cell.NoDeadline);
        return false;
    }

    private string? FindObstacle()
    {
        if (IsKey && OwnsSlot?.Invoke(KeyAddress.SlotOf(Name)) == false)
        {
            return $"keys of slot {KeyAddress.SlotOf(Name)} on a master that does not own it; " +
                "to keep them, set the slot to IMPORTING there and MIGRATE them to its owner";
        }

        if (ValueType == RdbValueType.Module)
        {
            Input.Position = ValueStart;
            ulong id = Input.ReadLength();
            if (ReadsModule?.Invoke(id, isAuxiliary: false) != true)
            {
                return $"keys of the module type {RdbModuleType.NameIn(id)}";
            }
        }

        bool isTooLarge = ValueEnd - ValueStart > Limits.RestoredBytesMax && ValueType != RdbValueType.String &&
            !ElementCommands.CanSplit(ValueType);
        return isTooLarge ? $"the key \"{Shown(Name)}\", too large to be restored in one piece" : null;
    }

    private void ReadAux()
    {
        ReadOnlySpan<byte> name = Input.ReadString();
        if (name.SequenceEqual("redis-ver"u8) || name.SequenceEqual("valkey-ver"u8))
        {
            Writer = (name[0] == 'r' ? "Redis " : "Valkey ") + Shown(Input.ReadString());
        }
        else if (name.SequenceEqual("repl-stream-db"u8))
        {
            bool isNumber = RedisNumber.TryParseInt64(Input.ReadString(), out long database);
            StreamDatabase = isNumber && database > 0 ? ToDatabase((ulong)database) : 0;
        }
        else
        {
            if (name.SequenceEqual("keydb-subexpire-when"u8))
            {
                LeftOut?.Invoke("KeyDB member expirations");
            }

            Input.SkipStrings(1);
        }
    }

    private void SkipSlotImport()
    {
        Input.SkipStrings(1);
        for (ulong ranges = Input.ReadLength(); ranges > 0; ranges--)
        {
            Input.SkipLengths(2);
        }

        LeftOut?.Invoke("unfinished slot migrations, whose keys may be incomplete in the file");
    }

    private void SkipKeyMetadata()
    {
        for (ulong classes = Input.ReadLength(); classes > 0; classes--)
        {
            Input.Skip(sizeof(uint));
            RdbValueLayout.SkipModuleParts(Input);
        }

        LeftOut?.Invoke("key metadata of modules");
    }

    private static int ToDatabase(ulong number) =>
        number <= ushort.MaxValue ? (int)number : throw new RecordFormatException("the number of a database is out of range");
}
