using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>The names of fields that a file gives once for many hashes.</summary>
internal sealed class HashTemplates
{
    /// <summary>About what an object takes beside its content.</summary>
    private const int ObjectBytes = 64;

    private readonly Dictionary<ulong, List<byte[]>> _fields = [];
    private long _bytes;

    public IReadOnlyList<byte[]> this[ulong number] =>
        _fields.GetValueOrDefault(number) ?? throw new RecordFormatException("a hash refers to an undefined template");

    /// <summary>Passes over the fields of a hash that brings its template along: 0 and a listpack, or 1, a count and
    /// strings.</summary>
    /// <returns>How many they are.</returns>
    public static ulong SkipOwnFields(RdbInput input)
    {
        ulong count = 0;
        if (input.ReadLength() != 0)
        {
            count = input.ReadLength();
            input.SkipStrings(count);
            return count;
        }

        for (var fields = new ListpackReader(input.ReadString()); fields.MoveNext();)
        {
            count++;
        }

        return count;
    }

    /// <summary>Reads what follows <see cref="RdbOpcode.HashTemplate"/>.</summary>
    public void Read(RdbInput input)
    {
        Count(0);
        List<byte[]> fields = _fields[input.ReadLength()] = [];
        for (ulong left = input.ReadLength(); left > 0; left--)
        {
            ReadOnlySpan<byte> field = input.ReadString();
            Count(field.Length);
            fields.Add(field.ToArray());
        }
    }

    private void Count(int bytes)
    {
        _bytes += bytes + ObjectBytes;
        if (_bytes > Limits.HashTemplateBytesMax)
        {
            throw new RecordFormatException("its hash templates exceed the memory limit");
        }
    }
}
