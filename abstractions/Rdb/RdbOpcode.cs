namespace Marekvs.Abstractions.Rdb;

/// <summary>
/// The bytes that begin those parts of an RDB file which are no keys. <see cref="RdbReader"/> draws lengths and strings.
/// <code>
/// file   "REDIS" 4 digits | "VALKEY" 3 digits, part..., End, checksum u64      little-endian; Crc64 of all before it
/// part   opcode and what it announces | value type, name string, value
/// </code>
/// </summary>
public static class RdbOpcode
{
    /// <summary>The number of a template, a count, and that many names of fields; Redis from 8.10 on.</summary>
    public const byte HashTemplate = 242;

    /// <summary>What modules have attached to the next key; Redis from 8.6 on.</summary>
    public const byte KeyMetadata = 243;

    /// <summary>The name of a job, a count, and that many ranges of slots that it brings in; Valkey from 9.0 on.</summary>
    public const byte ValkeySlotImport = 243;

    /// <summary>A slot, how many keys it has, and how many of them expire; Redis from 7.4 on.</summary>
    public const byte SlotSize = 244;

    /// <summary>The code of a library of functions, as a string.</summary>
    public const byte Function = 245;

    /// <summary>What a module keeps beside its keys.</summary>
    public const byte ModuleData = 247;

    /// <summary>For how many seconds the next key was not used, as a length.</summary>
    public const byte Idle = 248;

    /// <summary>How often the next key is used, as one byte.</summary>
    public const byte Frequency = 249;

    /// <summary>A name and a value, both strings, that tell of the file.</summary>
    public const byte Aux = 250;

    /// <summary>How many keys the database has and how many of them expire, as lengths.</summary>
    public const byte DatabaseSize = 251;

    /// <summary>The deadline of the next key in Unix milliseconds: 8 bytes, little-endian.</summary>
    public const byte Deadline = 252;

    /// <summary>The deadline of the next key in Unix seconds: 4 bytes, little-endian; Redis before 2.6.</summary>
    public const byte DeadlineSeconds = 253;

    /// <summary>The database of the keys that follow, as a length.</summary>
    public const byte SelectDatabase = 254;

    /// <summary>Only the checksum follows, from version 5 on; 0 there means that none was made.</summary>
    public const byte End = 255;
}
