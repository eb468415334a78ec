using System.Text;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>A blocking command that is retried on the test's thread, so that its wake-ups can be counted.</summary>
internal sealed class SteppedClient
{
    private readonly RespWriter _writer = new();
    private readonly CallTicket _ticket;
    private readonly Func<ExecuteOutcome> _execute;

    public SteppedClient(KeyspaceConnection session, Keyspace keyspace, ModuleTable modules, string command)
    {
        string[] words = [.. CommandLine.Split(command)];
        _ticket = session.Ticket;
        _execute = () => keyspace.Execute(modules.Find(words)!, CommandLine.ToArgs(CommandLine.ToBytes(words)), session, _writer, _ticket);
        Execute();
    }

    /// <summary>The reply; null while the command is blocked.</summary>
    public string? Reply { get; private set; }

    /// <summary>Runs the command again if it has been woken.</summary>
    public bool TryStep()
    {
        ValueTask ready = _ticket.WhenReady();
        if (Reply is not null || !ready.IsCompleted)
        {
            return false;
        }

        ready.GetAwaiter().GetResult();
        Execute();
        return true;
    }

    private void Execute() => Reply = _execute() == ExecuteOutcome.Parked ? null : Encoding.Latin1.GetString(_writer.Written);
}
