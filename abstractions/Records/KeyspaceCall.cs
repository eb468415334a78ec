using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Abstractions.Records;

/// <summary>
/// What one running call may do to the keyspace. The engine implements it; modules reach it through
/// <see cref="Key"/>, which is the readable form of the same verbs.
/// </summary>
public abstract class KeyspaceCall
{
    /// <summary>The call's one frozen now, in unix milliseconds.</summary>
    public abstract long Now { get; }

    /// <summary>The <see cref="Now"/> of the client's command. Unlike that, it is the same in all batches of a large copy.
    /// </summary>
    public virtual long StartedAt => Now;

    /// <summary>The time of day, in unix milliseconds. After the clock was set back it is behind <see cref="Now"/> for
    /// a while.</summary>
    public virtual long TimeOfDay => Now;

    /// <summary>Whether the command is one that the master has run which the node follows. It may have a form that
    /// clients are refused, in which the master tells what it has decided.</summary>
    public virtual bool IsOfMaster => false;

    /// <summary>Whether what is given a deadline is to be deleted instead. Never for a master:
    /// its command may have waited, and the next may prolong the life.</summary>
    /// <param name="deadline">Unix milliseconds.</param>
    public bool EndsAtOnce(long deadline) => deadline <= (IsOfMaster ? 0 : Now);

    /// <summary>The identity of what the call writes now, newer than everything this node has seen. Names made of it are
    /// used by nobody else.</summary>
    public abstract Dot Dot { get; }

    /// <summary>Randomness for commands that choose (SPOP, RANDOMKEY); injected, never security.</summary>
    public abstract Random Random { get; }

    /// <summary>This node's origin, under which the call writes.</summary>
    public abstract Origin Origin { get; }

    /// <summary>Whether no other node writes: what has to be unique needs no node in it.</summary>
    public abstract bool IsAlone { get; }

    /// <summary>Whether a member of the cluster is down or cut off, so that tombstones are retained for it.</summary>
    public virtual bool IsAnyMemberAbsent => false;

    /// <summary>Up to when everything that the connected nodes wrote is here, in unix milliseconds;
    /// <see cref="long.MaxValue"/> where readers do not wait for that.</summary>
    public abstract long ArrivedThrough { get; }

    /// <summary>Whether the connected nodes are asked how far they are when a call awaits their writes, so that it
    /// takes a moment only.</summary>
    public virtual bool ArrivesSoon => false;

    /// <summary>The newest time that a write known here can be of, by the clocks of all nodes, in unix milliseconds.
    /// </summary>
    public virtual long NewestMilliseconds => Now;

    /// <summary>A call that goes on to answer <see cref="Commands.Reply.WaitForKeys"/> also runs again once
    /// <see cref="ArrivedThrough"/> may have grown.</summary>
    public abstract void AwaitArrivals();

    /// <summary>Whether another region is connected, and readers hold back what it may still precede.</summary>
    public virtual bool AwaitsRegions => false;

    /// <summary>The timestamps up to which the call's keys have all writes of the nodes in some other regions. Disconnected and
    /// slow nodes are left out. A node may be listed more than once, and its earliest timestamp counts.</summary>
    /// <param name="writers">Origins whose regions are meant. Those of this region are ignored.</param>
    public virtual IReadOnlyList<Dot> ProgressOfRegions(IReadOnlyList<Origin> writers) => [];

    /// <summary>Makes <see cref="ProgressOfRegions"/> advance promptly for the next few seconds. It does not wait.</summary>
    public virtual void PollRegions()
    {
    }

    /// <summary>Whether a write to one of the call's keys was made by this call, or earlier in its transaction or script.</summary>
    /// <param name="dot">The write.</param>
    public virtual bool HasWritten(Dot dot) => false;

    /// <summary>A call that goes on to answer <see cref="Commands.Reply.WaitForKeys"/> also runs again after a while,
    /// for time alone may bring what it waits for. Of several whiles the shortest counts.</summary>
    /// <param name="milliseconds">From now; more than 0.</param>
    public virtual void AwaitTime(long milliseconds) =>
        throw new InvariantException("only a command whose row names keys waits for them");

