using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>A key of a sliced command has expired, or a peer has deleted or changed it, while it was read. The handler starts over.</summary>
internal sealed class KeyVanishedException : Exception;

/// <summary>The reading half of <see cref="SlicedCall"/>: each read locks one key briefly and copies its result.</summary>
internal abstract class SlicedReads(SliceServices services, SliceRunner slices, int[] spaces, Random random) : KeyspaceCall
{
    private readonly Moment _moment = services.Context.Times.Read();
    private readonly List<Stream> _scratchFiles = [];
    private readonly List<KeyWatch> _watches = [];

    public override bool IsSliced => true;

    public override long Now => _moment.Now;

    public override long TimeOfDay => _moment.Day;

    public override bool IsOfMaster => slices.Ticket.IsOfMaster;

    public override Random Random => random;

    public override Origin Origin => Services.Context.Origin;

    public override bool IsAlone => Services.Context.Cluster.IsAlone;

    public override long ArrivedThrough => Services.Context.ArrivedThrough;

    public override object? WaitState { get; set; }

    public override int Databases => Services.Data.Databases.Count;

    public override int? Database { get; set; }

    public override IReadOnlyList<KeyType> Types => Services.Data.Types.Types;

    public override long KeyCount => Services.Context.Presence.CountKeys(Services.Data);

    public SliceServices Services { get; } = services;

    public override Key Open(ReadOnlySpan<byte> name) => OpenStored(StoredNameOf(name));

    public Key OpenStored(byte[] stored)
    {
        ReadOnlySpan<byte> name = StoredName.ForClients(stored);
        ushort partition = KeyspaceData.PartitionOf(stored);
        var handle = new SlicedKey(stored, slices.Ticket.Reservation!.Includes(name))
        {
            Applied = IsAlone || !Services.Context.Presence.IsHere(partition) ? null : Services.Context.Applied.In(partition),
        };
        slices.Read(handle.Name, (call, live) => (handle.Type, handle.Deadline, handle.IsLarge, handle.AverageBytes) =
            (live.Type, live.Deadline, live.IsLarge, AverageBytesOf(call, EngineCall.Find(live))));
        return new Key(this, name, handle);
    }

    /// <summary>Whether a peer has changed a key since <see cref="ReserveAndOpen"/>, so that its reads may disagree.</summary>
    public bool HasConflict => _watches.Exists(static watch => watch.IsChanged);

    /// <summary>Opens a key that the reservation may not include yet.</summary>
    /// <exception cref="NotStageableException">The reservation's distributed lock does not cover it.</exception>
    public Key ReserveAndOpen(byte[] stored)
    {
        if (slices.Ticket.Reservation!.Lock?.Partitions.Contains(KeyspaceData.PartitionOf(stored)) == false)
        {
            throw new NotStageableException();
        }

        slices.Reserve(StoredName.ForClients(stored).ToArray());
        KeyWatch? watch = null;
        if (!IsAlone)
        {
            slices.Read(stored, (call, live) =>
            {
                if (watch is null && (watch = call.Watch(live)) is not null)
                {
                    _watches.Add(watch);
                }
            });
        }

        Key key = OpenStored(stored);
        HandleOf(key).Watch = watch;
        return key;
    }

    /// <summary>Tells whether a watched key has changed. If not, it will not until the command has ended.</summary>
    public bool ReserveAndFindChanged(KeyWatch watch)
    {
        ReserveAndOpen(watch.Name);
        return watch.HasChangedBy(_moment.Passed);
    }

    /// <summary>The same for a key that is watched at another node.</summary>
    public bool ReserveAndFindChanged(ExpectedKey key) => Read(ReserveAndOpen(key.Name), static (call, live) => call.DigestOf(live)) != key.Digest;

    public int SpaceOf(int database) => spaces[database];

    public byte[] StoredNameOf(ReadOnlySpan<byte> name) => StoredName.Of(SpaceOf(Database!.Value), name.ToArray());

