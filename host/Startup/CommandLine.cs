using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Marekvs.Host.Settings;
using Marekvs.Host.Settings.RedisConf;

namespace Marekvs.Host.Startup;

/// <summary>What the command line says.</summary>
/// <param name="ConfigFile">The configuration file.</param>
/// <param name="CheckOnly">Check the configuration and stop.</param>
/// <param name="ListSettings">Print what can be set and stop.</param>
/// <param name="RepairJournal">Cut the journal where it is damaged.</param>
internal sealed record LaunchOptions(string ConfigFile, bool CheckOnly, bool ListSettings, bool RepairJournal)
{
    public required RedisArguments Redis { get; init; }

    /// <summary>Whether this is the process that goes on in the background.</summary>
    public bool IsDetached { get; init; }
}

/// <summary>Reads the command line.</summary>
internal static class CommandLine
{
    /// <summary>Runs the program.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="environment">The environment variables.</param>
    /// <param name="launch">Runs a node.</param>
    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(
        string[] args, IReadOnlyDictionary<string, string> environment, Func<LaunchOptions, Task<int>> launch)
    {
        var config = new Option<string?>("--config")
        {
            Description = $"The configuration file; wins over {SettingTable.ConfigVariable}.",
        };
        var check = new Option<bool>("--check-config") { Description = "Check configuration and plugins, then stop." };
        var list = new Option<bool>("--settings")
        {
            Description = "Print every setting, those of the chosen providers too, as Markdown, then stop.",
        };
        var repair = new Option<bool>("--repair-journal")
        {
            Description = "Cut a damaged journal at the damage; what follows is set aside and lost to this node.",
        };
        var detached = new Option<bool>(Daemon.Option) { Hidden = true };
        var conf = new Argument<string?>("redis.conf")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "A configuration of redis-server; - reads it from standard input. Each of its lines and each " +
                "setting may follow as an option: --port 6380 --node.id 2.",
        };
        var root = new RootCommand(
            "Marekvs: a distributed key-value database that speaks Redis's protocol. " +
            "For RDB files see 'import --help' and 'check --help'.")
        {
            conf, config, check, list, repair, detached,
        };
        root.Options.OfType<VersionOption>().Single().Aliases.Add("-v");
        var split = SplitArguments.Of(args, [.. root.Options.SelectMany(option => option.Aliases.Append(option.Name))]);
        conf.Validators.Add(given =>
        {
            if (given.Tokens is [{ Value: ("" or ['-', ..]) and string word }])
            {
                given.AddError($"Unrecognized command or argument '{word}'.");
            }
        });
        root.SetAction(parsed =>
        {
            string? file = parsed.GetValue(conf) is { } named ? Path.GetFullPath(named) : null;
            string? json = Path.GetExtension(file) == ".json" ? file : null;
            return launch(new LaunchOptions(
                json ?? Path.GetFullPath(parsed.GetValue(config) ?? FileFrom(environment)),
                parsed.GetValue(check), parsed.GetValue(list), parsed.GetValue(repair))
            {
                Redis = new RedisArguments(
                    json is null ? file : null, split.ReadsInput ? new(() => SavedText.Read(Console.OpenStandardInput()).Bytes) : null,
                    split.Directives),
                IsDetached = parsed.GetValue(detached),
            });
        });
        HelpOption help = root.Options.OfType<HelpOption>().Single();
        help.Action = new HelpWithSettings((HelpAction)help.Action!);

        // Signals are the node's own business: it stops in order and takes the time it needs.
        return root.Parse(split.Own).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
    }

    private static string FileFrom(IReadOnlyDictionary<string, string> environment) =>
        environment.GetValueOrDefault(SettingTable.ConfigVariable) ??
        Path.Combine(AppContext.BaseDirectory, "modules.json");

    private sealed class HelpWithSettings(HelpAction standard) : SynchronousCommandLineAction
    {
        public override int Invoke(ParseResult parseResult)
        {
            int code = standard.Invoke(parseResult);
            parseResult.InvocationConfiguration.Output.Write(SettingsHelp.Describe());
            return code;
        }
    }
}
