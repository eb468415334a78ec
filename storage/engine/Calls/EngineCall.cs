using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>
/// One running call: the keyspace as its handler sees it. It is reused; see <see cref="CallContexts"/>.
/// Every write is three steps: the delta goes into the entry to be, the state in memory takes the delta in, and what
/// was there is remembered until the call has committed.
/// </summary>
internal sealed class EngineCall : KeyspaceCall, ICursorContext
{
    private readonly KeyspaceData _data;
    private readonly CausalContext _context;
    private readonly Presence _presence;
    private readonly ColdReader _reader;
    private readonly WriteRefusals _refusals;
    private readonly ShardLocks _locks;
    private readonly KeyspaceWalk _walk;
    private readonly List<int> _keyIndexes = [];
    private readonly KeyTypeCatalog _types;
    private readonly Random _random;
    private readonly RepeatedRandom _repeated;
    private readonly CallEffects _effects;
    private readonly CallDeltas _deltas;
    private readonly ValueVerbs _values;
    private readonly ValueEdits _edits;
    private readonly PagedValueReads _paged;
    private readonly ElementVerbs _elements;
    private readonly CallLeases _leases;
    private readonly InlineResult _result;
    private readonly List<KeyEntry> _expired = [];
    private readonly List<Action> _undos = [];

    private Moment _moment;
    private long _now;
    private object? _condition;
    private bool _readOnly;
    private bool _sessionNoTouch;
    private bool _runsCommands;
    private bool _isFirstStep;
    private int _depth;
    private int _database;
    private int[]? _swapped;

    /// <summary>Where the command began that runs now, and up to where its error leaves what it has done: what commands
    /// that it ran have written stays.</summary>
    private CallSavepoint _began;
    private CallSavepoint _kept;
    private CallTicket? _ticket;
    private ReplyStream? _stream;
    private bool _isTaken;

    /// <param name="data">The data.</param>
    /// <param name="context">What is applied.</param>
    /// <param name="reader">Reads the store.</param>
    /// <param name="tombstones">What records hold that no reader sees.</param>
    /// <param name="notifications">Says what others want to know.</param>
    /// <param name="refusals">Says whether clients may write.</param>
    /// <param name="locks">Finds the shards of commands that a command runs.</param>
    /// <param name="random">Draws.</param>
    public EngineCall(
        KeyspaceData data, CausalContext context, ColdReader reader, Tombstones tombstones, Notifications notifications,
        WriteRefusals refusals, ShardLocks locks, Random random)
    {
        (_data, _context, _presence, _reader) = (data, context, context.Presence, reader);
        Footprint = new CallFootprint(context);
        (_refusals, _locks, _random) = (refusals, locks, random);
        _repeated = new RepeatedRandom(random);
        _types = data.Types;
        _effects = new CallEffects(data, tombstones);
        _walk = new KeyspaceWalk(data, _presence, reader.Keys, _effects.Touched);
        _deltas = new CallDeltas(context, _effects);
        _values = new ValueVerbs(_deltas, _effects);
        _paged = new PagedValueReads(data, Needs, () => Session is null || Direct!.IsActive);
        _elements = new ElementVerbs(
            this, _deltas, _effects, _types, new CollectionDeletes(this, data, context, _deltas), new KeyRange(data, reader));
        _edits = new ValueEdits(data, context, _deltas, _effects, _paged);
        Ranges = new CallRanges(this, data, context, _deltas, _elements);
        _effects.AwaitSweep = Ranges.AwaitSweep;
        Notices = new CallNotices(notifications);
        BlindWrites = new CallBlindWrites(data, context, _deltas, _effects, _values, Needs, Notices);
        _leases = new CallLeases(data, context, Footprint, Needs, BlindWrites);
        Expiry = new CallExpiry(this, data, context, new KeyLives(data, context, reader), _deltas, _values, _elements);
        Keys = new CallKeys(this, data, context, _leases, Expiry, random);
        Names = new CallNames(data);
        Loans = new LoanPool(_types);
        Direct = new DirectReads(this, data, reader);
        Needs.BytesMax = Direct.MissedBytesMax;
        Pages = new CallPages(data, reader, Needs, _effects, Direct);
        Flushes = new CallFlushes(this, data, context, _deltas);
        _result = new InlineResult(this, _effects, data);
    }

    public override long Now => _now;

    public override long StartedAt => BuildStartedAt ?? _now;

    /// <summary>Set in the steps of a build.</summary>
    public long? BuildStartedAt { get; set; }

    public override long TimeOfDay => _moment.Day;

    public override bool IsOfMaster => _ticket is { IsOfMaster: true };

    /// <summary>Tells which deadlines have passed.</summary>
    public ref readonly Moment Moment => ref _moment;

    /// <summary>What outlasts the runs of a client's call; null for one of the node.</summary>
    public CallTicket? Ticket => _ticket;

    public override Random Random => _runsCommands ? _repeated : _random;

    public override IReadOnlyList<KeyType> Types => _types.Types;

    /// <summary>The space of the selected database.</summary>
    public int Space { get; private set; }

    public override Origin Origin => _context.Origin;

    public override bool IsAlone => _context.Cluster.IsAlone;

    public override bool IsAnyMemberAbsent => _context.AbsentKnowThrough != Stamp.Zero;

    public override long ArrivedThrough =>
        _context.ArrivedThrough is not long.MaxValue and long streamed ? Footprint.ArrivedThrough(streamed) : long.MaxValue;

    public override bool ArrivesSoon => _context.Cluster.AskWriters is not null;

    public override bool AwaitsRegions => _context.Cluster.AwaitedRegions is { HasPeers: true };

    public override long NewestMilliseconds =>
        Math.Max(_context.Clock.NowMilliseconds, _context.Clock.Last.UnixMilliseconds);

    /// <summary>Whether a call that waits also waits for what connected nodes wrote.</summary>
    public bool AwaitsArrivals { get; private set; }

    /// <summary>After how long a call that waits runs again in any case; <see cref="long.MaxValue"/> for never.</summary>
    public long AwaitedMilliseconds { get; private set; }

    /// <summary>The condition that a waiting call has named, if any.</summary>
    public WaitCondition? Condition =>
        _condition is null ? null : new(_condition, _now + Math.Min(AwaitedMilliseconds, long.MaxValue - _now));