    /// <summary>Names the condition that a call is about to wait for with <see cref="Commands.Reply.WaitForKeys"/>. When a key
    /// changes and one call has to go on waiting, the calls with an equal condition are not woken.</summary>
    /// <param name="condition">Equal for two calls only if any key that can end the wait of one can end that of the other.</param>
    public virtual void AwaitCondition(object condition)
    {
    }

    /// <summary>
    /// What a call that answers <see cref="Commands.Reply.WaitForKeys"/> wants to find when it runs again, such as where
    /// "from now on" was; null in its first run. It is kept only by an answer to wait.
    /// </summary>
    public abstract object? WaitState { get; set; }

    /// <summary>What the command found outside the keyspace when its transaction ran before, if a later command of that has
    /// acted on the node since; else null. A command that depends on such things sets it in each run.</summary>
    public virtual object? Found
    {
        get => null;
        set { }
    }

    /// <summary>How many databases there are.</summary>
    public virtual int Databases => 1;

    /// <summary>
    /// The database in which keys are opened, listed, counted and told of. At first it is the session's. A command that
    /// sets it keeps the keys that it has opened, so it may work with keys of two databases. What another command has
    /// run, and a script, leave no trace here. Null for a command without keys, for which the session's counts.
    /// </summary>
    public virtual int? Database
    {
        get => null;
        set => throw new InvariantException("a command whose row names no keys has no database of its own");
    }

    /// <summary>Whether the command runs within another's call, such as a script's, or in a transaction: it never waits
    /// then.</summary>
    public virtual bool IsNested => false;

    /// <summary>
    /// Runs another command within this call, with a savepoint of its own. It may open any key: when the call has not entered
    /// its shard, or its data is on disk or at another node, the whole call is taken back and runs again with all at hand.
    /// The row of the command that runs others has the flag <see cref="CommandFlags.RunsCommands"/>.
    /// </summary>
    /// <param name="command">Its row; its arguments fit, and the session may run it.</param>
    /// <param name="args">The command.</param>
    /// <param name="session">The connection it runs for.</param>
    /// <param name="writer">Receives an answer that the handler writes itself.</param>
    /// <param name="reply">The answer, to be used before anything else is run or written. An error has taken back what that
    /// command did, and nothing else.</param>
    /// <returns>False when the call has to run again: its handler returns at once, and what it answers does not count.
    /// </returns>
    public virtual bool TryRun(
        CommandSpec command, CommandArgs args, ISession session, RespWriter writer, out Reply reply) =>
        throw new InvariantException("a command runs others only if its row says so");

    /// <summary>Takes back what the command that runs now has done so far. Otherwise what it ran stays, even when its own
    /// answer is an error.</summary>
    public virtual void TakeBackAll()
    {
    }

    /// <summary>Lets the call run again on a thread that need not serve other clients meanwhile, for it takes long. The
    /// handler returns at once, and what it answers does not count. On a thread of the pool there is no need to.
    /// </summary>
    public virtual void RunElsewhere()
    {
    }

    /// <summary>Whether the handler may take long or wait for the disk, as it may after <see cref="RunElsewhere"/>.</summary>
    public virtual bool MayBlock => true;

    /// <summary>Takes a newer <see cref="Dot"/>.</summary>
    public abstract void RenewDot();

    /// <summary>The types a key can have.</summary>
    public abstract IReadOnlyList<KeyType> Types { get; }

    /// <summary>Opens a key. The key must be one of those the command's row names, or the command enters the whole
    /// keyspace.</summary>
    /// <param name="name">The key's name.</param>
    public abstract Key Open(ReadOnlySpan<byte> name);

    /// <summary>Opens a key that need not stay in memory, for a write command with many sources. The result must not be written to,
    /// and may not show later writes.</summary>
    /// <param name="name">The key's name.</param>
    public virtual Key OpenToRead(ReadOnlySpan<byte> name) => Open(name);

    /// <summary>Opens a key that only the data of another key names. The command's descriptor must name some key, unless it runs
    /// in a transaction or script. No ACL rule is checked, and a remote key is fetched.</summary>
    /// <param name="name">The key's name.</param>
    /// <param name="key">The key.</param>
    /// <returns>False if the call has to run again with one more lock, or builds a large result in the
    /// background. Treat the key as absent.</returns>
    public virtual bool TryOpenUnnamed(ReadOnlySpan<byte> name, out Key key)
    {
        key = default;
        return false;
    }

