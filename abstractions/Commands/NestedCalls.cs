using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Abstractions.Commands;

/// <summary>
/// The commands that one run of a handler runs within its call. They are found by their names, held to what the
/// client's user may do, and counted and shown to monitors when the call has ended well.
/// </summary>
public abstract class NestedCalls : IDisposable
{
    private KeyspaceCall? _keyspace;
    private ISession? _session;
    private List<byte[]>? _missedAt;

    /// <summary>Whether commands that write are refused.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>Whether something was missing, so that the whole call runs again.</summary>
    public bool MustRunAgain { get; private set; }

    /// <summary>The call within which commands run.</summary>
    protected KeyspaceCall Keyspace => _keyspace!;

    /// <summary>The connection of the client.</summary>
    protected ISession Session => _session!;

    /// <summary>Runs a command. An error takes back what that command did, and nothing else.</summary>
    /// <param name="args">Its name and arguments.</param>
    /// <param name="writer">Receives an answer that the command's handler writes itself.</param>
    /// <param name="reply">The answer.</param>
    /// <returns>False when something was missing: return any answer at once, the whole call runs again.</returns>
    public bool TryRun(CommandArgs args, RespWriter writer, out Reply reply)
    {
        CommandSpec? command = Find(args);
        ReadOnlySpan<byte> refusal = command is null ? "ERR Unknown Redis command called from script"u8
            : !command.Accepts(args.Count) ? "ERR Wrong number of args calling Redis command from script"u8
            : command.Has(CommandFlags.NoScript) && !RunsEverything
                ? "ERR This Redis command is not allowed from script"u8
            : FindDenial(command, args) is { Length: > 0 } denial ? denial
            : IsReadOnly && command.Has(CommandFlags.Write | CommandFlags.MayReplicate)
                ? "ERR Write commands are not allowed from read-only scripts."u8
            : default;
        if (!refusal.IsEmpty)
        {
            reply = Reply.Error(refusal);
            CountRefused(command, refusal);
            return true;
        }

        MustRunAgain = !Run(command!, args, writer, out reply);
        if (MustRunAgain)
        {
            _missedAt = KeysOf(command!, args);
        }

        return !MustRunAgain;
    }

    /// <summary>Tells whether the call runs again for the sake of keys that it does not name itself. Then it should
    /// enter the whole keyspace at once when it comes the next time: see <see cref="KeySpec.WithUnnamed"/>.</summary>
    /// <param name="call">The handler's call.</param>
    public bool MissedUnnamedKeys(in CommandCall call)
    {
        if (!MustRunAgain)
        {
            return false;
        }

        var named = new HashSet<byte[]>(KeysOf(call.Command, call.Args) ?? [], BytesComparer.Instance);
        return _missedAt is null || !_missedAt.TrueForAll(named.Contains);
    }

    /// <summary>The handler takes long: see <see cref="KeyspaceCall.RunElsewhere"/>.</summary>
    public void RunElsewhere()
    {
        Keyspace.RunElsewhere();
        (MustRunAgain, _missedAt) = (true, []);
    }

    /// <summary>Tells whether a command is known, and takes another number of arguments.</summary>
    /// <param name="args">Its name and arguments.</param>
    public bool HasWrongArity(CommandArgs args) => Find(args)?.Accepts(args.Count) == false;

    /// <summary>Tells whether the client's user may run a command.</summary>
    /// <param name="args">Its name and arguments.</param>
    /// <returns>Null when there is no such command.</returns>
    public abstract bool? MayRun(CommandArgs args);

    /// <summary>Tells that the handler answers an error that it got from a command: it is counted once.</summary>
    /// <param name="error">Code and message.</param>
    public abstract void PassError(ReadOnlySpan<byte> error);

    /// <inheritdoc/>
    public void Dispose()
    {
        KeyspaceCall keyspace = Keyspace;
        (_keyspace, _session) = (null, null);
        End(keyspace);
        GC.SuppressFinalize(this);
    }

    /// <summary>Begins a run.</summary>
    /// <param name="call">The handler's call.</param>
    protected void Begin(in CommandCall call)
    {
        (_keyspace, _session) = (call.Keyspace, call.Session);
        (IsReadOnly, MustRunAgain) = (false, false);
    }

    /// <summary>Whether commands run that say they are not for scripts; for tests of the node.</summary>
    protected virtual bool RunsEverything => false;

    /// <summary>Finds the row of a command, the subcommand's where there is one.</summary>
    /// <param name="args">The command.</param>
    protected abstract CommandSpec? Find(CommandArgs args);

    /// <summary>Tells why the client's user may not run a command: an error with its code; empty when it may.</summary>
    /// <param name="command">Its row.</param>
    /// <param name="args">The command.</param>
    protected abstract ReadOnlySpan<byte> FindDenial(CommandSpec command, CommandArgs args);

    /// <summary>Counts a command that did not run.</summary>
    /// <param name="command">Its row, or null.</param>
    /// <param name="error">The error it was answered.</param>
    protected abstract void CountRefused(CommandSpec? command, ReadOnlySpan<byte> error);

    /// <summary>Runs a command that may run, and counts it.</summary>
    /// <inheritdoc cref="KeyspaceCall.TryRun"/>
    protected abstract bool Run(CommandSpec command, CommandArgs args, RespWriter writer, out Reply reply);

    /// <summary>The handler returns.</summary>
    /// <param name="keyspace">Its call.</param>
    protected abstract void End(KeyspaceCall keyspace);

    /// <summary>The keys that a command names; null when it may open any.</summary>
    private static List<byte[]>? KeysOf(CommandSpec command, CommandArgs args)
    {
        var indexes = new List<int>();
        if (command.Has(CommandFlags.WholeKeyspace) || !command.Keys.TryFind(args, indexes))
        {
            return null;
        }

        var names = new List<byte[]>(indexes.Count);
        foreach (int index in indexes)
        {
            names.Add(args[index].ToArray());
        }

        return names;
    }
}
