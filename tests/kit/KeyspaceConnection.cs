using System.Collections.Immutable;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine;

namespace Marekvs.Testing;

/// <summary>One client of a <see cref="KeyspaceRunner"/>: what the host does for a connection, without sockets.
/// </summary>
public sealed class KeyspaceConnection : ISession
{
    private static readonly TimeSpan Patience = Eventually.Patience;

    private readonly Keyspace _keyspace;
    private readonly ModuleTable _modules;
    private readonly RespWriter _writer = new();
    private readonly StringBuilder _pushes = new();

    /// <summary>Connects.</summary>
    /// <param name="id">The connection's number.</param>
    /// <param name="keyspace">The keyspace.</param>
    /// <param name="modules">The commands.</param>
    public KeyspaceConnection(long id, Keyspace keyspace, ModuleTable modules)
    {
        Id = id;
        _keyspace = keyspace;
        _modules = modules;
    }

    /// <inheritdoc/>
    public long Id { get; }

    /// <summary>Whether small keys are packed off-heap before each command, so that commands are tested on that form.</summary>
    public bool PacksKeys { get; set; } = Environment.GetEnvironmentVariable("MAREKVS_TEST_RESTING") == "1";

    /// <summary>Whether keys are unloaded before each command, which then reads the store as if it had used up its working memory.</summary>
    public bool ReadsDirectly { get; set; }

    /// <inheritdoc/>
    public bool InTransaction { get; set; }

    /// <inheritdoc/>
    public int Database { get; set; }

    /// <inheritdoc/>
    public bool NoTouch { get; set; }

    /// <inheritdoc/>
    public bool TracksReads { get; set; }

    /// <summary>2 or 3.</summary>
    public int ProtocolVersion
    {
        get => _writer.ProtocolVersion;
        set => _writer.ProtocolVersion = value;
    }

    /// <inheritdoc/>
    public Subscriptions Subscriptions { get; } = new();

    /// <inheritdoc/>
    public ImmutableDictionary<Type, object> State { get; set; } = ImmutableDictionary<Type, object>.Empty;

    /// <summary>The ticket of the call under way.</summary>
    public CallTicket Ticket { get; } = new();

    /// <summary>Where its replies are written.</summary>
    public RespWriter Writer => _writer;

    /// <inheritdoc/>
    public bool Push(ReadOnlySpan<byte> bytes)
    {
        lock (_pushes)
        {
            _pushes.Append(Encoding.Latin1.GetString(bytes));
            return true;
        }
    }

    /// <inheritdoc/>
    public void OnSubscriptionsChanged()
    {
    }

    /// <summary>What was pushed since the last call, exactly.</summary>
    public string TakePushes()
    {
        lock (_pushes)
        {
            string pushes = _pushes.ToString();
            _pushes.Clear();
            return pushes;
        }
    }

    /// <summary>Runs a command line and waits for its reply.</summary>
    /// <param name="line">See <see cref="CommandLine"/>.</param>
    /// <returns>The exact reply; bytes are the characters U+0000 to U+00FF.</returns>
    public string Run(string line) => RunArguments([.. CommandLine.Split(line)]);

    /// <summary>Runs a command and waits for its reply.</summary>
    /// <param name="args">The command's name and arguments.</param>
    public string RunArguments(params IReadOnlyList<string> args) =>
        StartArguments(args).WaitAsync(Patience).GetAwaiter().GetResult();

    /// <summary>Starts a command line; the task completes with the reply, at once unless the call waits.</summary>
    /// <param name="line">See <see cref="CommandLine"/>.</param>
    public Task<string> Start(string line) => StartArguments(CommandLine.Split(line));

