using System.CommandLine;
using System.CommandLine.Help;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Settings;
using Marekvs.Host.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Startup;

/// <summary>Parses and runs the subcommands of features, which start no node.</summary>
internal sealed class FeatureTools(IEnumerable<ICommandLineTools> features, IReadOnlyDictionary<string, string> environment, TimeProvider time)
{
    private readonly CommandLineTool[] _tools = [.. features.SelectMany(static feature => feature.Tools)];

    public bool AreMeant(string[] args) => args is [string first, ..] && Array.Exists(_tools, tool => tool.Name == first);

    /// <returns>The exit code.</returns>
    public int Run(string[] args)
    {
        var program = new Command("marekvs") { new HelpOption() };
        Array.ForEach(CreateCommands(), program.Add);
        return program.Parse(args).Invoke();
    }

    public Command[] CreateCommands() => Array.ConvertAll(_tools, CreateCommand);

    private Command CreateCommand(CommandLineTool tool)
    {
        var operands = new Argument<string[]>(tool.Operands.Name) { Description = tool.Operands.Description, Arity = ArgumentArity.OneOrMore };
        var command = new Command(tool.Name, tool.Description) { operands };
        foreach (ToolParameter option in tool.Options)
        {
            command.Add(option.Default is { } value
                ? new Option<string>(option.Name) { Description = option.Description, DefaultValueFactory = _ => value }
                : new Option<bool>(option.Name) { Description = option.Description });
        }

        command.SetAction(parsed =>
        {
            using var call = new ToolCall(parsed, parsed.GetRequiredValue(operands), environment, time, Run);
            return tool.Run(call);
        });
        return command;
    }

    private sealed class ToolCall(
        ParseResult parsed, string[] operands, IReadOnlyDictionary<string, string> environment, TimeProvider time, Func<string[], int> run)
        : IToolCall, IDisposable
    {
        private NodeTls? _tls;

        public IReadOnlyList<string> Operands => operands;

        public IReadOnlyDictionary<string, string> Environment => environment;

        public string ValueOf(ToolParameter parameter) => parsed.GetRequiredValue<string>(parameter.Name);

        public bool IsSet(ToolParameter parameter) => parsed.GetValue<bool>(parameter.Name);

        public INodeTls LoadTls()
        {
            if (_tls is not null)
            {
                return _tls;
            }

            List<string> errors = [];
            NodeSettings settings = SettingsReader.Read(Path.Combine(AppContext.BaseDirectory, "modules.json"), environment, errors);
            _tls = new NodeTls(settings, time, NullLogger.Instance) { Wanted = settings.Tls with { ToMaster = true } };
            return (errors.FirstOrDefault() ?? _tls.Apply()) is { } error ? throw new InvalidDataException(error) : _tls;
        }

        public IScratchStore OpenScratchStore(string directory, PartitionSet partitions) => new ScratchStore(directory, partitions, environment, time);

        public int RunTool(params string[] arguments) => run(arguments);

        public void Dispose() => _tls?.Dispose();
    }
}
