using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;

namespace Marekvs.Modules.Search.Rdb;

/// <summary>
/// Translates the index definitions and dictionaries in Redis's RDB files into the commands that create them.
/// <code>
/// ft_index0   count | { name | flags | count | { field } | rule | [stop words] | [synonyms] | idle ms | aliases }
/// rule        key type | prefixes | [filter] | [language field] | [score field] | [payload field] | score | language | index all (from 24)
/// synonyms    count | { term | groups }
/// scdtype00   nothing before the keys; after them, count | { name | count | { term | score } }
/// </code>
/// Lists begin with their length, and each option of a rule with a flag. All strings but stop words and separators end with a zero byte.
/// </summary>
/// <remarks>Words are Latin-1 strings here, so that any bytes pass unchanged.</remarks>
internal static class SavedIndexes
{
    /// <summary>That of RediSearch 2.0. Earlier ones kept indexes in keys.</summary>
    private const int OldestVersion = 17;

    private const int IndexAllVersion = 24;

    /// <summary>By their numbers.</summary>
    private static readonly string[] Languages =
    [
        "english", "arabic", "basque", "catalan", "chinese", "danish", "dutch", "finnish", "french", "german", "greek", "hindi", "hungarian",
        "italian", "indonesian", "irish", "lithuanian", "nepali", "norwegian", "portuguese", "romanian", "russian", "spanish", "swedish",
        "tamil", "turkish", "armenian", "serbian", "yiddish", "tagalog", "malay",
    ];

    [Flags]
    private enum IndexFlags : ulong
    {
        None = 0,
        Offsets = 0x1,
        Fields = 0x2,
        StopWords = 0x8,
        Frequencies = 0x10,
        Highlighting = 0x40,
        Synonyms = 0x100,
        Temporary = 0x200,
    }

    public static RdbModuleType IndexType { get; } = new("ft_index0", version: 27);

    public static RdbModuleType DictionaryType { get; } = new("scdtype00", version: 1);

    /// <returns>For each index FT.CREATE, and then its FT.SYNUPDATE and FT.ALIASADD.</returns>
    public static List<byte[][]> ReadIndexes(ref RdbModuleReader reader)
    {
        List<string[]> commands = [];
        for (ulong left = reader.ReadUInt64(); left > 0; left--)
        {
            ReadIndex(ref reader, commands);
        }

        return Encode(commands);
    }

    /// <returns>FT.DICTADD for each dictionary that has terms.</returns>
    public static List<byte[][]> ReadDictionaries(ref RdbModuleReader reader)
    {
        List<string[]> commands = [];
        for (ulong left = reader.Remaining > 1 ? reader.ReadUInt64() : 0; left > 0; left--)
        {
            List<string> command = ["FT.DICTADD", reader.ReadWord()];
            for (ulong terms = reader.ReadUInt64(); terms > 0; terms--)
            {
                command.Add(reader.ReadWord());
                reader.ReadDouble();
            }

            if (command.Count > 2)
            {
                commands.Add([.. command]);
            }
        }

        return Encode(commands);
    }

    private static void ReadIndex(ref RdbModuleReader reader, List<string[]> commands)
    {
        if (reader.Version < OldestVersion)
        {
            throw new RecordFormatException($"version {reader.Version} of index definitions is not supported");
        }

        string name = reader.ReadWord();
        var flags = (IndexFlags)reader.ReadUInt64();
        List<string> schema = [];
        for (ulong left = reader.ReadUInt64(); left > 0; left--)
        {
            SavedField.Read(ref reader, schema);
        }

        List<string> options = ReadRule(ref reader);
        if (flags.HasFlag(IndexFlags.StopWords))
        {
            List<string> words = reader.ReadWords(areTerminated: false);
            options.AddRange(["STOPWORDS", $"{words.Count}", .. words]);
        }

        List<(string Group, string Term)> synonyms = [];
        for (ulong left = flags.HasFlag(IndexFlags.Synonyms) ? reader.ReadUInt64() : 0; left > 0; left--)
        {
            string term = reader.ReadWord();
            synonyms.AddRange(reader.ReadWords().Select(group => (group, term)));
        }

        long idleMilliseconds = reader.ReadInt64();
        options.AddIf(flags.HasFlag(IndexFlags.Temporary), "TEMPORARY", $"{idleMilliseconds / 1000}");
        options.AddIf(!flags.HasFlag(IndexFlags.Offsets), "NOOFFSETS");
        options.AddIf(flags.HasFlag(IndexFlags.Offsets) && !flags.HasFlag(IndexFlags.Highlighting), "NOHL");
        options.AddIf(!flags.HasFlag(IndexFlags.Fields), "NOFIELDS");
        options.AddIf(!flags.HasFlag(IndexFlags.Frequencies), "NOFREQS");
        commands.Add(["FT.CREATE", name, .. options, "SCHEMA", .. schema]);
        commands.AddRange(synonyms.GroupBy(static synonym => synonym.Group, static synonym => synonym.Term)
            .Select(group => (string[])["FT.SYNUPDATE", name, group.Key, .. group]));
        commands.AddRange(reader.ReadWords().Select(alias => (string[])["FT.ALIASADD", alias, name]));
    }

    private static List<string> ReadRule(ref RdbModuleReader reader)
    {
        List<string> options = ["ON", reader.ReadWord()];
        List<string> prefixes = reader.ReadWords();
        options.AddIf(prefixes is not ([] or [""]), ["PREFIX", $"{prefixes.Count}", .. prefixes]);
        foreach (string option in (string[])["FILTER", "LANGUAGE_FIELD", "SCORE_FIELD", "PAYLOAD_FIELD"])
        {
            if (reader.ReadUInt64() != 0)
            {
                options.AddRange(option, reader.ReadWord());
            }
        }

        string score = reader.ReadNumber();
        options.AddIf(score != "1", "SCORE", score);
        string language = reader.ReadChoice(Languages);
        options.AddIf(language != Languages[0], "LANGUAGE", language);
        options.AddIf(reader.Version >= IndexAllVersion && reader.ReadUInt64() != 0, "INDEXALL", "ENABLE");
        return options;
    }

    private static List<byte[][]> Encode(List<string[]> commands) =>
        commands.ConvertAll(static command => Array.ConvertAll(command, static word => Encoding.Latin1.GetBytes(word)));
}
