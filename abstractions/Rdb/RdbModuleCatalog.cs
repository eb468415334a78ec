using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Rdb;

/// <summary>
/// The Redis module data that a node can read. Files are imported as commands, so a node that reads any has two more:
/// <code>
/// RDB.READS id KEYS|AUX    1 if it reads such data, else 0
/// RDB.LOADAUX record       loads an auxiliary record: ID | 2 | 1 before the keys, 2 after them | fields
/// </code>
/// </summary>
public sealed class RdbModuleCatalog : IModule
{
    private const ulong BeforeKeys = 1;

    private RdbModuleType[] _keyTypes = [];
    private IRdbAuxiliaryData[] _auxiliary = [];

    /// <inheritdoc/>
    public string Name => "rdb";

    /// <summary>Takes what the modules have brought.</summary>
    /// <param name="keyTypes">All key types.</param>
    /// <param name="auxiliary">All auxiliary data.</param>
    /// <returns>A message for each name that is claimed twice.</returns>
    public IEnumerable<string> Fill(IEnumerable<KeyType> keyTypes, IEnumerable<IRdbAuxiliaryData> auxiliary)
    {
        (_keyTypes, _auxiliary) = ([.. keyTypes.Select(type => type.Rdb?.ModuleType).OfType<RdbModuleType>()], [.. auxiliary]);
        return _keyTypes.CountBy(type => type.Name).Concat(_auxiliary.CountBy(data => data.ModuleType.Name))
            .Where(claims => claims.Value > 1).Select(claims => $"the RDB module type {claims.Key} is claimed {claims.Value} times");
    }

    /// <summary>Whether the node reads the data of a module.</summary>
    /// <param name="id">See <see cref="RdbModuleType.Id"/>.</param>
    /// <param name="isAuxiliary">Whether auxiliary data is meant, and not keys.</param>
    public bool Reads(ulong id, bool isAuxiliary) => isAuxiliary ? FindAuxiliary(id) is not null : Array.Exists(_keyTypes, type => type.Reads(id));

    /// <summary>Writes the auxiliary data of all modules that have any.</summary>
    /// <param name="file">A file without keys so far.</param>
    public void SaveAuxiliaryData(RdbFileWriter file)
    {
        ArgumentNullException.ThrowIfNull(file);
        foreach (IRdbAuxiliaryData data in _auxiliary.Where(data => data.HasData))
        {
            RdbModuleWriter fields = file.BeginModuleData(data.ModuleType);
            fields.WriteUInt64(BeforeKeys);
            data.Save(fields);
            fields.End();
        }
    }

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        if (_keyTypes.Length + _auxiliary.Length > 0)
        {
            registry.AddCommands(
                new CommandSpec("RDB.READS", 3, CommandFlags.Fast, KeySpec.None, AnswerReads)
                {
                    Summary = "Returns whether the node reads the keys or the auxiliary data of a Redis module.",
                },
                new CommandSpec("RDB.LOADAUX", 2, CommandFlags.Write | CommandFlags.Dangerous | CommandFlags.NoScript, KeySpec.None, Load)
                {
                    Summary = "Loads the auxiliary data of a Redis module.",
                });
        }
    }

    private IRdbAuxiliaryData? FindAuxiliary(ulong id) => Array.Find(_auxiliary, data => data.ModuleType.Reads(id));

    private Reply AnswerReads(in CommandCall call)
    {
        bool isAuxiliary = Ascii.EqualsIgnoreCase(call.Args[2], "AUX"u8);
        return ulong.TryParse(call.Args[1], NumberStyles.None, CultureInfo.InvariantCulture, out ulong id) &&
            (isAuxiliary || Ascii.EqualsIgnoreCase(call.Args[2], "KEYS"u8))
            ? Reply.Boolean(Reads(id, isAuxiliary))
            : Reply.SyntaxError;
    }

    private Reply Load(in CommandCall call)
    {
        try
        {
            var reader = new RdbModuleReader(call.Args[1]);
            if (FindAuxiliary(reader.Id) is not { } data)
            {
                return Reply.Error($"ERR no module reads version {reader.Version} of the auxiliary data {RdbModuleType.NameIn(reader.Id)}");
            }

            reader.ReadUInt64();
            Action apply = data.Parse(ref reader);
            reader.End();
            call.Keyspace.AfterCommit(apply);
            return Reply.Ok;
        }
        catch (RecordFormatException)
        {
            return Reply.Error("ERR Bad data format"u8);
        }
    }
}
