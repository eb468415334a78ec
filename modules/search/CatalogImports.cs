using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Rdb;
using Marekvs.Modules.Search.Rdb;

namespace Marekvs.Modules.Search;

/// <summary>Takes the index definitions of Redis's RDB files, with their aliases and synonyms. None are written.</summary>
public sealed class IndexImport(SearchModule module) : IRdbAuxiliaryData
{
    RdbModuleType IRdbAuxiliaryData.ModuleType => SavedIndexes.IndexType;

    bool IRdbAuxiliaryData.HasData => false;

    void IRdbAuxiliaryData.Save(RdbModuleWriter writer) => throw new NotSupportedException();

    Action IRdbAuxiliaryData.Parse(ref RdbModuleReader reader)
    {
        List<byte[][]> commands = SavedIndexes.ReadIndexes(ref reader);
        return () => module.Catalog.Import(commands);
    }
}

/// <summary>Takes the spelling dictionaries of Redis's RDB files. None are written.</summary>
public sealed class DictionaryImport(SearchModule module) : IRdbAuxiliaryData
{
    RdbModuleType IRdbAuxiliaryData.ModuleType => SavedIndexes.DictionaryType;

    bool IRdbAuxiliaryData.HasData => false;

    void IRdbAuxiliaryData.Save(RdbModuleWriter writer) => throw new NotSupportedException();

    Action IRdbAuxiliaryData.Parse(ref RdbModuleReader reader)
    {
        List<byte[][]> commands = SavedIndexes.ReadDictionaries(ref reader);
        return () => module.Catalog.Import(commands);
    }
}