    /// <summary>Whether this node holds the partition of a key, so that opening it waits for no other node.</summary>
    /// <param name="name">The key's name.</param>
    public virtual bool Holds(ReadOnlySpan<byte> name) => true;

    /// <summary>The timestamp up to which the writes to a key are causally stable: every node has applied them, and all writes that
    /// were concurrent with them have arrived here. Zero while any node is away, and for a key that this node does not hold.</summary>
    /// <param name="key">An existing key.</param>
    public virtual Stamp StableThrough(Key key) => Stamp.Zero;

    /// <summary>The memory that a handler may hold besides its request and its reply.</summary>
    public virtual long WorkingBytes => long.MaxValue;

    /// <summary>The memory that an open collection and a cursor over it take, as far as nothing else limits it. See <see cref="Operands"/>.</summary>
    /// <param name="key">The key.</param>
    public virtual long HeldBytes(Key key) => 0;

    /// <summary>Creates a seekable file for intermediate results beyond <see cref="WorkingBytes"/>. Disposing it deletes it.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public virtual Stream CreateScratchFile() => new MemoryStream();

    /// <summary>See <see cref="Key.Type"/>.</summary>
    /// <param name="key">The key.</param>
    public abstract KeyType? TypeOf(Key key);

    /// <summary>See <see cref="Key.Deadline"/>.</summary>
    /// <param name="key">The key.</param>
    public abstract long DeadlineOf(Key key);

    /// <summary>See <see cref="Key.Count"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="type">The type.</param>
    public abstract long Count(Key key, KeyType type);

    /// <summary>See <see cref="Key.CountOf"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    public abstract long CountOf(Key key, RecordKind kind);

