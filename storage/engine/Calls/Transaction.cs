using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Commands that run one after the other with nothing in between, and that are in the journal together or not at all
/// (MULTI and EXEC). It may run more than once until all its data is in memory; only the last run counts.
/// </summary>
public sealed class Transaction
{
    private const int StepsKept = 1024;

    private static readonly CommandSpec Settled = new(
        "SETTLED", -1, CommandFlags.None, KeySpec.None, static (in CommandCall _) => Reply.None);

    private readonly List<Step> _steps = [];
    private readonly List<KeyWatch> _watches = [];
    private readonly List<ExpectedKey> _expected = [];
    private int _lastReplied;
    private HashSet<byte[]>? _watchedNames;

    /// <summary>How many commands there are.</summary>
    public int Count => _steps.Count;

    /// <summary>Bytes of all arguments.</summary>
    public long Bytes { get; private set; }

    /// <summary>Keys that must not have changed.</summary>
    public IReadOnlyList<KeyWatch> Watches => _watches;

    /// <summary>Keys that must be what they are at another node.</summary>
    public IReadOnlyList<ExpectedKey> Expected => _expected;

    /// <summary>Whether some command may write.</summary>
    public bool Writes => _steps.Exists(step => step.Command.Has(CommandFlags.Write));

    /// <summary>Whether some command may add data.</summary>
    internal bool Grows => _steps.Exists(step => step.Command.Has(CommandFlags.DenyOom));

    /// <summary>Whether some command may write, or run others that do.</summary>
    internal bool MayWrite => Writes || _steps.Exists(
        step => step.Command.Has(CommandFlags.RunsCommands) && !step.Command.Has(CommandFlags.ReadOnly));

    /// <summary>Whether each command either has its final reply or can be repeated.</summary>
    internal bool CanRunAgain => _steps.TrueForAll(static step => step.Reply is not null || step.Command.CanRunAgain);

    /// <summary>Whether all that its commands write is to delete whole keys.</summary>
    public bool OnlyDeletes => Writes &&
        _steps.TrueForAll(step => step.Command.OnlyDeletes ||
            !step.Command.Has(CommandFlags.Write | CommandFlags.RunsCommands));

    /// <summary>Whether all its writes <see cref="WriteRefusals.FreesSpace">free space</see>.</summary>
    internal bool FreesSpace => Writes && _steps.TrueForAll(
        static step => WriteRefusals.FreesSpace(step.Command) || !step.Command.Has(CommandFlags.Write | CommandFlags.RunsCommands));

    /// <summary>Whether a watched key had changed, so that nothing was run.</summary>
    public bool IsAborted { get; set; }

    /// <summary>Adds a command; the arguments are copied.</summary>
    /// <param name="command">Its row; arity is already checked.</param>
    /// <param name="args">The arguments.</param>
    public void Add(CommandSpec command, CommandArgs args)
    {
        var kept = new KeptArguments(args);
        _steps.Add(new Step(command, kept));
        Bytes += kept.Length;
    }

    /// <summary>Adds a key that must not change until the transaction runs.</summary>
    /// <param name="watch">The watch.</param>
    public void Add(KeyWatch watch)
    {
        _watches.Add(watch);
        (_watchedNames ??= new(BytesComparer.Instance)).Add(watch.Name);
    }

    /// <summary>Whether a key is among the <see cref="Watches"/>.</summary>
    /// <param name="name">Its stored name.</param>
    public bool IsWatching(byte[] name) => _watchedNames?.Contains(name) == true;

    /// <summary>Adds a key that is watched at another node.</summary>
    /// <param name="key">What it is there.</param>
    public void Add(ExpectedKey key) => _expected.Add(key);

    /// <summary>Forgets the commands.</summary>
    public void Clear()
    {
        _steps.Clear();
        _steps.Capacity = Math.Min(_steps.Capacity, StepsKept);
        (Bytes, _lastReplied) = (0, 0);
        IsAborted = false;
    }

    /// <summary>Ends all watches.</summary>
    public void Unwatch()
    {
        _watches.ForEach(watch => watch.End());
        _watches.Clear();
        _watchedNames = null;
    }

    /// <summary>The row of a command.</summary>
    /// <param name="index">From 0.</param>
    public CommandSpec CommandAt(int index) => _steps[index].Command;

    /// <summary>The arguments of a command.</summary>
    /// <param name="index">From 0.</param>
    public CommandArgs ArgsAt(int index) => _steps[index].Args.Value;

    /// <summary>How a command's last run went.</summary>
    /// <param name="index">From 0.</param>
    public StepResult ResultAt(int index) => _steps[index].Result;

    internal void SetResult(int index, StepResult result) => _steps[index].Result = result;

    /// <summary>The reply of a command that acts on its connection or the node and has run already: it does not run
    /// again with the rest.</summary>
    internal byte[]? ReplyAt(int index) => _steps[index].Reply;

    /// <summary>Answers a command with an error instead of running it.</summary>
    /// <param name="index">From 0.</param>
    /// <param name="error">Code and message.</param>
    public void Refuse(int index, ReadOnlySpan<byte> error)
    {
        var writer = new RespWriter();
        writer.Error(error);
        SetReply(index, writer.Written);
        SetResult(index, new StepResult(0, error.ToArray()));
    }

    /// <summary>Answers a command with what another node has answered: here it needs no keys, and does not run.</summary>
    /// <param name="index">From 0.</param>
    /// <param name="reply">One value of RESP.</param>
    public void Settle(int index, ReadOnlySpan<byte> reply)
    {
        _steps[index] = new Step(Settled, _steps[index].Args);
        SetReply(index, reply);
    }

    /// <summary>Whether some of it has happened at another node.</summary>
    public bool IsPartlySettled => _steps.Exists(static step => ReferenceEquals(step.Command, Settled));

    internal void SetReply(int index, ReadOnlySpan<byte> reply) =>
        (_steps[index].Reply, _lastReplied) = (reply.ToArray(), Math.Max(_lastReplied, index));

    /// <summary>See <see cref="KeyspaceCall.Found"/>.</summary>
    internal object? FoundAt(int index) => index < _lastReplied ? _steps[index].Found : null;

    /// <summary>Notes how a command's run went.</summary>
    internal void Conclude(int index, object? found, ReadOnlySpan<byte> reply, long ticks)
    {
        byte[]? error = reply is [(byte)'-', ..] ? reply[1..reply.IndexOf((byte)'\r')].ToArray() : null;
        (_steps[index].Found, _steps[index].Result) = (found, new StepResult(ticks, error) { ReplyBytes = reply.Length });
        if (!CommandAt(index).CanRunAgain)
        {
            SetReply(index, reply);
        }
    }

    private sealed class Step(CommandSpec command, KeptArguments args)
    {
        public CommandSpec Command { get; } = command;

        public KeptArguments Args { get; } = args;

        public StepResult Result { get; set; }

        public byte[]? Reply { get; set; }

        public object? Found { get; set; }
    }
}

/// <summary>A key that must be what another node has.</summary>
/// <param name="Name">The key's name.</param>
/// <param name="Digest">See <see cref="KeyWatch.Digest"/>.</param>
public readonly record struct ExpectedKey(byte[] Name, ulong Digest);

/// <summary>How one command of a transaction went.</summary>
/// <param name="Ticks">The time it took, in ticks of the clock's timestamps.</param>
/// <param name="Error">The error it answered, or null.</param>
public readonly record struct StepResult(long Ticks, byte[]? Error)
{
    /// <summary>The size of its reply.</summary>
    public int ReplyBytes { get; init; }
}
