using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>The keyspace as a command without keys sees it: the time, a count, no key.</summary>
/// <param name="data">The data; null while they are being opened.</param>
/// <param name="context">What is applied; null until then.</param>
/// <param name="random">Makes something random; null until then.</param>
/// <param name="time">The clock until then.</param>
internal class OutsideCall(KeyspaceData? data, CausalContext? context, Func<Random>? random, TimeProvider time)
    : KeyspaceCall
{
    private const string NoKeys = "a command whose row names no keys opens none";

    public override long Now => context?.Times.Read().Now ?? time.GetUtcNow().ToUnixTimeMilliseconds();

    public override Dot Dot => throw new InvariantException(NoKeys);

    public override Random Random => random?.Invoke() ??
        throw new InvariantException("a command that runs while data is opened needs no chance");

    public override long KeyCount => data is null ? 0 : context!.Presence.CountKeys(data);

    public override int Databases => data?.Databases.Count ?? DatabasesToBe;

    /// <summary>How many databases there will be once the data is open.</summary>
    public int DatabasesToBe { get; set; } = 16;

    public override long CountKeys(int database) =>
        data is null ? 0 : context!.Presence.Count(data, data.Databases.SpaceOf(database)).Keys;

    public override int SpaceOf(int database) => data?.Databases.SpaceOf(database) ?? database;

    public override IReadOnlyList<KeyType> Types => data?.Types.Types ?? [];

    public override Origin Origin => context?.Origin ?? default;

    public override bool IsAlone => context?.Cluster.IsAlone ?? true;

    public override long ArrivedThrough => context?.ArrivedThrough ?? 0;

    public override void AwaitArrivals() => throw new InvariantException(NoKeys);

    public override object? WaitState
    {
        get => null;
        set => throw new InvariantException("only a command with keys can wait for them");
    }

    public override void RenewDot() => throw new InvariantException(NoKeys);

    public override Key Open(ReadOnlySpan<byte> name) => throw new InvariantException(NoKeys);

    public override KeyType? TypeOf(Key key) => throw new InvariantException(NoKeys);

    public override long DeadlineOf(Key key) => throw new InvariantException(NoKeys);

    public override long Count(Key key, KeyType type) => throw new InvariantException(NoKeys);

    public override long CountOf(Key key, RecordKind kind) => throw new InvariantException(NoKeys);

    public override bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value) =>
        throw new InvariantException(NoKeys);

    public override IReadOnlyList<CellDot> DotsOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        throw new InvariantException(NoKeys);

    public override bool HasAllUpTo(Key key, Dot dot) => throw new InvariantException(NoKeys);

    public override bool Put(
        Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options) =>
        throw new InvariantException(NoKeys);

    public override void Increment(Key key, RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount) =>
        throw new InvariantException(NoKeys);

    public override bool Remove(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        throw new InvariantException(NoKeys);

    public override bool RemoveFinally(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        throw new InvariantException(NoKeys);

    public override void RemoveAt(Key key, RecordKind kind, ElementCursor walk) =>
        throw new InvariantException(NoKeys);

    public override void Memoize(Key key, RecordKind kind, int at, ReadOnlySpan<byte> derived) =>
        throw new InvariantException(NoKeys);

    public override bool Amend(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload) =>
        throw new InvariantException(NoKeys);

    public override bool Delete(Key key) => throw new InvariantException(NoKeys);

    public override void SetDeadline(Key key, long deadline) => throw new InvariantException(NoKeys);

    public override bool SetElementDeadline(
        Key key, RecordKind kind, ReadOnlySpan<byte> element, long deadline) => throw new InvariantException(NoKeys);

    public override void Copy(Key source, Key destination) => throw new InvariantException(NoKeys);

    public override ElementCursor Scan(Key key, RecordKind kind, ReadOnlySpan<byte> from, bool reverse) =>
        throw new InvariantException(NoKeys);

    public override ElementCursor ScanFrom(Key key, RecordKind kind, ulong position) =>
        throw new InvariantException(NoKeys);

    public override ElementCursor ScanAt(Key key, RecordKind kind, long index) => throw new InvariantException(NoKeys);

    public override ElementCursor? Draw(Key key, RecordKind kind) => throw new InvariantException(NoKeys);

    public override long RankOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        throw new InvariantException(NoKeys);

    public override bool TryStream(
        Key key, RecordKind kind, ElementRange range, ElementAnswer answer, bool mayFollow) =>
        throw new InvariantException(NoKeys);

    public override ulong ScanKeys(ulong cursor, long count, KeyVisitor visit) => throw new InvariantException(NoKeys);

    public override void FlushAll() => throw new InvariantException(NoKeys);

    public override KeyWatch? Watch(Key key) => throw new InvariantException(NoKeys);

    public override byte[]? RandomKey() => throw new InvariantException(NoKeys);

    public override void Notify(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name) =>
        throw new InvariantException(NoKeys);

    public override long MemoryBytes(Key key) => throw new InvariantException(NoKeys);

    public override void AfterCommit(Action effect) => effect();

    public override long IdleMilliseconds(Key key) => throw new InvariantException(NoKeys);

    public override void Touch(Key key, long idleMilliseconds) => throw new InvariantException(NoKeys);
}
