using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.RedisReplication.Following;
using Marekvs.Modules.RedisReplication.RdbReading;

namespace Marekvs.Modules.RedisReplication.Import;

/// <summary><c>marekvs import</c> and <c>marekvs check</c>, which start no node.</summary>
internal sealed class ImportTools(IToolCall call, Terminal terminal)
{
    private const int Fine = 0;
    private const int Failed = 1;
    private const int LeftOut = 4;

    /// <returns>The exit code.</returns>
    public int Import() => Run("import", Import);

    /// <returns>The exit code.</returns>
    public int Check() => Run("check", (_, sources) => Check(Open(sources)));

    private int Run(string name, Func<ServerUrls, RdbSources, bool> tool)
    {
        try
        {
            var urls = new ServerUrls(call, terminal.Time);
            using var sources = new RdbSources(terminal, urls);
            return tool(urls, sources) ? Fine : LeftOut;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or ArgumentException or OutOfMemoryException)
        {
            terminal.Complain($"marekvs {name}: {e.Message}");
            return Failed;
        }
    }

    private IEnumerable<RdbSource> Open(RdbSources sources) => call.Operands.SelectMany(sources.Open);

    private bool Check(IEnumerable<RdbSource> sources) =>
        sources.Aggregate(true, (isWhole, source) => FileCheck.Run(source, terminal) && isWhole);

    private bool Import(ServerUrls urls, RdbSources opening)
    {
        ServerUrl target = urls.Parse(call.ValueOf(ImportCommands.Target), ServerUrls.TargetPassword);
        var progress = new ImportProgress(Path.GetFullPath(call.ValueOf(ImportCommands.State)), target.Address, terminal);
        progress.Load();
        if (!call.IsSet(ImportCommands.Resume))
        {
            progress.Forget();
        }

        // All that can be known to fail does so before the first key is touched, and the cheapest first.
        Connect(target, databases: [0]).Dispose();
        opening.ReadsModule = AskAboutModules(target);
        RdbSource[] sources = [.. Open(opening)];
        using ServerConnection node = Connect(target, sources.SelectMany(source => source.Survey.KeysByDatabase.Keys).Distinct());

        // Lifts the limit on key names. If the user lacks the command, such keys are reported as left out.
        node.Ask("CLIENT", "CAPA", "import");

        // A load makes all other clients wait, so it is only for a node that serves no data yet.
        bool isEmpty = node.Ask("INFO", "keyspace") is ['$', .. string databases] && !databases.Contains("keys=", StringComparison.Ordinal);
        bool isWhole = true;
        foreach (RdbSource source in sources)
        {
            using var import = new FileImport(source, node, progress, terminal, mayLoad: isEmpty);
            isWhole &= import.Run();
        }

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