    /// <summary>See <see cref="Key.TryGet"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="element">The element's name.</param>
    /// <param name="value">What a reader sees.</param>
    public abstract bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value);

    /// <summary>See <see cref="Key.DotsOf"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind, one of elements.</param>
    /// <param name="element">The element's name.</param>
    public abstract IReadOnlyList<CellDot> DotsOf(Key key, RecordKind kind, ReadOnlySpan<byte> element);

    /// <summary>See <see cref="Key.HasAllUpTo"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="dot">The write.</param>
    public abstract bool HasAllUpTo(Key key, Dot dot);

    /// <summary>See <see cref="Key.Put"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="element">The element's name.</param>
    /// <param name="payload">The value.</param>
    /// <param name="options">Deadline and mark.</param>
    public abstract bool Put(
        Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options);

    /// <summary>See <see cref="Key.PagedLength"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    public virtual int PagedLength(Key key, RecordKind kind) => 0;

    /// <summary>See <see cref="Key.ReadPart"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="offset">The first byte.</param>
    /// <param name="limit">The end of the range.</param>
    public virtual ReadOnlySpan<byte> ReadPart(Key key, RecordKind kind, int offset, int limit) =>
        TryGet(key, kind, default, out ElementValue value) ? value.Payload[offset..limit] : default;

    /// <summary>See <see cref="Key.TryEdit"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="edit">The change.</param>
    public virtual bool TryEdit(Key key, RecordKind kind, scoped in StringEdit edit) => false;

    /// <summary>See <see cref="Key.TryPatch"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="offset">Where in the value.</param>
    /// <param name="bytes">What is written there.</param>
    public virtual bool TryPatch(Key key, RecordKind kind, int offset, ReadOnlySpan<byte> bytes) => false;

    /// <summary>See <see cref="Key.Increment"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="element">The element's name.</param>
    /// <param name="amount">What is added.</param>
    public abstract void Increment(Key key, RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount);

    /// <summary>See <see cref="Key.Remove"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="element">The element's name.</param>
    public abstract bool Remove(Key key, RecordKind kind, ReadOnlySpan<byte> element);

    /// <summary>See <see cref="Key.RemoveFinally(RecordKind, ReadOnlySpan{byte})"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="element">The element.</param>
    public abstract bool RemoveFinally(Key key, RecordKind kind, ReadOnlySpan<byte> element);

    /// <summary>See <see cref="Key.RemoveFinally(RecordKind, ReadOnlySpan{byte}, Stamp)"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="element">The element.</param>
    /// <param name="since">The write that a node must know to write the element.</param>
    public virtual bool RemoveFinally(Key key, RecordKind kind, ReadOnlySpan<byte> element, Stamp since) =>
        RemoveFinally(key, kind, element);

    /// <summary>See <see cref="Key.RemoveAt"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="walk">Stands on the element.</param>
    public abstract void RemoveAt(Key key, RecordKind kind, ElementCursor walk);

    /// <summary>Whether the call lacks data, so that it will be rolled back and run again.</summary>
    public virtual bool HasMissed => false;

    /// <summary>Fails the call at once if so many more writes would exceed <c>memory.writeLimit</c>. The keyspace
    /// counts every write itself, so only a handler that gathers its changes before it writes them needs this.
    /// </summary>
    /// <param name="records">The number of elements gathered so far.</param>
    /// <param name="bytes">The size of their names and values.</param>
    public virtual void ExpectWrites(long records, long bytes)
    {
    }

    /// <summary>The number of elements from which <see cref="WriteRangeTombstone"/> is used to remove a range.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The kind or index whose order the range follows.</param>
    protected internal virtual long RangeTombstoneThreshold(Key key, RecordKind kind) => long.MaxValue;

    /// <summary>Removes a range of elements with one record.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The kind or index whose order the range follows.</param>
    /// <param name="first">The name of the first element or index entry.</param>
    /// <param name="last">That of the last.</param>
    /// <param name="count">Their exact number.</param>
    protected internal virtual void WriteRangeTombstone(Key key, RecordKind kind, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last, long count) =>
        throw new NotSupportedException();

    /// <summary>See <see cref="Key.Amend"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="element">The element's name.</param>
    /// <param name="payload">An amendment.</param>
    public abstract bool Amend(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload);

    /// <summary>See <see cref="Key.Memoize"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="at">Where in the value.</param>
    /// <param name="derived">What is computed from the rest of it.</param>
    public abstract void Memoize(Key key, RecordKind kind, int at, ReadOnlySpan<byte> derived);

    /// <summary>See <see cref="Key.Delete"/>.</summary>
    /// <param name="key">The key.</param>
    public abstract bool Delete(Key key);

    /// <summary>See <see cref="Key.Discard"/>.</summary>
    /// <param name="key">The key.</param>
    public virtual bool Discard(Key key) => Delete(key);

    /// <summary>See <see cref="Key.Replace"/>.</summary>
    /// <param name="key">The key.</param>
    public virtual ResultBuilder Replace(Key key) =>
        throw new InvariantException("only a write command with keys replaces a key");

    /// <summary>See <see cref="Key.SetDeadline"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="deadline">Unix milliseconds, or <see cref="Cell.NoDeadline"/>.</param>
    public abstract void SetDeadline(Key key, long deadline);

    /// <summary>See <see cref="Key.SetElementDeadline"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="element">The element's name.</param>
    /// <param name="deadline">Unix milliseconds, or <see cref="Cell.NoDeadline"/>.</param>
    public abstract bool SetElementDeadline(Key key, RecordKind kind, ReadOnlySpan<byte> element, long deadline);

    /// <summary>See <see cref="Key.CopyTo"/>.</summary>
    /// <param name="source">The key to copy.</param>
    /// <param name="destination">A key without content.</param>
    public abstract void Copy(Key source, Key destination);

    /// <summary>See <see cref="Key.TryRename"/>.</summary>
    /// <param name="source">An existing key.</param>
    /// <param name="destination">Another key.</param>
    public virtual bool TryRename(Key source, Key destination) => false;

    /// <summary>Tells a <see cref="RecordKind.Copy"/> that the same call deletes the source.
    /// False while a large result is built in the background.</summary>
    public bool IsMoving { get; private set; }

    /// <summary>See <see cref="Key.MoveTo"/>.</summary>
    /// <param name="source">The key to move.</param>
    /// <param name="destination">Another key, without content.</param>
    public virtual void Move(Key source, Key destination)
    {
        IsMoving = true;
        try
        {
            Copy(source, destination);
        }
        finally
        {
            IsMoving = false;
        }

        Delete(source);
    }

    /// <summary>See <see cref="Key.Scan"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="from">Where to begin.</param>
    /// <param name="reverse">Walk backwards.</param>
    public abstract ElementCursor Scan(Key key, RecordKind kind, ReadOnlySpan<byte> from, bool reverse);

    /// <summary>See <see cref="Key.ScanInserted"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    public virtual ElementCursor? ScanInserted(Key key, RecordKind kind) => null;

    /// <summary>See <see cref="Key.ScanFrom"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="position">Where to begin.</param>
    public abstract ElementCursor ScanFrom(Key key, RecordKind kind, ulong position);

    /// <summary>See <see cref="Key.ScanAt"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="index">How many elements to leave out.</param>
    public abstract ElementCursor ScanAt(Key key, RecordKind kind, long index);

    /// <summary>See <see cref="Key.TryDraw"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <returns>A cursor that stands on the element, or null.</returns>
    public abstract ElementCursor? Draw(Key key, RecordKind kind);

    /// <summary>See <see cref="Key.RankOf"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="element">The element's name.</param>
    public abstract long RankOf(Key key, RecordKind kind, ReadOnlySpan<byte> element);

    /// <summary>
    /// Takes over answering with elements of a kind, when they are too many to be held: the host sends the answer so far,
    /// and the elements of this moment follow in parts, read from the store while other calls go on. Those past their
    /// deadline are left out, as by <see cref="Count"/>.
    /// </summary>
    /// <param name="key">An existing key.</param>
    /// <param name="kind">The record kind.</param>
    /// <param name="range">Which of them.</param>
    /// <param name="answer">Writes one element; runs after the call is over, on any thread.</param>
    /// <param name="mayFollow">Whether the elements may follow when the call is over.</param>
    /// <returns>False when the elements are at hand, or may not follow: walk them.</returns>
    public abstract bool TryStream(
        Key key, RecordKind kind, ElementRange range, ElementAnswer answer, bool mayFollow);

    /// <summary>Takes over the content and the end of a bulk string; see <see cref="Commands.CommandCall.TryStreamValue"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="offset">The first byte.</param>
    /// <param name="limit">The end, exclusive.</param>
    public virtual bool TryStreamValue(Key key, int offset, int limit) => false;

    /// <summary>Takes over the length and the elements of an array; see <see cref="Commands.CommandCall.TryStreamKeys"/>.</summary>
    /// <param name="pattern">What the names must match.</param>
    public virtual bool TryStreamKeys(ReadOnlySpan<byte> pattern) => false;

    /// <summary>
    /// Visits existing keys in the order of their hashes, beginning at a cursor. A key that exists from the first
    /// visit with cursor 0 to the one that returns 0 is visited at least once.
    /// </summary>
    /// <param name="cursor">0 to begin, then what the last visit returned.</param>
    /// <param name="count">About how many keys to visit; at least one step is made.</param>
    /// <param name="visit">Called for each key.</param>
    /// <returns>The next cursor, 0 at the end.</returns>
    public abstract ulong ScanKeys(ulong cursor, long count, KeyVisitor visit);

    /// <summary>As <see cref="ScanKeys"/>, and where this node keeps a part, also over the keys that others hold. Its
    /// cursors then count at all such nodes.</summary>
    /// <param name="cursor">0 to begin, then what the last visit returned.</param>
    /// <param name="count">About how many keys to look at; <see cref="long.MaxValue"/> for all.</param>
    /// <param name="pattern">Keys that do not match it may be left out.</param>
    /// <param name="visit">Called for each key.</param>
    /// <returns>The next cursor, 0 at the end.</returns>
    public virtual ulong ScanCluster(ulong cursor, long count, ReadOnlySpan<byte> pattern, KeyVisitor visit) =>
        ScanKeys(cursor, count, visit);

    /// <summary>As <see cref="CountKeys"/>, with the keys that only other nodes hold. A row without keys must carry
    /// <see cref="Commands.CommandFlags.ReadOnly"/>.</summary>
    /// <param name="database">Its number.</param>
    public virtual long CountClusterKeys(int database) => CountKeys(database);

    /// <summary>How many keys exist on this node, those past their deadline but not yet reaped included, as in Redis.
    /// </summary>
    public abstract long KeyCount { get; }

    /// <summary>Removes every key this node has seen. The command's row must carry
    /// <see cref="Commands.CommandFlags.WholeKeyspace"/>.</summary>
    public abstract void FlushAll();

    /// <summary>Deletes every key of a database. The command enters the whole keyspace.</summary>
    public virtual void FlushDatabase() => FlushAll();

    /// <summary>The space of keys that a database stands for now; see <see cref="StoredName"/>.</summary>
    /// <param name="database">Its number.</param>
    public virtual int SpaceOf(int database) => database;

    /// <summary>Swaps two databases for the rest of the call, which enters the whole keyspace. The host sees to it that
    /// they stay so.</summary>
    /// <param name="first">One.</param>
    /// <param name="second">The other.</param>
    public virtual void SwapDatabases(int first, int second) =>
        throw new InvariantException("only a command that enters the whole keyspace swaps databases");

    /// <summary>How many keys a database has.</summary>
    /// <param name="database">Its number.</param>
    public virtual long CountKeys(int database) => KeyCount;

    /// <summary>The <see cref="StoredName"/> of a key: no other has it in any database.</summary>
    /// <param name="key">The key, maybe absent.</param>
    public virtual byte[] StoredNameOf(Key key) => key.Name.ToArray();

    /// <summary>Watches a key from now on, until the watch is ended.</summary>
    /// <param name="key">The key, maybe absent.</param>
    /// <returns>Null when the call misses data and will run again; open all keys before watching the first.</returns>
    public abstract KeyWatch? Watch(Key key);

    /// <summary>A key chosen at random among the existing ones, whichever node holds it.</summary>
    /// <returns>Its name, or null when there is none.</returns>
    public abstract byte[]? RandomKey();

    /// <summary>Raises a keyspace notification after the call has ended well, when the class is enabled.</summary>
    /// <param name="eventClass">Redis's class letter of the event.</param>
    /// <param name="eventName">Redis's name of the event.</param>
    /// <param name="name">The key.</param>
    public abstract void Notify(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name);

    /// <summary>Whether any of some classes or channels of notifications is enabled.</summary>
    /// <param name="events">Which.</param>
    public virtual bool Notifies(KeyspaceEvents events) => false;

    /// <summary>Tells the <see cref="KeyspaceEvents.Subkeys"/> channels which elements a notification was about.</summary>
    /// <param name="eventClass">As given to <see cref="Notify"/>.</param>
    /// <param name="eventName">The same.</param>
    /// <param name="name">The key.</param>
    /// <param name="subkeys">Names of elements; kept.</param>
    public virtual void NotifySubkeys(
        KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name, IReadOnlyList<byte[]> subkeys)
    {
    }

    /// <summary>Tells that a key's whole value is replaced by another, if it had one.</summary>
    /// <param name="name">The key.</param>
    /// <param name="before">The type it had, or null.</param>
    /// <param name="after">The type it gets.</param>
    public void NotifyReplaced(ReadOnlySpan<byte> name, KeyType? before, KeyType? after)
    {
        if (before is null)
        {
            return;
        }

        Notify(KeyspaceEvents.Overwritten, "overwritten", name);
        if (before != after)
        {
            Notify(KeyspaceEvents.TypeChanged, "type_changed", name);
        }
    }

    /// <summary>Bytes of memory that a key takes now, about; what is on disk only is not among them.</summary>
    /// <param name="key">An existing key.</param>
    public abstract long MemoryBytes(Key key);

    /// <summary>Does something outside the keyspace once the call has ended well, in order with its notifications; at once
    /// in a call without keys.</summary>
    /// <param name="effect">Neither blocks nor uses the keyspace.</param>
    public abstract void AfterCommit(Action effect);

    /// <summary>Holds the reply until the call's writes are synced, as <c>journal.sync=always</c> does for all. Peers can get the writes earlier.</summary>
    public virtual void SyncBeforeReply() => throw new InvariantException("only a call with keys has writes to sync");

    /// <summary>Undoes something outside the keyspace if what the call has done so far is taken back. For what cannot wait
    /// for <see cref="AfterCommit"/>, because the rest of the call has to find it.</summary>
    /// <param name="undo">Neither blocks nor uses the keyspace.</param>
    public virtual void OnTakeBack(Action undo)
    {
    }

    /// <summary>Milliseconds since the key was last used, and how often lately; for OBJECT IDLETIME and FREQ.</summary>
    /// <param name="key">An existing key.</param>
    public abstract long IdleMilliseconds(Key key);

    /// <summary>Marks a key as used (TOUCH); reading it does the same unless the session asked for no touch.</summary>
    /// <param name="key">The key.</param>
    /// <param name="idleMilliseconds">How long ago that was.</param>
    public abstract void Touch(Key key, long idleMilliseconds = 0);

    /// <summary>How often a key is used, from 0 to 255 on a logarithmic scale; null unless keys are evicted by that.
    /// </summary>
    /// <param name="key">An existing key.</param>
    public virtual int? FrequencyOf(Key key) => null;

    /// <summary>Sets what <see cref="FrequencyOf"/> tells, where that is counted.</summary>
    /// <param name="key">An existing key.</param>
    /// <param name="frequency">The frequency.</param>
    public virtual void SetFrequency(Key key, byte frequency)
    {
    }
}

