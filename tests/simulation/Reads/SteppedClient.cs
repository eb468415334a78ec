using System.Text;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>A client whose call goes on only when the simulation says so: many may be under way on its one thread.</summary>
internal sealed class SteppedClient(SimulatedNode node)
{
    private readonly KeyspaceConnection _session = new(id: 2, node.Keyspace, SimulatedModules.Table);
    private readonly RespWriter _writer = new();
    private Func<ExecuteOutcome>? _execute;

    /// <summary>Stands for the reply of a call that should run at another node.</summary>
    public static ReplyText Forwarded { get; } = new("forwarded", []);

    public SimulatedNode Node => node;

    public int Database
    {
        get => _session.Database;
        init => _session.Database = value;
    }

    public bool TracksReads
    {
        init => _session.TracksReads = value;
    }

    public CallTicket Ticket => _session.Ticket;

    /// <summary>The answer to the last call; null while there is none.</summary>
    public ReplyText? Reply { get; private set; }

    /// <summary>Begins a command, or several as a transaction.</summary>
    public SteppedClient Send(params string[] lines) => SendWords([.. lines.Select(CommandLine.Split)]);

    /// <summary>The same, of commands that are split already.</summary>
    public SteppedClient SendWords(params IReadOnlyList<string>[] commands)
    {
        var transaction = new Transaction();
        foreach (IReadOnlyList<string> words in commands)
        {
            transaction.Add(SimulatedModules.Table.Find(words)!, CommandLine.ToArgs(CommandLine.ToBytes(words)));
        }

        Reply = null;
        _execute = () => commands.Length > 1
            ? node.Keyspace.Execute(transaction, _session, _writer, Ticket)
            : node.Keyspace.Execute(transaction.CommandAt(0), transaction.ArgsAt(0), _session, _writer, Ticket);
        Execute();
        return this;
    }

    /// <summary>Runs the call again if what it waited for is there.</summary>
    /// <returns>Whether no call is under way.</returns>
    public bool GoOn()
    {
        while (_execute is not null && TryEnd(Ticket.WhenReady()))
        {
            Execute();
        }

        return _execute is null;
    }

    /// <summary>The same, but a command that builds a large result is left to the node's ticks.</summary>
    public bool GoOnUntilBuilding()
    {
        while (_execute is not null && !Ticket.IsBuilding && TryEnd(Ticket.WhenReady()))
        {
            Execute();
        }

        return _execute is null || Ticket.IsBuilding;
    }

    /// <summary>Runs the call once more; it must be ready.</summary>
    public void Step()
    {
        Assert.IsTrue(TryEnd(Ticket.WhenReady()));
        Execute();
    }

    private static bool TryEnd(ValueTask wait)
    {
        if (!wait.IsCompleted)
        {
            return false;
        }

        wait.GetAwaiter().GetResult();
        return true;
    }

    private void Execute()
    {
        ExecuteOutcome outcome = _execute!();
        for (bool hasMore = outcome == ExecuteOutcome.Streamed; hasMore;)
        {
            hasMore = Ticket.WritePartAsync(_writer).AsTask().GetAwaiter().GetResult();
        }

        if (outcome != ExecuteOutcome.Parked)
        {
            (Reply, _execute) = (outcome == ExecuteOutcome.Forward ? Forwarded : ReplyText.Read(Encoding.Latin1.GetString(_writer.Written)), null);
            _writer.Clear();
        }
    }
}
