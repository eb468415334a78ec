using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;

namespace Marekvs.Modules.Search.Rdb;

/// <summary>Reads the fields of <see cref="SavedIndexes"/> as the words of commands.</summary>
internal static class SavedWords
{
    public static string ReadWord(this ref RdbModuleReader reader) =>
        reader.ReadString() is [.. var word, 0] ? Encoding.Latin1.GetString(word) : throw new RecordFormatException("a string lacks its terminator");

    public static List<string> ReadWords(this ref RdbModuleReader reader, bool areTerminated = true)
    {
        List<string> words = [];
        for (ulong left = reader.ReadUInt64(); left > 0; left--)
        {
            words.Add(areTerminated ? reader.ReadWord() : Encoding.Latin1.GetString(reader.ReadString()));
        }

        return words;
    }

    public static string ReadNumber(this ref RdbModuleReader reader) => RedisNumber.Format(reader.ReadDouble());

    public static string ReadChoice(this ref RdbModuleReader reader, params ReadOnlySpan<string> names) =>
        reader.ReadUInt64() is var number && number < (ulong)names.Length
            ? names[(int)number]
            : throw new RecordFormatException($"an index has the unknown option {number} in place of {names[0]}");

    public static void AddIf(this List<string> command, bool condition, params ReadOnlySpan<string> words)
    {
        if (condition)
        {
            command.AddRange(words);
        }
    }
}
