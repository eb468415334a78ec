using Marekvs.Abstractions.Rdb;

namespace Marekvs.Abstractions.Hosting;

/// <summary>State of a module that RDB files hold beside the keys, such as index definitions.</summary>
public interface IRdbAuxiliaryData
{
    /// <summary>Identifies the data; unique on a node.</summary>
    RdbModuleType ModuleType { get; }

    /// <summary>Whether there is anything to save. Redis refuses a file with data of a module that it lacks.</summary>
    bool HasData { get; }

    /// <summary>Writes the state in front of the keys of a file. Any thread may call it.</summary>
    /// <param name="writer">Receives the fields.</param>
    void Save(RdbModuleWriter writer);

    /// <summary>Parses the state in a file that is being imported, without applying it.</summary>
    /// <param name="reader">The fields; all must be read.</param>
    /// <returns>Applies the state, on this node only. It is called if the whole record was valid, and again if the import is repeated.</returns>
    /// <exception cref="Crdt.RecordFormatException">The data is invalid.</exception>
    Action Parse(ref RdbModuleReader reader);
}
