using System.Globalization;

namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>
/// A client of one node: runs commands and tells the oracle what was acknowledged. In a transaction its commands run
/// together once it has chosen all of them.
/// </summary>
internal sealed class Client(SimulatedNode node, Random random, Oracle oracle, Action<string> trace, long number)
{
    private List<(string[] Command, Action<ReplyText> Note)>? _transaction;
    private long _number = number;

    public SimulatedNode Node => node;

    public Random Random => random;

    public bool IsInTransaction => _transaction is not null;

    /// <summary>Different for every step.</summary>
    public string Unique => _number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Runs a command, or has it run with the transaction.</summary>
    /// <param name="note">Tells what was acknowledged, out of the reply.</param>
    /// <param name="command">The command.</param>
    public void Run(Action<ReplyText> note, params string[] command)
    {
        if (_transaction is not null)
        {
            _transaction.Add((command, note));
            return;
        }

        string reply = node.Run(command);
        Trace(string.Join(' ', command), reply);
        note(ReplyText.Read(reply));
    }

    /// <summary>Empties a database.</summary>
    /// <param name="note">Tells what was acknowledged.</param>
    /// <param name="database">Its number.</param>
    public void Flush(Action note, int database)
    {
        string reply = node.RunIn(database, "FLUSHDB");
        Trace($"FLUSHDB of {database}", reply);
        note();
    }

    /// <summary>Runs a command of which the oracle need not know.</summary>
    public void Run(params string[] command) => Run(static _ => { }, command);

    /// <summary>Runs steps as one transaction.</summary>
    /// <param name="steps">What each of them would run.</param>
    public void RunTogether(IEnumerable<Action> steps)
    {
        bool isWithinAnother = _transaction is not null;
        _transaction ??= [];
        foreach (Action step in steps)
        {
            step();
            _number++;
        }

        if (isWithinAnother)
        {
            return;
        }

        var commands = _transaction;
        _transaction = null;
        if (commands.Count == 0)
        {
            return;
        }

        node.Select(commands[0].Command);
        string reply = node.Connection.RunTransaction(commands.Select(run => run.Command));
        Trace("MULTI " + string.Join("; ", commands.Select(run => string.Join(' ', run.Command))), reply);
        ReplyText read = ReplyText.Read(reply);
        for (int i = 0; i < commands.Count; i++)
        {
            commands[i].Note(read.Parts[i]);
        }
    }

    public void Note(OperationKind kind, string key, string element = "", long amount = 0, IReadOnlyCollection<string>? shown = null) =>
        oracle.Add(kind, node, key, element, amount, shown ?? []);

    private void Trace(string command, string reply) =>
        trace($"{node} {command} -> {reply.TrimEnd().Replace("\r\n", " ", StringComparison.Ordinal)}");
}