    public override object? WaitState { get; set; }

    public override object? Found { get; set; }

    public override int Databases => _data.Databases.Count;

    public override int? Database
    {
        get => _database;
        set
        {
            _database = value ?? 0;
            Space = SpaceOf(_database);
        }
    }

    public override long KeyCount => _data.Partitions.Spaces.Sum(CountIn);

    public override void SwapDatabases(int first, int second)
    {
        int[] spaces = [.. _swapped ?? _data.Databases.Spaces];
        (spaces[first], spaces[second]) = (spaces[second], spaces[first]);
        _swapped = spaces;
        Database = _database;
    }

    public override int SpaceOf(int database) => (_swapped ?? _data.Databases.Spaces)[database];

    public override long CountKeys(int database) => CountIn(SpaceOf(database));

    private long CountIn(int space)
    {
        if (Flushes.HasEmptied(space))
        {
            return Flushes.KeysOf(space).Length;
        }

        // What the call itself made or removed is not counted yet.
        long count = Flushes.AwaitsSweep(space) ? 0 : _presence.Count(_data, space).Keys;
        foreach (KeyEntry entry in _effects.Touched)
        {
            if (!entry.IsHidden && _presence.IsHere(entry.Partition) && entry.Space == space)
            {
                count += (entry.IsClientKey ? 1 : 0) - (entry.IsCounted ? 1 : 0);
            }
        }

        return count;
    }

    public CallEffects Effects => _effects;

    public CallKeys Keys { get; }

    public CallBlindWrites BlindWrites { get; }

    public CallExpiry Expiry { get; }

    public CallRanges Ranges { get; }

    /// <summary>Access to all elements, including those of hidden ranges.</summary>
    public ElementVerbs Elements => _elements;

    public CallNames Names { get; }

    public CallNotices Notices { get; }

    /// <summary>The large result that takes effect with the commit, if the call publishes one.</summary>
    public Publication? Publication { get; private set; }

    /// <summary>Whether the call only completes an earlier delete, so that clients are notified only if a count changes.</summary>
    public bool CompletesDelete { get; set; }

    /// <summary>The memory that the call's writes, and the old values that they load, may take.</summary>
    public long WriteLimit => _effects.Limit.Max;

    public DirectReads Direct { get; }

    public override long WorkingBytes => Limits.WorkingBytes(_data.Memory.BytesMax);

    public CallPages Pages { get; }

    public CallFlushes Flushes { get; }

    /// <summary>Whether it is a transaction or a script.</summary>
    public bool RunsCommands => _runsCommands;

    /// <summary>The shards that a client's call has entered.</summary>
    public ulong Entered { get; set; }

    /// <summary>Whether the call only reads.</summary>
    public bool IsReading => _readOnly;

    public override Dot Dot => _deltas.Dot;

    /// <summary>What the call looked for and memory could not tell.</summary>
    public ColdNeeds Needs { get; } = new();

    /// <summary>Which partitions it uses, where nodes keep a part of the data.</summary>
    public CallFootprint Footprint { get; }

    /// <summary>What the call that <see cref="Footprint"/> follows does with the glances of its session.</summary>
    public GlanceUse GlanceUse { get; set; }

    public override bool IsNested => _depth > 0;

    /// <summary>What commands run by the call have read, when its session keeps what it reads.</summary>
    public TrackedReads Reads { get; } = new();

    /// <summary>Keys found past their deadline, to be reaped when the call is over.</summary>
    public List<KeyEntry> Expired => _expired;

    /// <summary>The connection the call runs for, or null.</summary>
    public ISession? Session { get; private set; }

    public LoanPool Loans { get; }

    public bool TryTake() => !Volatile.Read(ref _isTaken) && !Interlocked.Exchange(ref _isTaken, true);

    public void Release() => Volatile.Write(ref _isTaken, false);

    public void Begin(
        Moment moment, Dot dot, bool readOnly, CallTicket? ticket, ISession? session = null, bool noTouch = false,
        bool runsCommands = false)
    {
        // Storing a reference costs a write barrier, and the commands of a pipeline have the same ones.
        if (Session != session || _ticket != ticket)
        {
            (Session, _ticket) = (session, ticket);
        }

        _swapped = null;
        (Publication, CompletesDelete, BuildStartedAt) = (null, false, null);
        _leases.Begin();
        Footprint.KeepTo(ticket);
        Flushes.Truncate(0);
        Database = session?.Database;
        if (session is not null && dot != default)
        {
            _effects.Room = _data.Room;
        }

        if (session is not null && dot != default && ticket is { IsOfMaster: false, Reservation: null })
        {
            _effects.Limit.Max = _data.LargeKeys.WriteLimit;
        }

        _sessionNoTouch = noTouch;
        Keys.Begin(noTouch);
        _runsCommands = runsCommands;
        if (runsCommands)
        {
            _repeated.Begin(ticket);
        }

        _depth = 0;
        _began = _kept = default;
        Reads.Clear();
        _isFirstStep = true;
        _moment = moment;
        _now = moment.Now;
        Expiry.Begin();
        _readOnly = readOnly;
        Direct.Begin(ticket);
        Pages.Begin(ticket, readOnly, runsCommands);
        if (WaitState != ticket?.WaitState)
        {
            WaitState = ticket?.WaitState;
        }

        Found = null;
        AwaitsArrivals = false;
        _condition = null;
        AwaitedMilliseconds = long.MaxValue;
        _deltas.Begin(dot);
        _elements.AreValuesRead = false;
        Needs.Clear();
        ticket?.Supplies.DrawWindows.Restart();
        if (_expired.Count > 0)
        {
            _expired.Clear();
        }

        Notices.Begin();
    }

    /// <summary>The handler is done with it, whatever came of it.</summary>
    public void End()
    {
        _result.End();
        _elements.End();
        Direct.End();
        BlindWrites.Reset();
        if (_undos.Count > 0)
        {
            _undos.Clear();
        }

        // From here on nothing may fail.
        _effects.Room = null;
        _effects.Limit.End();
    }

    public override void AwaitArrivals() => AwaitsArrivals = true;

    public override IReadOnlyList<Dot> ProgressOfRegions(IReadOnlyList<Origin> writers) => Footprint.ProgressOfRegions(writers);