    /// <summary>Starts a command.</summary>
    /// <param name="args">The command's name and arguments.</param>
    public async Task<string> StartArguments(IReadOnlyList<string> args)
    {
        ArgumentNullException.ThrowIfNull(args);
        CommandSpec? command = _modules.Find(args);
        if (command is null)
        {
            return Unknown(args);
        }

        if (!command.Accepts(args.Count))
        {
            return WrongNumber(command.Name);
        }

        if (PacksKeys)
        {
            // Here and not later: whoever started the command relies on what it has done at once.
            _keyspace.CheckpointAsync().GetAwaiter().GetResult();
            _keyspace.Data.Packing.PackIdle(long.MaxValue);
        }

        if (ReadsDirectly)
        {
            _keyspace.ReloadAsync().GetAwaiter().GetResult();
        }

        Ticket.Supplies.Allowance = ReadsDirectly ? 0 : long.MaxValue;
        byte[][] bytes = CommandLine.ToBytes(args);
        return await Finish(() => Execute(command, bytes));
    }

    /// <summary>Runs commands as a transaction, as EXEC does, and waits for its reply.</summary>
    /// <param name="commands">Their names and arguments; the rows must accept them.</param>
    public string RunTransaction(IEnumerable<IReadOnlyList<string>> commands) =>
        StartTransaction(commands).WaitAsync(Patience).GetAwaiter().GetResult();

    /// <summary>Starts commands as a transaction.</summary>
    /// <param name="commands">Their names and arguments; the rows must accept them.</param>
    public Task<string> StartTransaction(IEnumerable<IReadOnlyList<string>> commands)
    {
        ArgumentNullException.ThrowIfNull(commands);
        var transaction = new Transaction();
        foreach (IReadOnlyList<string> args in commands)
        {
            transaction.Add(_modules.Find(args)!, CommandLine.ToArgs(CommandLine.ToBytes(args)));
        }

        return Finish(() => _keyspace.Execute(transaction, this, _writer, Ticket));
    }

    /// <summary>Executes something, again and again while it is parked.</summary>
    private async Task<string> Finish(Func<ExecuteOutcome> execute)
    {
        ExecuteOutcome outcome;
        while ((outcome = execute()) == ExecuteOutcome.Parked)
        {
            if (_writer is { Length: 0, Capacity: > Abstractions.Limits.ReplyPartBytes })
            {
                // A node's connection may release its buffer while it waits, too.
                _writer.Reset(0);
            }

            ValueTask ready = Ticket.WhenReady();
            bool hasWaited = !ready.IsCompleted;
            await ready;
            if (hasWaited || Ticket is { TakesLong: true, MustNotBlock: true })
            {
                // A call may be resumed on one of the keyspace's own threads, which a test must not go on to close.
                await Task.Yield();
                Ticket.MustNotBlock &= !Ticket.TakesLong;
            }
        }

        string reply = TakeWritten();
        return outcome == ExecuteOutcome.Streamed ? reply + await ReadRestAsync() : reply;
    }

    private async Task<string> ReadRestAsync()
    {
        var rest = new StringBuilder();
        while (await Ticket.WritePartAsync(_writer))
        {
            rest.Append(TakeWritten());
        }

        return rest.ToString();
    }

    private string TakeWritten()
    {
        string written = Encoding.Latin1.GetString(_writer.Written);
        _writer.Clear();
        return written;
    }

    private static string WrongNumber(string name) =>
        Resp.Error($"ERR wrong number of arguments for '{name.ToLowerInvariant()}' command");

    private string Unknown(IReadOnlyList<string> args)
    {
        if (!_modules.IsContainer(args[0]))
        {
            return Resp.Error($"ERR unknown command '{args[0]}'");
        }

        // Redis quotes the word up to its first NUL.
        return args.Count == 1
            ? WrongNumber(args[0])
            : Resp.Error($"ERR unknown subcommand '{args[1].Split('\0')[0]}'. Try {args[0].ToUpperInvariant()} HELP.");
    }

    private ExecuteOutcome Execute(CommandSpec command, byte[][] args) =>
        _keyspace.Execute(command, CommandLine.ToArgs(args), this, _writer, Ticket);
}