    /// <summary>Reads with all shards locked. From then on all writers wait for the commit, so that no key appears or goes.</summary>
    public T ReadKeyspace<T>(Func<EngineCall, T> read)
    {
        T result = default!;
        slices.Reserve(name: null);
        slices.ReadKeyspace(Database!.Value, (call, _) => result = read(call));
        return result;
    }

    public bool HasElementDeadlines(Key key) => Read(key, static (_, live) => EngineCall.Find(live)?.Elements?.CountOf(StorageKeys.ElementDeadlineTag) > 0);

    /// <summary>The names that <see cref="Key.ScanInserted"/> would visit.</summary>
    public List<byte[]>? ListInserted(Key key, RecordKind kind) => Read(key, (_, live) =>
    {
        ElementCursor? walk = live.ScanInserted(kind);
        List<byte[]>? names = walk is null ? null : [];
        while (walk?.MoveNext() == true)
        {
            names!.Add(walk.Element.ToArray());
        }

        return names;
    });

    public override long WorkingBytes => Limits.WorkingBytes(Services.Data.Memory.BytesMax);

    public override Stream CreateScratchFile()
    {
        _scratchFiles.RemoveAll(static file => !file.CanRead);
        _scratchFiles.Add(Services.Data.Scratch!.CreateUnbuffered());
        return ScratchFiles.Buffer(_scratchFiles[^1]);
    }

    /// <summary>Ends the watches, and deletes the files that the handler has left open, without writing their buffers.</summary>
    public void End()
    {
        _watches.ForEach(static watch => watch.End());
        _scratchFiles.ForEach(static file => file.Dispose());
    }

    public override byte[] StoredNameOf(Key key) => HandleOf(key).Name;

    public override KeyType? TypeOf(Key key) => HandleOf(key).Type;

    public override long DeadlineOf(Key key) => HandleOf(key).Deadline;

    public override bool IsLarge(Key key) => HandleOf(key).IsLarge;

    public override long Count(Key key, KeyType type) => Read(key, (_, live) => live.Count(type));

    public override long CountOf(Key key, RecordKind kind) => Read(key, (_, live) => live.CountOf(kind));

    /// <remarks>What has arrived since the key was opened does not count: a cursor may have passed its place.</remarks>
    public override bool HasAllUpTo(Key key, Dot dot) =>
        !key.Exists || ((dot.Origin == Origin || HandleOf(key).Applied?.Covers(dot) != false) && Read(key, (_, live) => live.HasAllUpTo(dot)));

    public override long MemoryBytes(Key key) => Read(key, static (call, live) => call.MemoryBytes(live));

    /// <remarks>A cursor has a batch and its last element, in a buffer that grows by doubling.</remarks>
    public override long HeldBytes(Key key) => 2 * (Math.Min(Services.SliceBytes, MemoryBytes(key)) + HandleOf(key).AverageBytes);

    public override long IdleMilliseconds(Key key) => Read(key, static (call, live) => call.IdleMilliseconds(live));

    public override int? FrequencyOf(Key key) => key.Exists ? Read(key, static (call, live) => call.FrequencyOf(live)) : Services.Data.Ledger?.FrequencyOf(entry: null);

