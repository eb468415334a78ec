using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Marekvs.Host.Settings;
using Marekvs.Host.Settings.RedisConf;
using Marekvs.Host.Startup.Help;

namespace Marekvs.Host.Startup;

/// <summary>What the command line says.</summary>
/// <param name="ConfigFile">The configuration file.</param>
/// <param name="Redis">What redis-server would have been started with.</param>
/// <param name="RepairJournal">Cut the journal where it is damaged.</param>
/// <param name="IsDetached">Whether this is the process that goes on in the background.</param>
/// <param name="Report">What to print of the node instead of starting it, or null.</param>
internal sealed record LaunchOptions(
    string ConfigFile, RedisArguments Redis, bool RepairJournal, bool IsDetached, Func<NodeBlueprint, string>? Report);

/// <summary>Reads the command line. Help, man page and completion are made from what it declares.</summary>
internal sealed class CommandLine
{
    private readonly Command _program;

    private readonly Argument<string?> _file = new("redis.conf")
    {
        Arity = ArgumentArity.ZeroOrOne,
        Description = "A redis.conf file, or - for standard input. Any directive or " +
            "setting may follow as an option: --port 6380 --node.id 2.",
    };

    private readonly Option<string?> _config = new("--config")
    {
        HelpName = "modules.json",
        Description = $"The configuration file; overrides {SettingTable.ConfigVariable}.",
    };

    private readonly Option<bool> _check = new("--check-config") { Description = "Check the configuration and plugins, then exit." };

    private readonly Option<bool> _list = new("--settings")
    {
        Description = "Print all settings as Markdown, including those of the selected providers, then exit.",
    };

    private readonly Option<bool> _repair = new("--repair-journal")
    {
        Description = "Truncate a damaged journal at the damage. Later entries are set aside and lost to this node.",
    };

    private readonly Option<string?> _completion = new("--completion")
    {
        HelpName = string.Join('|', Completion.Shells),
        Description = "Print a shell completion script, then exit.",
    };

    private readonly Option<bool> _manual = new("--man") { Description = "Print the man page, then exit." };
    private readonly Option<bool> _detached = new(Daemon.Option) { Hidden = true };

    /// <param name="tools">The subcommands.</param>
    public CommandLine(Command[] tools)
    {
        _program = new Command("marekvs", "A distributed key-value database that speaks Redis's protocol.")
        {
            _file, _config, _check, _list, _repair, _completion, _manual, _detached,
            new VersionOption("--version", "-v"), new HelpOption { Action = new HelpWithSettings(new HelpAction()) },
        };
        Array.ForEach(tools, _program.Add);
        _completion.AcceptOnlyFromAmong(Completion.Shells);
        _file.Validators.Add(given =>
        {
            if (given.Tokens is [{ Value: ("" or ['-', ..]) and string word }])
            {
                given.AddError($"Unrecognized command or argument '{word}'.");
            }
        });
    }

    /// <summary>The configuration file, unless the command line names one.</summary>
    public static string FileFrom(IReadOnlyDictionary<string, string> environment) =>
        environment.GetValueOrDefault(SettingTable.ConfigVariable) ??
        Path.Combine(AppContext.BaseDirectory, "modules.json");

    /// <returns>The exit code for configuration errors.</returns>
    public static int ReportErrors(List<string> mistakes, TextWriter errors)
    {
        errors.WriteLine($"marekvs cannot start; configuration errors: {mistakes.Count}");
        mistakes.ForEach(mistake => errors.WriteLine($"  - {mistake}"));
        return 2;
    }

    /// <summary>Runs the program.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="environment">The environment variables.</param>
    /// <param name="launch">Runs a node.</param>
    /// <returns>The exit code.</returns>
    public Task<int> RunAsync(
        string[] args, IReadOnlyDictionary<string, string> environment, Func<LaunchOptions, Task<int>> launch)
    {
        var split = SplitArguments.Of(args, [.. _program.Options.SelectMany(option => option.Aliases.Append(option.Name))]);
        _program.SetAction(parsed =>
        {
            string? file = parsed.GetValue(_file) is { } named ? Path.GetFullPath(named) : null;
            string? json = Path.GetExtension(file) == ".json" ? file : null;
            Lazy<byte[]>? input = split.ReadsInput ? new(() => SavedText.Read(Console.OpenStandardInput()).Bytes) : null;
            return launch(new LaunchOptions(
                json ?? Path.GetFullPath(parsed.GetValue(_config) ?? FileFrom(environment)),
                new RedisArguments(json is null ? file : null, input, split.Directives),
                parsed.GetValue(_repair), parsed.GetValue(_detached), ReportFor(parsed)));
        });

        // Signals are the node's own business: it stops in order and takes the time it needs.
        return _program.Parse(split.Own).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
    }

    private Func<NodeBlueprint, string>? ReportFor(ParseResult parsed) =>
        parsed.GetValue(_list) ? node => SettingsDocument.Describe(node.Plugins.Storage!, node.Plugins.Cluster!)
        : parsed.GetValue(_check) ? Findings
        : parsed.GetValue(_manual) ? _ => Manual.Of(_program)
        : parsed.GetValue(_completion) is { } shell ? node => Completion.For(shell, _program, node.Config.Parameters)
        : null;

    private static string Findings(NodeBlueprint node)
    {
        string?[] lines = [$"{node.Settings.RedisFile ?? node.Settings.File} is fine", node.Directives.Idle, node.Directives.Unmet];
        return string.Concat(lines.OfType<string>().Select(line => line + Environment.NewLine));
    }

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
