using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Testing;

/// <summary>Lets handlers run commands where there is no host. It is put among the modules, so that it learns of all
/// commands; every client may run each.</summary>
public sealed class NestedCommandRunner : IModule, INestedCommands
{
    private ModuleTable? _table;

    /// <inheritdoc/>
    public string Name => "nested";

    /// <summary>Checks each command before it runs; false ends the run.</summary>
    public Func<ISession, KeyspaceCall, CommandSpec, CommandArgs, bool>? Admits { get; init; }

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry) => _table = (ModuleTable)registry;

    /// <inheritdoc/>
    public NestedCalls Begin(in CommandCall call) => new Calls(this, call);

    private sealed class Calls : NestedCalls
    {
        private readonly NestedCommandRunner _runner;

        public Calls(NestedCommandRunner runner, in CommandCall call)
        {
            _runner = runner;
            Begin(call);
        }

        public override bool? MayRun(CommandArgs args) => Find(args) is null ? null : true;

        public override void PassError(ReadOnlySpan<byte> error)
        {
        }

        protected override CommandSpec? Find(CommandArgs args) => _runner._table!.Find(CommandLine.ToText(args));

        protected override ReadOnlySpan<byte> FindDenial(CommandSpec command, CommandArgs args) => default;

        protected override void CountRefused(CommandSpec? command, ReadOnlySpan<byte> error)
        {
        }

        protected override bool Run(CommandSpec command, CommandArgs args, RespWriter writer, out Reply reply)
        {
            reply = default;
            return _runner.Admits?.Invoke(Session, Keyspace, command, args) != false && Keyspace.TryRun(command, args, Session, writer, out reply);
        }

        protected override void End(KeyspaceCall keyspace)
        {
        }
    }
}
