using System.CommandLine;
using System.CommandLine.Help;
using Marekvs.Host.Following;
using Marekvs.Host.RdbReading;
using Marekvs.Host.Settings;

namespace Marekvs.Host.Import;

/// <summary><c>marekvs import</c> and <c>marekvs check</c>, which start no node.</summary>
internal sealed class ImportTools(IReadOnlyDictionary<string, string> environment, Terminal terminal)
{
    private const int Fine = 0;
    private const int Failed = 1;
    private const int LeftOut = 4;

    private readonly Argument<string[]> _sources = new("sources")
    {
        Description = "RDB files, - for standard input, or redis[s]://[[user]:password@]host[:port] of a running server " +
            $"(or set its password in {SettingTable.MasterPassword.Variable}).",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<string> _target = new("--to")
    {
        Description = $"The target node, as host:port or a URL (or set its password in {SettingTable.Password.Variable}).",
        DefaultValueFactory = _ => "127.0.0.1:6379",
    };

    private readonly Option<bool> _resume = new("--resume") { Description = "Resume an interrupted import of the same data." };

    private readonly Option<string> _state = new("--state")
    {
        Description = "File that records progress until the import is complete.",
        DefaultValueFactory = _ => "marekvs-import.json",
    };

    public static bool AreMeant(string[] args) => args is ["import" or "check", ..];

    /// <returns>The exit code.</returns>
    public int Run(string[] args)
    {
        var program = new Command("marekvs") { new HelpOption() };
        Array.ForEach(CreateCommands(), program.Add);
        return program.Parse(args).Invoke();
    }

    public Command[] CreateCommands()
    {
        var import = new Command("import",
            "Import keys and functions from RDB files into a running node, replacing keys of the same name.")
        {
            _sources, _target, _resume, _state,
        };
        var check = new Command("check", "Report the contents of RDB files, and what would differ after an import.") { _sources };
        import.SetAction(parsed => Run(parsed, (urls, sources) => Import(parsed, urls, sources)));
        check.SetAction(parsed => Run(parsed, (_, sources) => Check(Open(parsed, sources))));
        return [import, check];
    }

    private int Run(ParseResult parsed, Func<ServerUrls, RdbSources, bool> tool)
    {
        try
        {
            using var urls = new ServerUrls(environment, terminal.Time);
            using var sources = new RdbSources(terminal, urls);
            return tool(urls, sources) ? Fine : LeftOut;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or ArgumentException or OutOfMemoryException)
        {
            terminal.Complain($"marekvs {parsed.CommandResult.Command.Name}: {e.Message}");
            return Failed;
        }
    }

    private IEnumerable<RdbSource> Open(ParseResult parsed, RdbSources sources) => parsed.GetRequiredValue(_sources).SelectMany(sources.Open);

    private bool Check(IEnumerable<RdbSource> sources) =>
        sources.Aggregate(true, (isWhole, source) => FileCheck.Run(source, terminal) && isWhole);

    private bool Import(ParseResult parsed, ServerUrls urls, RdbSources opening)
    {
        ServerUrl target = urls.Parse(parsed.GetRequiredValue(_target), SettingTable.Password);
        var progress = new ImportProgress(Path.GetFullPath(parsed.GetRequiredValue(_state)), target.Address, terminal);
        progress.Load();
        if (!parsed.GetValue(_resume))
        {
            progress.Forget();
        }

        // All that can be known to fail does so before the first key is touched, and the cheapest first.
        Connect(target, databases: [0]).Dispose();
        opening.ReadsModule = AskAboutModules(target);
        RdbSource[] sources = [.. Open(parsed, opening)];
        using ServerConnection node = Connect(target, sources.SelectMany(source => source.Survey.KeysByDatabase.Keys).Distinct());
        bool isWhole = sources.Aggregate(true, (isWhole, source) => new FileImport(source, node, progress, terminal).Run() && isWhole);
        progress.Complete();
        return isWhole;
    }

    /// <summary>A node that reads no data of modules lacks the command.</summary>
    private static ModuleSupport AskAboutModules(ServerUrl target)
    {
        Dictionary<(ulong, bool), bool> known = [];
        return (id, isAuxiliary) =>
        {
            if (!known.TryGetValue((id, isAuxiliary), out bool reads))
            {
                using ServerConnection node = Connect(target, databases: []);
                known[(id, isAuxiliary)] = reads = node.Ask("RDB.READS", $"{id}", isAuxiliary ? "AUX" : "KEYS") == ":1";
            }

            return reads;
        };
    }

    private static ServerConnection Connect(ServerUrl target, IEnumerable<int> databases)
    {
        var node = new ServerConnection(target.Address, target.Access, CancellationToken.None);
        foreach (int database in databases)
        {
            if (node.Ask("SELECT", $"{database}") is ['-', .. string error])
            {
                node.Dispose();
                throw new IOException($"{target.Address} refuses database {database}: {error}");
            }
        }

        return node;
    }
}
