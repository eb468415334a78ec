using Marekvs.Abstractions.Crdt;
using static Marekvs.Abstractions.Rdb.RdbValueType;
using RdbValueType = Marekvs.Abstractions.Rdb.RdbValueType;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>Finds where a value ends, which a file does not say. What its parts mean is drawn in the module of each type.
/// </summary>
internal static class RdbValueLayout
{
    /// <summary>A score as text is NaN or an infinity from this length on.</summary>
    private const byte ScoreWithoutText = 253;

    private const int StreamIdBytes = 16;

    /// <summary>What TYPE answers of a value; null for an encoding that is not known.</summary>
    public static string? TypeOf(byte valueType, bool isValkey) => valueType switch
    {
        >= ValkeyHash when isValkey != (valueType == ValkeyHash) => null,
        RdbValueType.String => "string",
        List or ListZiplist or ListQuicklist or ListQuicklist2 => "list",
        Set or SetIntset or SetListpack => "set",
        Zset or Zset2 or ZsetZiplist or ZsetListpack => "zset",
        Hash or HashZipmap or HashZiplist or HashListpack or ValkeyHash or HashMetadata or HashListpackMetadata
            or (>= HashTemplateListpack and <= HashTemplateArrayReference) => "hash",
        RdbValueType.Stream or Stream2 or Stream3 or Stream4 or Stream5 => "stream",
        RdbValueType.Array => "array",
        Module => "module",
        _ => null,
    };

    /// <summary>Passes over a value of an encoding that is known, from <see cref="RdbFileReader.ValueStart"/> on.</summary>
    public static void Skip(RdbInput input, byte valueType, HashTemplates templates)
    {
        switch (valueType)
        {
            case List or Set or Zset or Zset2 or Hash or ValkeyHash or ListQuicklist or ListQuicklist2 or HashMetadata:
                for (ulong left = input.ReadLength(); left > 0; left--)
                {
                    SkipElement(input, valueType);
                }

                break;
            case RdbValueType.Stream or Stream2 or Stream3 or Stream4 or Stream5:
                SkipStream(input, valueType);
                break;
            case RdbValueType.Array:
                SkipArray(input);
                break;
            case Module:
                input.ReadLength();
                SkipModuleParts(input);
                break;
            case HashTemplateListpack or HashTemplateArray:
                ulong fields = HashTemplates.SkipOwnFields(input);
                input.SkipStrings(valueType == HashTemplateArray ? fields : 1);
                break;
            case HashTemplateArrayReference:
                input.SkipStrings((ulong)templates[input.ReadLength()].Count);
                break;
            default:
                input.SkipStrings(1);
                break;
        }
    }

    /// <summary>What a module has written: parts behind their forms, up to the form 0.</summary>
    public static void SkipModuleParts(RdbInput input)
    {
        const ulong Signed = 1, Unsigned = 2, Single = 3, Double = 4, Text = 5;
        for (ulong form; (form = input.ReadLength()) != 0;)
        {
            switch (form)
            {
                case Signed or Unsigned:
                    input.ReadLength();
                    break;
                case Single or Double:
                    input.Skip(form == Single ? (ulong)sizeof(float) : sizeof(double));
                    break;
                case Text:
                    input.SkipStrings(1);
                    break;
                default:
                    throw new RecordFormatException("unknown encoding in a module value");
            }
        }
    }

    private static void SkipElement(RdbInput input, byte valueType)
    {
        input.SkipLengths(valueType is HashMetadata or ListQuicklist2 ? 1 : 0);
        input.SkipStrings(valueType is Hash or HashMetadata or ValkeyHash ? 2u : 1);
        input.Skip(valueType switch
        {
            Zset2 or ValkeyHash => sizeof(long),
            Zset when input.ReadByte() is < ScoreWithoutText and byte length => length,
            _ => 0u,
        });
    }

    private static void SkipArray(RdbInput input)
    {
        const ulong Integer = 1, Fraction = 2;
        ulong left = input.ReadLength();
        input.SkipLengths(input.ReadLength() == 0 ? 0 : 1);
        for (; left > 0; left--)
        {
            input.ReadLength();
            if (input.ReadLength() is Integer or Fraction)
            {
                input.Skip(sizeof(long));
            }
            else
            {
                input.SkipStrings(1);
            }
        }
    }

    private static void SkipStream(RdbInput input, byte valueType)
    {
        for (ulong nodes = input.ReadLength(); nodes > 0; nodes--)
        {
            input.SkipStrings(2);
        }

        // Length and last id; then first id, largest deleted id and entries added.
        input.SkipLengths(valueType >= Stream2 ? 3 + 5 : 3);
        for (ulong groups = input.ReadLength(); groups > 0; groups--)
        {
            SkipGroup(input, valueType);
        }

        if (valueType >= Stream4)
        {
            SkipProducers(input);
        }
    }

    private static void SkipGroup(RdbInput input, byte valueType)
    {
        input.SkipStrings(1);
        input.SkipLengths(valueType >= Stream2 ? 3 : 2);
        for (ulong pending = input.ReadLength(); pending > 0; pending--)
        {
            input.Skip(StreamIdBytes + sizeof(long));
            input.ReadLength();
        }

        for (ulong consumers = input.ReadLength(); consumers > 0; consumers--)
        {
            input.SkipStrings(1);
            input.Skip(valueType >= Stream3 ? 2u * sizeof(long) : sizeof(long));
            SkipIds(input);
        }

        if (valueType >= Stream5)
        {
            SkipIds(input);
        }
    }

    private static void SkipIds(RdbInput input)
    {
        for (ulong left = input.ReadLength(); left > 0; left--)
        {
            input.Skip(StreamIdBytes);
        }
    }

    private static void SkipProducers(RdbInput input)
    {
        input.SkipLengths(2);
        for (ulong producers = input.ReadLength(); producers > 0; producers--)
        {
            input.SkipStrings(1);
            for (ulong receipts = input.ReadLength(); receipts > 0; receipts--)
            {
                input.SkipStrings(1);
                input.SkipLengths(2);
            }
        }

        input.SkipLengths(2);
    }
}
