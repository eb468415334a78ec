using System.Collections.Immutable;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Abstractions.Commands;

/// <summary>One execution of a command. It cannot be kept past the handler's return.</summary>
public readonly ref struct CommandCall
{
    /// <summary>Made by the host.</summary>
    /// <param name="command">The row.</param>
    /// <param name="args">The arguments.</param>
    /// <param name="keyspace">The keyspace as this call may use it.</param>
    /// <param name="writer">Where large answers are streamed.</param>
    /// <param name="session">The connection that sent the command.</param>
    /// <param name="retry">Why the call runs again, if it does.</param>
    public CommandCall(
        CommandSpec command,
        CommandArgs args,
        KeyspaceCall keyspace,
        RespWriter writer,
        ISession session,
        CallRetry retry = CallRetry.None)
    {
        Command = command;
        Args = args;
        Keyspace = keyspace;
        Writer = writer;
        Session = session;
        Retry = retry;
    }

    /// <summary>The row the command was found in.</summary>
    public CommandSpec Command { get; }

    /// <summary>The arguments; 0 is the name.</summary>
    public CommandArgs Args { get; }

    /// <summary>The keyspace.</summary>
    public KeyspaceCall Keyspace { get; }

    /// <summary>Streams an answer; then return <see cref="Reply.Written"/>. Rolled back when the call is.</summary>
    public RespWriter Writer { get; }

    /// <summary>The connection.</summary>
    public ISession Session { get; }

    /// <summary>The database in which it runs.</summary>
    public int Database => Keyspace.Database ?? Session.Database;

    /// <summary>Set when a call that waited runs again.</summary>
    public CallRetry Retry { get; }

    /// <summary>The frozen now in unix milliseconds.</summary>
    public long Now => Keyspace.Now;

    /// <summary>The time of day, which may be behind it: see <see cref="KeyspaceCall.TimeOfDay"/>.</summary>
    public long TimeOfDay => Keyspace.TimeOfDay;

    /// <summary>Whether it runs within another's call; see <see cref="KeyspaceCall.IsNested"/>.</summary>
    public bool IsNested => Keyspace.IsNested;

    /// <summary>Runs another command within this call; see <see cref="KeyspaceCall.TryRun"/>.</summary>
    /// <param name="command">Its row.</param>
    /// <param name="args">The command.</param>
    /// <param name="writer">Receives an answer that the handler writes itself.</param>
    /// <param name="reply">The answer.</param>
    /// <returns>False when the handler has to return at once.</returns>
    public bool TryRun(CommandSpec command, CommandArgs args, RespWriter writer, out Reply reply) =>
        Keyspace.TryRun(command, args, Session, writer, out reply);

    /// <summary>Leaves the reply to a long read. The client is blocked meanwhile, and what the handler wrote is undone.</summary>
    /// <param name="read">The work. Copy the arguments that it needs.</param>
    /// <returns>The handler's result: an error in a transaction or a script, which hold locks.</returns>
    public Reply ReplyLater(LongRead read) => IsNested || Session.InTransaction
        ? Reply.Error($"ERR '{Command.Name.ToLowerInvariant()}' cannot run in a transaction or a script")
        : Reply.WaitFor(read);

    /// <summary>Opens a key whatever its type.</summary>
    /// <param name="name">The key.</param>
    public Key Open(ReadOnlySpan<byte> name) => Keyspace.Open(name);

    /// <summary>Opens a key that must be absent or of one type.</summary>
    /// <param name="name">The key.</param>
    /// <param name="type">The type the command works on.</param>
    /// <param name="key">The key.</param>
    /// <returns>False when it holds another type: answer <see cref="Reply.WrongType"/>.</returns>
    public bool TryOpen(ReadOnlySpan<byte> name, KeyType type, out Key key)
    {
        key = Keyspace.Open(name);
        KeyType? found = key.Type;
        return found is null || ReferenceEquals(found, type);
    }

    /// <summary>Answers with all elements of a kind in their order, however many they are: those of a collection larger
    /// than memory are read and sent part by part.</summary>
    /// <param name="key">The key, maybe absent.</param>
    /// <param name="type">Its type; elements of the counted kind are written.</param>
    /// <param name="header">Begins the answer: an array, a set or a map of so many elements.</param>
    /// <param name="answer">Writes one element; it may run after the handler has returned.</param>
    public Reply WriteElements(Key key, KeyType type, ElementsHeader header, ElementAnswer answer)
    {
        bool isStreamed = key.Exists && TryStream(key, type.Kind, new ElementRange(0, key.Count(type)), answer);
        header(Writer, key.Count(type));
        if (!isStreamed)
        {
            Write(key.ScanInserted(type.Kind) ?? key.Scan(type.Kind), long.MaxValue, answer);
        }

        return Reply.Written;
    }

    /// <summary>Answers with elements of a kind that follow one another, however many they are: when they are too many to
    /// be held they are read and sent part by part.</summary>
    /// <param name="key">An existing key.</param>
    /// <param name="kind">A kind whose elements have no deadlines of their own.</param>
    /// <param name="range">Which of them; all of them exist.</param>
    /// <param name="header">Begins the answer: an array of so many elements.</param>
    /// <param name="answer">Writes one element; it may run after the handler has returned.</param>
    public Reply WriteElements(
        Key key, RecordKind kind, ElementRange range, ElementsHeader header, ElementAnswer answer)
    {
        header(Writer, range.Count);
        if (!TryStream(key, kind, range, answer))
        {
            Write(key.ScanAt(kind, range.First, range.Reverse), range.Count, answer);
        }

        return Reply.Written;
    }

    /// <summary>Ends the reply of a read-only command on the whole keyspace with the array of matching key names, if many keys are on disk.
    /// The keys of this moment are then read without locks, after the handler has returned <see cref="Reply.Written"/>.</summary>
    /// <param name="pattern">A <see cref="GlobPattern"/>.</param>
    /// <returns>False if the handler has to scan the keys itself.</returns>
    public bool TryStreamKeys(ReadOnlySpan<byte> pattern)
    {
        bool isStreamed = !IsNested && Keyspace.TryStreamKeys(pattern);
        if (isStreamed)
        {
            // A connection starts sending only when it has a byte.
            Writer.Raw("*"u8);
        }

        return isStreamed;
    }

    /// <summary>Ends the reply with a range of a paged value as a bulk string, if that is too long to hold. The bytes of this moment are
    /// then read and sent part by part, after the handler has returned <see cref="Reply.Written"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="offset">The first byte.</param>
    /// <param name="limit">The end, exclusive; at most <see cref="Key.PagedLength"/>.</param>
    /// <returns>False if the handler has to read and write the bytes itself.</returns>
    public bool TryStreamValue(Key key, int offset, int limit)
    {
        bool isStreamed = offset < limit && !IsNested && Keyspace.TryStreamValue(key, offset, limit);
        if (isStreamed)
        {
            Writer.Raw(System.Text.Encoding.ASCII.GetBytes($"${limit - offset}\r\n"));
        }

        return isStreamed;
    }

    private bool TryStream(Key key, RecordKind kind, ElementRange range, ElementAnswer answer) =>
        Keyspace.TryStream(key, kind, range, answer, mayFollow: !IsNested);

    private void Write(ElementCursor cursor, long count, ElementAnswer answer)
    {
        cursor.Expect(count);
        for (; count > 0 && cursor.MoveNext(); count--)
        {
            answer(Writer, cursor.Element, cursor.Value);
        }
    }
}