/// <summary>Writes the part of an answer that belongs to one element.</summary>
/// <param name="writer">Receives it.</param>
/// <param name="element">The element's name.</param>
/// <param name="value">What a reader sees of it.</param>
public delegate void ElementAnswer(Resp.RespWriter writer, ReadOnlySpan<byte> element, in ElementValue value);

/// <summary>Receives one element.</summary>
/// <param name="element">The element's name; valid during the visit.</param>
/// <param name="value">What a reader sees of it.</param>
public delegate void ElementVisitor(ReadOnlySpan<byte> element, in ElementValue value);

/// <summary>Receives one key of a walk over the keyspace.</summary>
/// <param name="name">The key's name; valid during the visit.</param>
/// <param name="type">Its type.</param>
public delegate void KeyVisitor(ReadOnlySpan<byte> name, KeyType type);

/// <summary>Classes of keyspace notifications; the letters of Redis's <c>notify-keyspace-events</c>.</summary>
[Flags]
public enum KeyspaceEvents
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>K: publish on <c>__keyspace@0__:key</c>.</summary>
    Keyspace = 1 << 0,

    /// <summary>E: publish on <c>__keyevent@0__:event</c>.</summary>
    Keyevent = 1 << 1,

    /// <summary>g: commands that work on any type.</summary>
    Generic = 1 << 2,

    /// <summary>$: string commands.</summary>
    String = 1 << 3,

    /// <summary>l: list commands.</summary>
    List = 1 << 4,

    /// <summary>s: set commands.</summary>
    Set = 1 << 5,

    /// <summary>h: hash commands.</summary>
    Hash = 1 << 6,

    /// <summary>z: sorted set commands.</summary>
    SortedSet = 1 << 7,

    /// <summary>x: a key expired.</summary>
    Expired = 1 << 8,

    /// <summary>e: a key was evicted.</summary>
    Evicted = 1 << 9,

    /// <summary>t: stream commands.</summary>
    Stream = 1 << 10,

    /// <summary>m: a key was looked up and missing.</summary>
    KeyMiss = 1 << 11,

    /// <summary>d: module types.</summary>
    Module = 1 << 12,

    /// <summary>n: a key came into being.</summary>
    New = 1 << 13,

    /// <summary>Every class of Redis 7 that stands for commands, expiry and eviction; not m and n.</summary>
    All = Generic | String | List | Set | Hash | SortedSet | Expired | Evicted | Stream | Module,

    /// <summary>a: array commands. A stands for this class and <see cref="All"/>.</summary>
    Array = 1 << 14,

    /// <summary>o: a key's whole value was replaced.</summary>
    Overwritten = 1 << 15,

    /// <summary>c: it was replaced by one of another type.</summary>
    TypeChanged = 1 << 16,

    /// <summary>S: publish on <c>__subkeyspace@0__:key</c>.</summary>
    Subkeyspace = 1 << 17,

    /// <summary>T: publish on <c>__subkeyevent@0__:event</c>.</summary>
    Subkeyevent = 1 << 18,

    /// <summary>I: publish on <c>__subkeyspaceitem@0__:key\nsubkey</c>.</summary>
    SubkeyspaceItem = 1 << 19,

    /// <summary>V: publish on <c>__subkeyspaceevent@0__:event|key</c>.</summary>
    SubkeyspaceEvent = 1 << 20,

    /// <summary>The channels that tell which elements of a key have changed.</summary>
    Subkeys = Subkeyspace | Subkeyevent | SubkeyspaceItem | SubkeyspaceEvent,
}
