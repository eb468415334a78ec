using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>The reading half of <see cref="BuildCall"/>: each read locks one key briefly and copies its result.</summary>
internal abstract class BuildReads(BuildServices services, KeySteps steps, int[] spaces, Random random) : KeyspaceCall
{
    private readonly Moment _moment = services.Context.Times.Read();
    private readonly List<Stream> _scratchFiles = [];

    // The keys with long values, so that all parts of one come from the same write.
    private readonly Dictionary<byte[], BuildKey> _longValues = new(BytesComparer.Instance);

    public override long Now => _moment.Now;

    public override long TimeOfDay => _moment.Day;

    public override bool IsOfMaster => steps.Ticket.IsOfMaster;

    public override Random Random => random;

    public override Origin Origin => Services.Context.Origin;

    public override bool IsAlone => Services.Context.Cluster.IsAlone;

    public override long ArrivedThrough => Services.Context.ArrivedThrough;

    public override object? WaitState { get; set; }

    public override int Databases => Services.Data.Databases.Count;

    public override int SpaceOf(int database) => Services.Data.Databases.SpaceOf(database);

    public override int? Database { get; set; }

    public override IReadOnlyList<KeyType> Types => Services.Data.Types.Types;

    public override long KeyCount => Services.Context.Presence.CountKeys(Services.Data);

    public override long WorkingBytes => Services.Data.Memory.WorkingBytes;

    protected BuildServices Services { get; } = services;

    protected KeySteps Steps => steps;

    public override Key Open(ReadOnlySpan<byte> name) => OpenStored(StoredNameOf(name));

    public Key OpenStored(byte[] stored)
    {
        if (!_longValues.TryGetValue(stored, out BuildKey? handle))
        {
            handle = new BuildKey(stored);
            steps.Read(stored, (_, live) => handle.Observe(live));
            if (handle.Value is not null)
            {
                _longValues.Add(stored, handle);
            }
        }

        return new Key(this, StoredName.ForClients(stored), handle);
    }

    public override Stream CreateScratchFile()
    {
        _scratchFiles.RemoveAll(static file => !file.CanRead);
        _scratchFiles.Add(Services.Data.Scratch!.CreateUnbuffered());
        return ScratchFiles.Buffer(_scratchFiles[^1]);
    }

    /// <summary>Deletes the files that the handler has left open, without writing their buffers.</summary>
    public void DeleteScratchFiles() => _scratchFiles.ForEach(static file => file.Dispose());

    public override byte[] StoredNameOf(Key key) => HandleOf(key).Name;

    public override KeyType? TypeOf(Key key) => HandleOf(key).Type;

    public override long DeadlineOf(Key key) => HandleOf(key).Deadline;

    public override long Count(Key key, KeyType type) => Read(key, (_, live) => live.Count(type));

    public override long CountOf(Key key, RecordKind kind) => Read(key, (_, live) => live.CountOf(kind));

    public override bool HasAllUpTo(Key key, Dot dot) => !key.Exists || Read(key, (_, live) => live.HasAllUpTo(dot));

    public override long MemoryBytes(Key key) => Read(key, static (call, live) => call.MemoryBytes(live));

    /// <remarks>A cursor has a batch and its last element, in a buffer that grows by doubling.</remarks>
    public override long HeldBytes(Key key) => 2 * (Math.Min(Services.BatchBytes, MemoryBytes(key)) + HandleOf(key).AverageBytes);

    public override long IdleMilliseconds(Key key) => Read(key, static (call, live) => call.IdleMilliseconds(live));

    public override int? FrequencyOf(Key key) => Services.Data.Ledger?.FrequencyOf(entry: null);

    public override bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        byte[] name = element.ToArray();
        (byte[]? payload, bool hasCounter, CounterSum worth, long deadline, Dot dot) = Read(key, (_, live) =>
            live.TryGet(kind, name, out ElementValue found)
                ? (found.Payload.ToArray(), found.HasCounter, found.CounterWorth, found.Deadline, found.Dot)
                : default);
        value = new ElementValue(payload, hasCounter, worth, deadline, dot);
        return payload is not null;
    }

    public override int PagedLength(Key key, RecordKind kind) =>
        kind == Services.Data.Types.Single?.Kind ? HandleOf(key).Value?.Length ?? 0 : 0;

    public override ReadOnlySpan<byte> ReadPart(Key key, RecordKind kind, int offset, int limit)
    {
        if (PagedLength(key, kind) == 0)
        {
            return base.ReadPart(key, kind, offset, limit);
        }

        byte[] part = new byte[Math.Min(limit - offset, Limits.ValuePartBytes)];
        Run(HandleOf(key), (_, live) => BuildKey.ReadPart(live, kind, offset, part));
        return part;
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
        return Walk(key, kind, live => live.Scan(kind, first, reverse), reverse);
    }

    public override ElementCursor ScanFrom(Key key, RecordKind kind, ulong position) => Walk(key, kind, live => live.ScanFrom(kind, position));

    public override ElementCursor ScanAt(Key key, RecordKind kind, long index) => Walk(key, kind, live => live.ScanAt(kind, index));

    public override ElementCursor? Draw(Key key, RecordKind kind) =>
        CountOf(key, kind) is > 0 and long count && ScanAt(key, kind, random.NextInt64(count)) is var walk && walk.MoveNext() ? walk : null;

    public override bool TryStream(Key key, RecordKind kind, ElementRange range, ElementAnswer answer, bool mayFollow) => false;

    public override void AwaitArrivals() => throw Unsupported();

    public override ulong ScanKeys(ulong cursor, long count, KeyVisitor visit) => throw Unsupported();

    public override byte[]? RandomKey() => throw Unsupported();

    public override KeyWatch? Watch(Key key) => throw Unsupported();

    protected static InvariantException Unsupported() => new("a command with a large result only reads keys and writes that result");

    protected static BuildKey HandleOf(Key key) => (BuildKey)key.Handle;

    protected byte[] StoredNameOf(ReadOnlySpan<byte> name) => StoredName.Of(spaces[Database!.Value], name.ToArray());

    /// <returns>The default value for a key that was absent when it was opened.</returns>
    protected T? Read<T>(Key key, Func<EngineCall, Key, T> read)
    {
        T? result = default;
        Run(HandleOf(key), (call, live) => result = read(call, live));
        return result;
    }

    protected virtual void Run(BuildKey key, StepWork work)
    {
        bool matches = true;
        if (key.Type is not null)
        {
            steps.Read(key.Name, (call, live) =>
            {
                if (matches = key.Matches(live))
                {
                    work(call, live);
                }
            });
        }

        // A key that the command does not name, as one of SORT's patterns, is not reserved and may change.
        if (!matches && steps.Ticket.Reservation!.Includes(StoredName.ForClients(key.Name)))
        {
            throw new KeyChangedException();
        }
    }

    private BatchCursor Walk(Key key, RecordKind kind, Func<Key, ElementCursor> start, bool reverse = false)
    {
        BuildKey handle = HandleOf(key);
        return new BatchCursor(work => Run(handle, work), kind, start, reverse, Services.BatchBytes);
    }
}