/// <summary>Begins an answer that lists elements.</summary>
/// <param name="writer">Receives it.</param>
/// <param name="count">How many elements follow.</param>
public delegate void ElementsHeader(RespWriter writer, long count);

/// <summary>Why a waiting call runs again.</summary>
public enum CallRetry
{
    /// <summary>It runs for the first time.</summary>
    None,

    /// <summary>A key it waited for changed.</summary>
    KeyChanged,

    /// <summary>Its time is up: give the answer of a timeout.</summary>
    TimedOut,
}

/// <summary>The connection a command came from, as far as modules may see it.</summary>
public interface ISession : IPushTarget
{
    /// <summary>The connection's number, unique for the life of the process.</summary>
    long Id { get; }

    /// <summary>Whether commands run between MULTI and EXEC right now: blocking commands must not wait.</summary>
    bool InTransaction { get; }

    /// <summary>Whether its user may read every key, also those that its commands do not name.</summary>
    bool MayReadEveryKey => true;

    /// <summary>The glob patterns of the keys that its user may read, or write, for commands that find keys themselves.</summary>
    /// <param name="database">In which they lie.</param>
    /// <param name="forWriting">Which of the two.</param>
    /// <returns>Null for all keys.</returns>
    IReadOnlyList<byte[]>? AllowedKeys(int database, bool forWriting) => MayReadEveryKey && !forWriting ? null : [];

    /// <summary>The database it has selected.</summary>
    int Database => 0;

    /// <summary>Whether its reads leave no trace in idle times and frequencies (CLIENT NO-TOUCH).</summary>
    bool NoTouch => false;

    /// <summary>Whether it keeps what it reads, and must be told when that changes (CLIENT TRACKING).</summary>
    bool TracksReads => false;

    /// <summary>What modules keep with the connection until it ends or is reset, each under a type of its own. The values
    /// are immutable too: a transaction that has to run again finds the state with which it began.</summary>
    ImmutableDictionary<Type, object> State
    {
        get => ImmutableDictionary<Type, object>.Empty;
        set => throw new InvariantException("only the connections of clients keep state");
    }

    /// <summary>Notes the keys of a command that has read for it, while no other call can change them.</summary>
    /// <param name="command">The row.</param>
    /// <param name="args">The arguments.</param>
    void Track(CommandSpec command, CommandArgs args)
    {
    }

    /// <summary>Lets the reply of the command that runs wait for something outside the keyspace. Neither its thread nor
    /// any other client waits; later commands of this connection do.</summary>
    /// <param name="done">Ends without failing.</param>
    void HoldReply(Task done)
    {
    }
}