    public override bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        byte[] name = element.ToArray();
        (byte[]? payload, bool hasCounter, CounterSum worth, long deadline, Dot dot) = Read(key, (_, live) =>
            live.TryGet(kind, name, out ElementValue found) ? (found.Payload.ToArray(), found.HasCounter, found.CounterWorth, found.Deadline, found.Dot) : default);
        value = new ElementValue(payload, hasCounter, worth, deadline, dot);
        return payload is not null;
    }

    public override IReadOnlyList<CellDot> DotsOf(Key key, RecordKind kind, ReadOnlySpan<byte> element)
    {
        byte[] name = element.ToArray();
        return Read(key, (_, live) => live.DotsOf(kind, name).Select(static dot => dot with { Payload = dot.Payload.ToArray() }).ToArray()) ?? [];
    }

    public override long RankOf(Key key, RecordKind kind, ReadOnlySpan<byte> element)
    {
        byte[] name = element.ToArray();
        return Read(key, (_, live) => live.RankOf(kind, name));
    }

    public override ElementCursor Scan(Key key, RecordKind kind, ReadOnlySpan<byte> from, bool reverse)
    {
        byte[] first = from.ToArray();
        return Walk(HandleOf(key), kind, live => live.Scan(kind, first, reverse), reverse);
    }

    public override ElementCursor ScanFrom(Key key, RecordKind kind, ulong position) => Walk(HandleOf(key), kind, live => live.ScanFrom(kind, position));

    public override ElementCursor ScanAt(Key key, RecordKind kind, long index) => Walk(HandleOf(key), kind, live => live.ScanAt(kind, index));

    public override ElementCursor? Draw(Key key, RecordKind kind) =>
        CountOf(key, kind) is > 0 and long count && ScanAt(key, kind, random.NextInt64(count)) is var walk && walk.MoveNext() ? walk : null;

    public override bool TryStream(Key key, RecordKind kind, ElementRange range, ElementAnswer answer, bool mayFollow) => false;

    /// <summary>Does nothing: to wait, the command has to run again as an ordinary call.</summary>
    public override void AwaitTime(long milliseconds)
    {
    }

    public override void AwaitArrivals() => throw Unsupported();

    public override ulong ScanKeys(ulong cursor, long count, KeyVisitor visit) => throw Unsupported();

    public override byte[]? RandomKey() => throw Unsupported();

    public override KeyWatch? Watch(Key key) => throw Unsupported();

    protected static InvariantException Unsupported() => new("a command that runs in slices only reads, puts and removes records");

    protected static SlicedKey HandleOf(Key key) => (SlicedKey)key.Handle;

    /// <returns>The default value for a key that was absent when it was opened.</returns>
    protected T? Read<T>(Key key, Func<EngineCall, Key, T> read)
    {
        T? result = default;
        if (HandleOf(key).Type is not null)
        {
            Run(HandleOf(key), (call, live) => result = read(call, live));
        }

        return result;
    }

    protected ElementCursor Walk(SlicedKey key, RecordKind kind, Func<Key, ElementCursor> start, bool reverse = false) =>
        key.Type is not null ? new SlicedCursor(work => Run(key, work), kind, start, reverse, Services.SliceBytes) : NoElements.Cursor;

    private void Run(SlicedKey key, SliceWork work)
    {
        KeyType? type = null;
        slices.Read(key.Name, (call, live) =>
        {
            type = live.Type;
            work(call, live);
        });

        // Ranks of two versions of a key could send a walk of its staged rows backwards, again and again.
        if ((key.IsReserved && type != key.Type) || key.Watch?.IsChanged == true)
        {
            throw new KeyVanishedException();
        }
    }

    /// <summary>The memory for replacing or removing an element, which may reset a counter.</summary>
    private static int AverageBytesOf(EngineCall call, KeyEntry? entry) => entry?.Elements is { } elements
        ? (int)elements.AverageBytes + (call.ResetBytesOf(entry) > 0 ? LargeKeyLimits.ResetNameCost(entry.Name) : 0)
        : 0;

    /// <summary>A key as it was when the handler opened it.</summary>
    protected sealed class SlicedKey(byte[] name, bool isReserved) : KeyHandle
    {
        public byte[] Name => name;

        public bool IsReserved => isReserved;

        public VersionVector? Applied { get; init; }

        public KeyWatch? Watch { get; set; }

        public KeyType? Type { get; set; }

        public long Deadline { get; set; }

        public bool IsLarge { get; set; }

        /// <summary>Stands in for what a write loads unseen: an element that is removed by name, or hidden siblings.</summary>
        public int AverageBytes { get; set; }
    }
}
