namespace Marekvs.Modules.Json.Values;

/// <summary>The first byte of a <see cref="Packed"/> value. The numbers are stored.</summary>
internal enum JsonType : byte
{
    Null = 0,
    Boolean = 1,
    Integer = 2,
    Float = 3,
    String = 4,
    Array = 5,
    Object = 6,
}
