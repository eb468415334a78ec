using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>The keyspace as a handler sees it in the background: it reads any key, and writes only its <see cref="HiddenResult"/>.
/// Its notifications wait for the publication.</summary>
internal sealed class BuildCall(BuildServices services, KeySteps steps, int[] spaces, Random random)
    : BuildReads(services, steps, spaces, random)
{
    private Dot? _dot;

    /// <summary>Unique, but only for names and payloads: the result is published under a later dot.</summary>
    public override Dot Dot => _dot ??= new Dot(Services.Context.Clock.Tick(Now), Origin);

    public HiddenResult? Result { get; private set; }

    /// <summary>What the call that publishes has to do besides.</summary>
    public List<Action<EngineCall>> Notices { get; } = [];

    public override void RenewDot() => _dot = null;

    public override ResultBuilder Replace(Key key)
    {
        Invariant.That(Result is null && Steps.Ticket.Reservation!.Includes(key.Name), "a command replaces one key, which it names");
        return Result = new HiddenResult(Services, Steps, this, HandleOf(key));
    }

    public override KeyType? TypeOf(Key key) => IsResult(key.Handle) ? Read(key, static (_, live) => live.Type) : base.TypeOf(key);

    public override bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        value = default;
        return (!IsResult(key.Handle) || Result!.MayHave(kind, element)) && base.TryGet(key, kind, element, out value);
    }

    public override bool Put(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options)
    {
        bool isNew = !TryGet(key, kind, element, out _);
        if (kind == Services.Data.Types.Single?.Kind && !options.KeepDeadline)
        {
            SetDeadline(key, options.Deadline);
            options = new PutOptions(state: options.State);
        }

        (byte[] name, byte[] value) = (element.ToArray(), payload.ToArray());
        ResultOf(key).Add(kind, name, value.Length, (_, live) => live.Put(kind, name, value, options));
        return isNew;
    }

    public override void Increment(Key key, RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount)
    {
        byte[] name = element.ToArray();
        ResultOf(key).Add(kind, name, payloadBytes: 0, (_, live) => live.Increment(kind, name, amount));
    }

    public override bool Remove(Key key, RecordKind kind, ReadOnlySpan<byte> element)
    {
        byte[] name = element.ToArray();
        return Change(key, kind, name, (_, live) => live.Remove(kind, name));
    }

    /// <summary>Nobody else writes the result, so its removals need not be final.</summary>
    public override bool RemoveFinally(Key key, RecordKind kind, ReadOnlySpan<byte> element) => Remove(key, kind, element);

    public override void RemoveAt(Key key, RecordKind kind, ElementCursor walk) => Remove(key, kind, walk.Element);

    public override bool Amend(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload)
    {
        (byte[] name, byte[] value) = (element.ToArray(), payload.ToArray());
        return Change(key, kind, name, (_, live) => live.Amend(kind, name, value));
    }

    public override bool SetElementDeadline(Key key, RecordKind kind, ReadOnlySpan<byte> element, long deadline)
    {
        byte[] name = element.ToArray();
        return Change(key, kind, name, (_, live) => live.SetElementDeadline(kind, name, deadline));
    }

    public override void SetDeadline(Key key, long deadline) => ResultOf(key).Handle.Deadline = deadline;

    public override bool Delete(Key key)
    {
        bool existed = key.Exists;
        SetDeadline(key, Cell.NoDeadline);
        if (existed)
        {
            ResultOf(key).Write(static (_, live) => live.Delete());
        }

        return existed;
    }

    /// <summary>Does nothing: a published key counts as just used.</summary>
    public override void Touch(Key key, long idleMilliseconds = 0)
    {
    }

    public override bool Notifies(KeyspaceEvents events) => (Services.Notifications.Enabled & events) != 0;

    public override void Notify(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name)
    {
        byte[] stored = StoredNameOf(name);
        Notices.Add(call => call.Notices.Add(eventClass, eventName, stored));
    }

    public override void AfterCommit(Action effect) => Notices.Add(call => call.AfterCommit(effect));

    public override void Copy(Key source, Key destination) => throw Unsupported();

    public override void Memoize(Key key, RecordKind kind, int at, ReadOnlySpan<byte> derived) => throw Unsupported();

    public override void FlushAll() => throw Unsupported();

    protected override void Run(BuildKey key, StepWork work)
    {
        if (IsResult(key))
        {
            Result!.Read(work);
        }
        else
        {
            base.Run(key, work);
        }
    }

    private bool Change(Key key, RecordKind kind, byte[] element, StepWork change)
    {
        HiddenResult result = ResultOf(key);
        bool exists = TryGet(key, kind, element, out _);
        if (exists)
        {
            result.Add(kind, element, payloadBytes: 0, change);
        }

        return exists;
    }

    private bool IsResult(KeyHandle handle) => handle == Result?.Handle;

    private HiddenResult ResultOf(Key key) => IsResult(key.Handle) ? Result! : throw Unsupported();
}