    public override void PollRegions() => _context.Cluster.AwaitedRegions?.Poll();

    public override bool HasWritten(Dot dot) => _deltas.HasWritten(dot);

    public override void AwaitCondition(object condition) => _condition = condition;

    public override void AwaitTime(long milliseconds) => AwaitedMilliseconds = Math.Min(AwaitedMilliseconds, milliseconds);

    public override bool TryRun(
        CommandSpec command, CommandArgs args, ISession session, RespWriter writer, out Reply reply)
    {
        object? found = null;
        bool hasMissed = !Needs.IsEmpty;
        while (!TryRun(command, args, session, writer, ref found, out reply))
        {
            // Each run of a script may want other data, and only the first that is missing shows. So one that was put aside
            // often enough goes on where it is, while others wait.
            if (hasMissed || !Needs.IsOfStore || _ticket!.Supplies.Misses < CallPages.MissesMax)
            {
                return false;
            }

            Direct.SupplyNow(_ticket);
        }

        return true;
    }

    /// <summary>The same for a command that keeps what it has <see cref="Found"/>. One that has missed something is taken
    /// back.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool TryRun(
        CommandSpec command, CommandArgs args, ISession session, RespWriter writer, scoped ref object? found,
        out Reply reply)
    {
        ArgumentNullException.ThrowIfNull(command);
        ArgumentNullException.ThrowIfNull(writer);
        Invariant.That(_runsCommands, "a command runs others only if its row says so");
        reply = Reply.None;
        if (!Needs.IsEmpty || (Entered != _locks.All && LacksShards(command, args)))
        {
            return false;
        }

        if (command.Has(CommandFlags.Write) &&
            _refusals.Find(WriteRefusals.FreesSpace(command), _ticket) is { IsEmpty: false } refusal)
        {
            reply = Reply.Error(refusal);
            return true;
        }

        // A script that has begun to write may finish.
        if (_ticket!.HasRoom == false && command.Has(CommandFlags.DenyOom) && _effects.Records == 0)
        {
            reply = Reply.Error(RespErrors.OutOfMemory);
            return true;
        }

        (CallSavepoint began, bool readOnly, bool noTouch) = (_began, _readOnly, Keys.NoTouch);
        int database = _database;
        bool areValuesRead = _elements.AreValuesRead;
        _readOnly = command.Has(CommandFlags.ReadOnly);
        Keys.NoTouch = _sessionNoTouch || command.Has(CommandFlags.NoTouch);
        if (!_isFirstStep && command.Has(CommandFlags.Write))
        {
            _deltas.NextCommand();
        }

        _isFirstStep = false;
        _began = _kept = Save();
        _depth++;
        int resting = Keys.Blocks.Count;
        int mark = writer.Length;
        (long step, int hits, int misses) = (_repeated.Step++, Keys.Hits, Keys.Misses);

        // What would wait does not: in Redis's words, it behaves as if its timeout had passed.
        CallRetry retry = command.Has(CommandFlags.Blocking) ? CallRetry.TimedOut : CallRetry.None;
        (Found, found) = (found, Found);
        reply = Run(command, new CommandCall(command, args, this, writer, session, retry));
        (Found, found) = (found, Found);
        Invariant.That(reply.Kind != ReplyKind.Wait, "a command that another runs does not wait");
        CheckWriteLimit();
        EndCommand(command, args);
        bool isDone = Needs.IsEmpty;
        _repeated.Step = isDone ? _repeated.Step + 1 : step;
        if (!isDone)
        {
            TakeBackTo(_began);
            writer.RollBackTo(mark);
            (Keys.Hits, Keys.Misses) = (hits, misses);
        }
        else if (reply.IsError)
        {
            TakeBackTo(_kept);
            writer.RollBackTo(mark);
            if (_context.Faults.HasFlag(ReplicationFault.WithholdFailed))
            {
                _effects.Withhold();
            }
        }

        if (command.Has(CommandFlags.RunsCommands) || reply.IsError || !isDone)
        {
            // What a script selects is over with it.
            Database = database;
        }

        _depth--;
        Keys.Blocks.Count = resting;
        (_began, _kept, _readOnly, Keys.NoTouch) = (began, Save(), readOnly, noTouch);
        _elements.AreValuesRead = areValuesRead;
        if (isDone && session.TracksReads)
        {
            Reads.Add(command, args);
        }

        return isDone;
    }

    /// <summary>Runs a handler. Whatever it throws while it reads a damaged bundle is a failure of the store, not of its module.</summary>
    public Reply Run(CommandSpec command, scoped in CommandCall call)
    {
        try
        {
            return command.Run(call);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or LargeResultException or WriteLimitException) &&
            Keys.Blocks.FindDamaged(_data) is { } name)
        {
            throw ElementBundle.FailureOf(name);
        }
    }

    /// <summary>The handler of a single command, or of one in a transaction, is about to run.</summary>
    public void BeginCommand(CommandSpec command, CommandArgs args) =>
        BlindWrites.BeginCommand(command, args, isOfClient: Footprint.IsFollowing && !IsOfMaster);

    /// <summary>The handler of a command has returned.</summary>
    public void EndCommand(CommandSpec command, CommandArgs args)
    {
        _effects.Limit.MayBuild = false;
        _deltas.PassInsertions();
        if (!Footprint.IsFollowing)
        {
            return;
        }

        BlindWrites.EndCommand();
        _leases.EndCommand(command, args);
        Footprint.AddGroupOf(command);

        // Who has found nothing to take, and waits or gives up, keeps nobody else from anything.
        if (_runsCommands || _effects.Records > 0 || !command.Has(CommandFlags.Blocking))
        {
            Footprint.Add(command, args);
        }

        RequireFence();
    }

    /// <summary>Notes the coordination that the call lacks. Its data comes first, so that it holds no lock while fetching.</summary>
    public void RequireFence()
    {
        if (Needs.IsEmpty)
        {
            Footprint.FindMissing(Needs);
        }
    }

    public override void RunElsewhere() => Needs.IsOfThread = true;

    public override bool MayBlock => _ticket is not { TakesLong: false };

    /// <exception cref="WriteLimitException">The call has written too much, or loaded too much to overwrite it.</exception>
    public void CheckWriteLimit()
    {
        _effects.Limit.Check(_effects.Records, _effects.Body.Length);
        if (Direct.IsActive && Needs.IsOfStore && _ticket!.Supplies.Bytes >= WriteLimit)
        {
            throw new WriteLimitException();
        }
    }

    public override void ExpectWrites(long records, long bytes) =>
        _effects.Limit.Check(_effects.Records + records, _effects.Body.Length + bytes);

    public override ResultBuilder Replace(Key key) => _result.Begin(key, mayBuild: !_runsCommands && _ticket is { Reservation: null });

    /// <summary>Replaces a key by a hidden one with the commit. The call must not use either of them afterwards.</summary>
    /// <param name="result">The hidden key.</param>
    /// <param name="key">The client's key.</param>
    /// <param name="digest">The digest that the hidden key had before this call.</param>
    /// <param name="deadline">The key's new expiry time.</param>
    public void Publish(Key result, Key key, ulong digest, long deadline)
    {
        KeyEntry entry = Keys.ForWrite(key);
        if (_types.Single is { } single)
        {
            _values.Remove(entry, single.Kind);
        }

        // Also if it is empty here: a replica may have elements whose removal is still on its way.
        entry.Elements ??= new Collection(_types);
        VersionVector deleted = _elements.Clear(entry);
        Expiry.NoteCreated(entry);
        _elements.ReplaceFinalRemovals(entry, Find(result)!);
        if (Needs.IsEmpty && !_data.Moves.TryAddReplicated(entry.Partition, isOfPeer: false))
        {
            Needs.Obstacle = _data.Moves;
        }

        if (Needs.IsEmpty)
        {
            KeyEntry built = Find(result)!;
            _effects.Touch(built);
            PublishRecord record = _deltas.Publish(built, entry, deleted, digest, deadline);
            Publication = new Publication(_data, _context, _reader, record, built, entry);
        }
    }

    /// <summary>The call has written a key, which a node that only caches it must keep until the owners have the write.</summary>
    public void NoteWritten(KeyEntry entry) => _presence.NoteWritten(entry, Dot.Stamp);

    /// <remarks>Until a call reads directly, its allowance limits what is loaded for it.</remarks>
    public override long HeldBytes(Key key) => !Direct.IsActive || Find(key) is not { Elements: { } elements } ? 0
        : elements.IsPaged ? (2 * ElementPageCache.BytesAtLeast) + elements.AverageBytes
        : elements.Cost;

    /// <summary>Whether a key is too large to be copied within a call.</summary>
    public bool IsLarge(Key key) => SeenUnswept(key) is { } entry && IsLarge(entry);

    private bool IsLarge(KeyEntry entry) =>
        _data.SizeOf(entry) is var (records, bytes) && _data.LargeKeys.IsLarge(records, bytes, _data.Memory.BytesMax);

    public override void TakeBackAll()
    {
        TakeBackTo(_began);
        _kept = _began;
    }

    /// <summary>Undoes what a call did that ends in an error, but for what commands that it ran have written.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void TakeBackFailed()
    {
        if (_kept == default)
        {
            TakeBack();
        }
        else
        {
            TakeBackTo(_kept);
        }
    }

    /// <summary>Undoes everything the call did.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void TakeBack()
    {
        _effects.Undo();
        UndoOutside(kept: 0);
        Flushes.Truncate(0);
        Notices.TakeBackTo(0);
        if (_stream is not null)
        {
            _reader.Streams.Close(_stream);
            _stream = null;
        }
    }

    /// <summary>Notes a key that cannot be answered from here yet.</summary>
    /// <param name="stored">The name under which it is stored.</param>
    public void RequireLease(ReadOnlySpan<byte> stored) => _leases.Require(_data.Identify(stored));

    /// <summary>The name under which a key of the database is stored; good until the next one is asked for.</summary>
    /// <param name="name">What clients call it.</param>
    public ReadOnlySpan<byte> NameOf(ReadOnlySpan<byte> name) => Names.In(Space, name);

    public override Stream CreateScratchFile() => ScratchFiles.Buffer(_data.Scratch!.CreateUnbuffered());

    public override Key OpenToRead(ReadOnlySpan<byte> name) => Open(name, Names.Identify(Space, name), Space, isReadOnly: true);

    public override bool TryOpenUnnamed(ReadOnlySpan<byte> name, out Key key)
    {
        ulong missing = _locks.Of(name) & ~Entered;
        Needs.Shards |= missing;
        key = missing == 0 ? Open(name) : default;
        return missing == 0;
    }

    public override bool Holds(ReadOnlySpan<byte> name) => _presence.IsHere(KeyspaceData.PartitionOf(name));

    public override Stamp StableThrough(Key key) => _context.CompleteThrough(KeyspaceData.PartitionOf(key.Name));

    public override void RenewDot() => _deltas.Renew();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override Key Open(ReadOnlySpan<byte> name) => Open(name, Names.Identify(Space, name), Space);

    /// <summary>Opens a key by the name under which it is stored.</summary>
    public Key OpenStored(ReadOnlySpan<byte> stored) =>
        Open(StoredName.ForClients(stored), _data.Identify(stored), StoredName.SpaceOf(stored));

    private Key Open(ReadOnlySpan<byte> name, scoped in KeyIdentity key, int space, bool isReadOnly = false)
    {
        if (!_data.Reservations.IsEmpty && Session is not null)
        {
            Needs.Obstacle ??= _data.Reservations.Find(name, isWrite: _deltas.Dot != default, _ticket!.Reservation);
        }

        var opened = new Key(this, name, Keys.Open(key, space, isReadOnly));
        if (!_data.RangeSweeps.IsEmpty)
        {
            Ranges.CheckOpened(opened, key.Name);
        }

        if (!_data.HiddenSweeps.IsEmpty && Find(opened) is { Elements.PendingCut: not null } swept &&
            !(IsReading && _moment.IsPast(swept.Deadline)))
        {
            Needs.Obstacle ??= _data.HiddenSweeps.Add(swept);
        }

        return opened;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override KeyType? TypeOf(Key key) => FindLive(key) is { } entry ? _types.TypeOf(entry) : null;

    public override long DeadlineOf(Key key) => FindLive(key)?.Deadline ?? Cell.NoDeadline;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override long Count(Key key, KeyType type)
    {
        KeyEntry? entry = SeenUnswept(key);
        if (entry is null || type.IsSingle)
        {
            return entry?.Value.IsVisible == true ? 1 : 0;
        }

        long count = Ranges.CountOf(entry, type.Kind);
        return count == 0 || type.ElementsExpired is null ? count : count - _elements.CountDue(entry, _moment);
    }

    public override long CountOf(Key key, RecordKind kind) => SeenUnswept(key) is { } entry ? Ranges.CountOf(entry, kind) : 0;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        value = default;
        KeyEntry? entry = SeenUnswept(key);
        if (entry is null)
        {
            return false;
        }

        if (!IsSingle(kind))
        {
            return TryGetElement(entry, kind, element, out value);
        }

        if (!entry.Value.IsVisible)
        {
            return false;
        }

        if (entry.Value.Cell is not null)
        {
            return TryGetWhole(entry, out value);
        }

        value = entry.Value.ToValue();
        return true;
    }

    public override int PagedLength(Key key, RecordKind kind) =>
        IsSingle(kind) && Find(key) is { Value.Cell: not null } entry && SeenUnswept(key) is not null ? _paged.LengthOf(entry) : 0;

    public override ReadOnlySpan<byte> ReadPart(Key key, RecordKind kind, int offset, int limit) =>
        IsSingle(kind) && offset < limit && SeenUnswept(key) is { Value: { Paged: not null } or { Edited: not null } } entry
            ? _paged.Read(entry, offset, limit)
            : base.ReadPart(key, kind, offset, limit);

    public override IReadOnlyList<CellDot> DotsOf(Key key, RecordKind kind, ReadOnlySpan<byte> element)
    {
        Invariant.That(!IsSingle(kind), "only elements are read write by write");
        return SeenUnswept(key) is { } entry && !(entry.Elements?.Hidden?.CountOf(kind) > 0 && Ranges.AwaitSweep(entry))
            ? _elements.DotsOf(entry, kind, element)
            : [];
    }

    public override bool HasAllUpTo(Key key, Dot dot)
    {
        ushort partition = KeyspaceData.PartitionOf(key.Name);
        return _context.Cluster.IsAlone || !_presence.IsHere(partition) || _context.IsApplied(partition, dot);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override bool Put(
        Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options)
    {
        KeyEntry entry = Keys.ForWrite(key, added: IsSingle(kind) ? null : kind);
        if (!IsSingle(kind))
        {
            if (!kind.IsDependent && entry is { IsOrphaned: true, Elements.HasEndedLife: false })
            {
                // They must not attach to the new key.
                _elements.Clear(entry);
            }

            return _elements.Put(entry, kind, element, payload, options);
        }

        if (entry.Elements is { IsVisible: true } or { MayHide: true })
        {
            _elements.Clear(entry);
        }

        return GlanceUse == GlanceUse.Replace && key.Handle is AbsentKey { Replaced: { } replaced } && entry.Value.IsEmpty
            ? _values.Replace(entry, kind, RecordState.From(replaced), payload, options)
            : _values.Put(entry, kind, payload, options);
    }

    public override bool TryEdit(Key key, RecordKind kind, scoped in StringEdit edit)
    {
        if (!IsSingle(kind) || !_edits.TakesEdits(kind, Seen(key)?.Value ?? default))
        {
            return false;
        }

        KeyEntry entry = Keys.ForWrite(key, added: kind);
        Needs.Obstacle ??= IsOfMaster ? null : _edits.FindObstacle(entry, Now);
        ClearHiddenCollection(entry);
        _edits.Edit(entry, kind, edit);
        return true;
    }

    public override bool TryPatch(Key key, RecordKind kind, int offset, ReadOnlySpan<byte> bytes)
    {
        Invariant.That(offset >= 0 && offset <= Limits.ValueBytesMax - bytes.Length, "a patch lies within the longest value");
        if (!IsSingle(kind) || Seen(key) is not { } entry || !_edits.TakesPatch(kind, entry.Value, offset, bytes.Length, out CellDot value))
        {
            return false;
        }

        ClearHiddenCollection(entry);
        _edits.Patch(entry, kind, value, offset, bytes);
        return true;
    }

    /// <summary>Like any write of a value, a partial one deletes a collection that concurrent writes have left under its
    /// name.</summary>
    private void ClearHiddenCollection(KeyEntry entry)
    {
        if (entry.Elements is { IsVisible: true })
        {
            _elements.Clear(entry);
        }
    }

    /// <summary>Patches the value that a write has put, unless that has been replaced or removed since.</summary>
    public void PatchWrite(Key key, RecordKind kind, Dot write, int offset, ReadOnlySpan<byte> bytes, bool setsBits = false)
    {
        if (Find(key) is { } entry && entry.Value.TryGetLive(write, out CellDot value))
        {
            _edits.Patch(entry, kind, value, offset, bytes, setsBits);
        }
    }

    /// <summary>The timestamp of this node's newest increment that a record shows, under any of its origins; zero if there is none.</summary>
    public Stamp LastIncrementOf(Key key, RecordKind kind, ReadOnlySpan<byte> element)
    {
        RecordState state = Seen(key) is not { } entry ? default : IsSingle(kind) ? entry.Value : _elements.StateOf(entry, kind, element);
        return state.IsCounter ? (state.Origin.Node == Origin.Node ? state.Stamp : Stamp.Zero)
            : (state.Cell?.Slots ?? []).Where(slot => slot.IsPresent && slot.Origin.Node == Origin.Node)
                .Aggregate(Stamp.Zero, static (last, slot) => Stamp.Max(last, slot.Updated));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override void Increment(Key key, RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount)
    {
        Invariant.That(kind.Merge is null, "only dotted cells count");
        KeyEntry entry = Keys.ForWrite(key, added: kind);
        if (IsSingle(kind))
        {
            _values.Increment(entry, kind, amount);
        }
        else
        {
            _elements.Increment(entry, kind, element, amount);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override bool Remove(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        SeenUnswept(key) is { } entry &&
        (IsSingle(kind) ? _values.Remove(entry, kind) : _elements.Remove(entry, kind, element));

    public override bool RemoveFinally(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        RemoveFinally(key, kind, element, Stamp.Zero);

    public override bool RemoveFinally(Key key, RecordKind kind, ReadOnlySpan<byte> element, Stamp since)
    {
        Invariant.That(!IsSingle(kind), "final removals are of elements");
        return SeenUnswept(key) is { } entry && _elements.Remove(entry, kind, element, finalSince: since);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override void RemoveAt(Key key, RecordKind kind, ElementCursor walk)
    {
        KeyEntry? entry = SeenUnswept(key);
        Invariant.That(entry is not null, "a walk stands on an element of an existing key");

        // The test for a sealed class does not walk the type hierarchy.
        _elements.RemoveAt(entry, kind, walk as TreeCursor ?? (RecordCursor)walk);
    }

    public override bool HasMissed => !Needs.IsEmpty;

    protected override long RangeTombstoneThreshold(Key key, RecordKind kind) =>
        SeenUnswept(key) is { Elements: not null } entry ? Ranges.ThresholdOf(entry, kind) : long.MaxValue;

    protected override void WriteRangeTombstone(Key key, RecordKind kind, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last, long count) =>
        Ranges.Remove(SeenUnswept(key)!, kind, first, last, count);

    public override bool Amend(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload) =>
        SeenUnswept(key) is { } entry && _elements.Amend(entry, kind, element, payload);

    public override void Memoize(Key key, RecordKind kind, int at, ReadOnlySpan<byte> derived)
    {
        Invariant.That(IsSingle(kind), "only a single record keeps what is computed from it");
        if (Seen(key) is { Value.Edited: { } edited })
        {
            derived.CopyTo(edited.ReadAll().AsSpan(at));
        }
        else if (Seen(key) is { Value: { Payload: byte[] payload, Patched: null, Paged: null } } entry)
        {
            derived.CopyTo(payload.AsSpan(0, entry.Value.Length)[at..]);
            if (Keys.Blocks.BlockOf(entry) is not 0 and uint block &&
                _data.ShardOf(entry.Partition).Blocks.At(block) is var bytes && KeyBlock.IsPlain(bytes))
            {
                derived.CopyTo(KeyBlock.PayloadIn(bytes, entry.Value.Length)[at..]);
            }
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override bool Delete(Key key)
    {
        KeyEntry? entry = Find(key);
        if (entry is null || !(entry.HasContent || entry.Value.IsHiding || entry.Elements is { MayHide: true }))
        {
            return false;
        }

        bool existed = entry.HasContent && !_moment.IsPast(entry.Deadline) && !entry.IsHollow;
        Expiry.DeleteExpired(entry);
        return existed;
    }

    public override bool Discard(Key key)
    {
        bool existed = Delete(key);
        if (!_presence.IsPartial || !Needs.IsEmpty)
        {
            return existed;
        }

        if (_types.Single is { } single && BlindWrites.HasJustOpened(NameOf(key.Name)))
        {
            BlindWrites.Delete(Keys.ForWrite(key), single.Kind);
        }
        else
        {
            Expiry.DeleteMissingPast(key);
        }

        return existed;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override void SetDeadline(Key key, long deadline)
    {
        KeyEntry? entry = SeenUnswept(key);
        if (entry is null)
        {
            // What would have made the key may be what is missing.
            Invariant.That(!Needs.IsEmpty, "only an existing key has a time to live");
            return;
        }

        Expiry.SetDeadline(entry, deadline);
    }

    public override bool SetElementDeadline(Key key, RecordKind kind, ReadOnlySpan<byte> element, long deadline)
    {
        Invariant.That(!IsSingle(kind), "a key that is one record has the key's time to live");
        return SeenUnswept(key) is { } entry && _elements.Expire(entry, kind, element, deadline);
    }

    public override bool TryRename(Key source, Key destination)
    {
        if (!IsAlone || Find(source) is { Elements.HasEndedLife: true })
        {
            return false;
        }

        bool isValue = SeenUnswept(source) is { } entry && _data.LargeKeys.IsMoved(entry.Value.Length, _data.Memory.BytesMax) && ValueMove.CanMove(_data, entry);
        bool isCostlyToCopy = Direct.IsActive && SeenUnswept(source) is { Elements.IsPaged: true, Value.IsVisible: false };
        Collection? elements = SeenUnswept(source) is { Value.IsVisible: false } collection ? collection.Elements : null;
        bool mustMove = isValue || isCostlyToCopy || (elements is not null && _data.LargeKeys.IsMoved(elements, _data.Memory.BytesMax));
        bool mayMove = mustMove || (elements is not null && _data.LargeKeys.IsWorthMoving(elements));

        // Redis replicas get a change key by key, in no order, so a RENAME has to be all of it.
        if (!mayMove || Flushes.HasAny || (_data.HasReplicas && (_runsCommands || !_effects.IsEmpty)) ||
            StoredName.SpaceOf(StoredNameOf(source)) != StoredName.SpaceOf(StoredNameOf(destination)))
        {
            return false;
        }

        KeyEntry from = SeenUnswept(source)!;
        ushort partition = KeyspaceData.PartitionOf(destination.Name);
        if (Needs.IsEmpty && !mustMove && !_data.Moves.TryAddOptional(from.Partition, partition))
        {
            return false;
        }

        if (Needs.IsEmpty && mustMove && !_data.Moves.TryAdd(from.Partition, partition))
        {
            Needs.Obstacle = _data.Moves;
        }

        if (Needs.IsEmpty && isValue)
        {
            KeyEntry to = Keys.ForWrite(destination);
            OnTakeBack(() => Needs.RetargetValues(to, from));
            ValueMove.Apply(_data, _effects, from, to, _deltas.MoveValue(from, to));
        }
        else if (Needs.IsEmpty)
        {
            (KeyEntry to, Collection moved) = (Keys.ForWrite(destination), from.Elements!);
            OnTakeBack(() => Needs.Retarget(moved, from));
            AfterCommit(() => HeadMove.Commit(_data.RangeSweeps, _context.Clears, moved, from, to));
            _deltas.Move(from, to);
            HeadMove.Apply(_data, _effects, from, to);
        }

        return true;
    }

    public override void Copy(Key source, Key destination)
    {
        KeyEntry? from = SeenUnswept(source);
        Invariant.That(from is not null, "only an existing key can be copied");
        if (_paged.TryGetWhole(from, out RecordState value))
        {
            new KeyCopying(this, _elements, _types).Copy(source, from, value, destination);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override ElementCursor Scan(Key key, RecordKind kind, ReadOnlySpan<byte> from, bool reverse) =>
        SeenUnswept(key) is { Elements: not null } entry ? Ranges.Scan(entry, kind, from, reverse) : NoElements.Cursor;

    public override ElementCursor? ScanInserted(Key key, RecordKind kind) =>
        Seen(key) is { Elements: not null } entry ? _elements.ScanInserted(entry, kind) : null;

    public override ElementCursor ScanFrom(Key key, RecordKind kind, ulong position)
    {
        Invariant.That(kind.Order == ElementOrder.ByHash, "only elements ordered by hash have positions");
        return position <= uint.MaxValue && Seen(key) is { Elements: not null } entry
            ? _elements.ScanFrom(entry, kind, ElementSuffix.At(kind, (uint)position))
            : NoElements.Cursor;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override ElementCursor ScanAt(Key key, RecordKind kind, long index) =>
        SeenUnswept(key) is { Elements: not null } entry ? Ranges.ScanAt(entry, kind, index) : NoElements.Cursor;

    public override ElementCursor? Draw(Key key, RecordKind kind) =>
        Seen(key) is { Elements: not null } entry
            ? _elements.Draw(entry, kind, entry.Elements.IsPaged && kind.Order == ElementOrder.ByHash ? _random : Random)
            : null;

    public override long RankOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        SeenUnswept(key) is { Elements: not null } entry ? Ranges.RankOf(entry, kind, element) : 0;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override bool TryStream(
        Key key, RecordKind kind, ElementRange range, ElementAnswer answer, bool mayFollow)
    {
        // Expired elements make the walk as long as live ones.
        if (SeenUnswept(key) is not { Elements: { IsPaged: true } elements } entry || !mayFollow || _runsCommands ||
            range.Count + _elements.CountDue(entry, _moment) <= RunRules.ShortWalk(elements, _data.Runs.Length))
        {
            return false;
        }

        // Even from an end, the stream must not begin with rows that were deleted.
        byte[]? first = key.ScanAt(kind, range.First, range.Reverse) is RecordCursor walk && walk.StepCounted() ? walk.Suffix : null;
        if (Ranges.AwaitSweep(entry) || ScanInserted(key, kind) is not null || !Needs.IsEmpty)
        {
            return false;
        }

        _stream = _reader.Streams.OpenElements(entry, kind, first, range, _moment, answer, _ticket?.Reserving);
        return true;
    }

    public override bool TryStreamValue(Key key, int offset, int limit)
    {
        // A shorter value is worth keeping in memory.
        if (limit - offset <= _data.Memory.WorkingBytes || _runsCommands || !Needs.IsEmpty ||
            SeenUnswept(key) is not { Value.PagedLength: > 0 } entry ||
            (entry.Value.TryGetBase(out CellDot value) && value is { Paged: null, Length: > Limits.LoadedValueBytesMax }))
        {
            return false;
        }

        _stream = _reader.Streams.OpenValue(entry, offset, limit, _ticket?.Reserving);
        return true;
    }

    public override bool TryStreamKeys(ReadOnlySpan<byte> pattern)
    {
        if (_runsCommands || !_presence.HasAll || !_data.HasColdKeys || Flushes.HasAny || Flushes.AwaitsSweep(Space) ||
            _presence.Count(_data, Space).Keys < Limits.StreamedKeysMin)
        {
            return false;
        }

        IEnumerable<ushort> partitions = PartitionSet.All.Members.Where(partition => _presence.IsHere(partition) && _data.CountIn(Space, partition) > 0);
        _stream = _reader.Streams.OpenKeys(Space, partitions, new KeyListFilter(_data, Space, pattern.ToArray(), _moment), _ticket?.Reserving);
        return true;
    }

    /// <summary>Hands over the rest of the answer, if it is to follow.</summary>
    public ReplyStream? TakeStream()
    {
        ReplyStream? stream = _stream;
        _stream = null;
        return stream;
    }

    public override ulong ScanKeys(ulong cursor, long count, KeyVisitor visit)
    {
        if (Flushes.HasEmptied(Space))
        {
            Array.ForEach(Flushes.KeysOf(Space), entry => visit(StoredName.ForClients(entry.Name), _types.TypeOf(entry)!));
            return 0;
        }

        (ulong next, KeyPageRequest? needed) = Flushes.AwaitsSweep(Space) ? default :
            _walk.Visit(Space, cursor, count, _moment, _ticket!.Supplies.KeyPages, ReadsKeysInline, visit);
        Needs.KeyPage ??= needed;
        return next;
    }

    public override ulong ScanCluster(ulong cursor, long count, ReadOnlySpan<byte> pattern, KeyVisitor visit) =>
        !_presence.IsPartial || (_presence.HasAll && cursor == 0 && count == long.MaxValue)
            ? ScanKeys(cursor, count, visit)
            : WalkCluster(Space).Visit(cursor, count, pattern.ToArray(), visit);

    public override long CountClusterKeys(int database) =>
        _presence.HasAll ? CountKeys(database) : WalkCluster(SpaceOf(database)).Count();

    private ClusterWalk WalkCluster(int space) => new(_data, _presence, this, _ticket!.Peers?.Surveys, space, _moment);

    public override byte[]? RandomKey()
    {
        if (!_presence.HasAll)
        {
            return WalkCluster(Space).Draw();
        }

        if (Flushes.HasEmptied(Space))
        {
            return Flushes.KeysOf(Space) is [_, ..] keys ? StoredName.ForClients(keys[Random.Next(keys.Length)].Name).ToArray() : null;
        }

        (byte[]? name, KeyPageRequest? needed) = Flushes.AwaitsSweep(Space) ? default :
            _walk.Draw(Space, _moment, Random, _ticket!.Supplies.KeyPages, ReadsKeysInline, isOnly: !_runsCommands);
        Needs.KeyPage ??= needed;
        return name;
    }

    /// <summary>A call that was parked often reads key rows itself. Otherwise it would keep every page that it has passed, and
    /// each checkpoint would outdate them all.</summary>
    private bool ReadsKeysInline => _ticket?.Supplies.Misses >= CallPages.MissesMax;

    public override void FlushDatabase() => Flushes.Add(Space);

    public override void FlushAll() => Flushes.Add(space: null);

    public override byte[] StoredNameOf(Key key) => Keys.StoredNameOf(key);

    public override KeyWatch? Watch(Key key)
    {
        if (!Needs.IsEmpty)
        {
            return null;
        }

        Shard shard = _data.ShardOf(key.Name);
        var watch = new KeyWatch(StoredNameOf(key), Seen(key) is not null, DeadlineOf(key), shard.EndWatch)
        {
            Digest = DigestOf(key),
        };
        shard.Watches.Add(watch);
        return watch;
    }

    /// <summary>See <see cref="KeyWatch.Digest"/>.</summary>
    public ulong DigestOf(Key key) => Seen(key) is { } entry ? DigestOf(entry) : 0;

    private ulong DigestOf(KeyEntry entry)
    {
        if (entry.Elements is { } elements && Keys.Blocks.BlockOf(entry) != 0)
        {
            elements.DigestSum = new RecordDigests(_types).SumOf(entry);
        }

        return Effects.DigestOf(entry);
    }

    public override void Notify(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name)
    {
        if (Notifies(eventClass))
        {
            Notices.Add(eventClass, eventName, NameOf(name));
        }
    }

    public override bool Notifies(KeyspaceEvents events) => Notices.AreWanted(events);

    public override void NotifySubkeys(
        KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name, IReadOnlyList<byte[]> subkeys)
    {
        if (Notifies(eventClass))
        {
            Notices.AddSubkeys(eventName, NameOf(name).ToArray(), subkeys);
        }
    }

    public override long MemoryBytes(Key key)
    {
        KeyEntry? entry = Find(key);
        return entry is null ? 0
            : Keys.Blocks.BlockOf(entry) is not 0 and uint block ? _data.ShardOf(entry.Partition).Blocks.CostOf(block)
            : entry.Elements is not null || entry.Value.HasPages ? KeySizes.Of(_types, entry)
            : entry.Cost;
    }

    public override void AfterCommit(Action effect) => Notices.Add(effect);

    public override void SyncBeforeReply() => _ticket!.RequiresSync = true;

    public override void OnTakeBack(Action undo) => _undos.Add(undo);

    public override long IdleMilliseconds(Key key) =>
        Find(key) is { } entry ? Math.Max(0, (_now / 1000) - entry.LastUsedSeconds) * 1000 : 0;

    public override void Touch(Key key, long idleMilliseconds) => Keys.Touch(key, idleMilliseconds);

    public override int? FrequencyOf(Key key) => Find(key) is { } entry ? _data.Ledger?.FrequencyOf(entry) : null;

    public override void SetFrequency(Key key, byte frequency) => Keys.SetFrequency(key, frequency);

    /// <summary>The kind with a tag, or null.</summary>
    public RecordKind? KindOf(byte tag) => _types.KindOf(tag);

    /// <summary>Whether a record is visible and within its own deadline.</summary>
    public bool IsSeen(in RecordState state) => state.IsVisible && !_moment.IsPast(state.Deadline);

    /// <summary>Whether readers see an element.</summary>
    public bool IsSeen(ElementTree.Position at) => at.IsPacked || IsSeen(at.Unpacked);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryGetElement(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value) =>
        Ranges.TryGet(entry, kind, element, out value);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryGetWhole(KeyEntry entry, out ElementValue value)
    {
        bool isLoaded = _paged.TryGetWhole(entry, out RecordState whole);
        value = isLoaded ? whole.ToValue() : default;
        return isLoaded;
    }

    private CallSavepoint Save() =>
        _effects.Save() with { Events = Notices.Count, Undos = _undos.Count, Flushes = Flushes.Count };

    private void UndoOutside(int kept)
    {
        for (int i = _undos.Count - 1; i >= kept; i--)
        {
            _undos[i]();
            _undos.RemoveAt(i);
        }
    }

    private void TakeBackTo(CallSavepoint savepoint)
    {
        _effects.UndoTo(savepoint);
        UndoOutside(savepoint.Undos);
        Notices.TakeBackTo(savepoint.Events);
        Flushes.Truncate(savepoint.Flushes);
    }

    /// <summary>Notes the shards of a command's keys that the call has not entered.</summary>
    private bool LacksShards(CommandSpec command, CommandArgs args)
    {
        if (command.Keys is { Finder: null, HasUnnamed: null, First: > 0 } keys && keys.Last == keys.First &&
            keys.First < args.Count && !command.Has(CommandFlags.WholeKeyspace))
        {
            // Mostly the key of the command before: it need not be hashed again.
            KeyIdentity key = Names.Identify(Space, args[keys.First]);
            Names.Hint(key);
            Shard shard = _data.ShardOf(key.Partition);
            Needs.Shards = (1UL << shard.Index) & ~Entered;
            return Needs.Shards != 0;
        }

        var ahead = new KeysAhead(_data);
        Needs.Shards = _locks.Of(command, args, _keyIndexes, ref ahead) & ~Entered;
        return Needs.Shards != 0;
    }

    private bool IsSingle(RecordKind kind) => ReferenceEquals(kind, _types.Single?.Kind);

    /// <summary>The key's entry, or null when the table has none.</summary>
    public static KeyEntry? Find(Key key) => AbsentKey.EntryOf(key);

    /// <summary>The key's entry when a reader sees the key. The call waits until its trimmed ranges are swept.</summary>
    private KeyEntry? Seen(Key key)
    {
        KeyEntry? entry = SeenUnswept(key);
        if (entry is not null)
        {
            Ranges.AwaitSweep(entry);
        }

        return entry;
    }

    /// <summary>The same without waiting, for operations that allow for <see cref="HiddenRanges"/>.</summary>
    private KeyEntry? SeenUnswept(Key key) =>
        FindLive(key) is var entry && entry is { IsDamaged: true, Value.IsVisible: false } ? throw ElementBundle.FailureOf(entry.Name) : entry;

    /// <summary>The same for those who need only the key's type or deadline.</summary>
    private KeyEntry? FindLive(Key key)
    {
        KeyEntry? entry = Find(key);
        if (entry is null || !entry.HasContent)
        {
            return null;
        }

        if (_moment.IsPast(entry.Deadline))
        {
            _expired.Add(entry);
            return null;
        }

        return entry.IsHollow ? null : entry;
    }
}
