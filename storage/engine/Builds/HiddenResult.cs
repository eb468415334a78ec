using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Builds a large result in a hidden key, one journal entry per batch.</summary>
internal sealed class HiddenResult : ResultBuilder
{
    private readonly BuildServices _services;
    private readonly KeySteps _steps;
    private readonly BuildCall _call;
    private readonly BuildKey _target;
    private readonly Origin _origin;
    private readonly long _startedAt;
    private readonly List<StepWork> _batch = [];
    private readonly HashSet<ulong> _batchNames = [];
    private long _batchBytes;
    private ulong _digest;
    private int _appended;
    private KeyCopy? _copy;

    public HiddenResult(BuildServices services, KeySteps steps, BuildCall call, BuildKey target)
    {
        (_services, _steps, _call, _target, _origin) = (services, steps, call, target, services.Context.Origin);
        _startedAt = call.Now;
        Handle = new BuildKey(HiddenName.Of(KeyRole.Result, target.Name, new Dot(services.Context.Clock.Tick(), _origin)));
    }

    /// <summary>The hidden key. Its expiry time is kept here, and takes effect with the publication.</summary>
    public BuildKey Handle { get; }

    public override Key Key => new(_call, StoredName.ForClients(Handle.Name), Handle);

    /// <summary>Whether the handler has called <see cref="Publish"/>.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Whether the hidden key may exist.</summary>
    public bool IsWritten { get; private set; }

    public override void Expect(long records, long bytes)
    {
    }

    public override void Put(RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload)
    {
        (byte[] name, byte[] value) = (element.ToArray(), payload.ToArray());
        Add(kind, name, value.Length, (_, live) => live.Put(kind, name, value));
    }

    public override void Append(RecordKind kind, ReadOnlySpan<byte> part, int length)
    {
        (int offset, byte[] bytes) = (_appended, part.ToArray());
        _appended += part.Length;
        if (offset == 0)
        {
            Write((_, live) => live.Put(kind, default, bytes));
        }

        if (offset == 0 && part.Length < length)
        {
            // A patch this far beyond the end makes each node keep the value in pages.
            Write((call, live) => Patch(call, live, kind, length - 1, [0]));
        }
        else if (offset > 0 && part.ContainsAnyExcept((byte)0))
        {
            Write((call, live) => Patch(call, live, kind, offset, bytes));
        }
    }

    public override void CopyFrom(Key source) => Copy(source, deletesSource: false);

    public override void MoveFrom(Key source) => Copy(source, deletesSource: true);

    public override void Publish() => IsComplete = true;

    /// <summary>Adds a write of one element to the batch.</summary>
    public void Add(RecordKind kind, byte[] element, int payloadBytes, StepWork write)
    {
        _batch.Add(write);
        _batchNames.Add(HashOf(kind, element));
        _batchBytes += element.Length + payloadBytes;
        if (_services.IsFull(_batch.Count, _batchBytes))
        {
            Flush();
        }
    }

    /// <summary>False if the result lacks an element. That is the usual answer, and it leaves the batch open.</summary>
    public bool MayHave(RecordKind kind, ReadOnlySpan<byte> element)
    {
        bool mayHave = _batchNames.Contains(HashOf(kind, element));
        if (!mayHave && IsWritten)
        {
            byte[] name = element.ToArray();
            _steps.Read(Handle.Name, (_, live) => mayHave = live.TryGet(kind, name, out ElementValue _));
        }

        return mayHave;
    }

    public void Read(StepWork read)
    {
        Flush();
        _steps.Read(Handle.Name, read);
    }

    /// <summary>Commits the batch, and then one more step on the hidden key.</summary>
    /// <param name="write">The step.</param>
    /// <param name="others">The other keys that it opens.</param>
    public void Write(StepWork write, params byte[][] others)
    {
        Flush();
        Commit(write, others);
    }

    /// <summary>Replaces the client's key, and deletes the source of a move, in one journal entry.</summary>
    /// <param name="beforeCommit">Runs last in each run of that step.</param>
    public void Commit(Action<EngineCall> beforeCommit)
    {
        byte[][] others = _copy is null ? [_target.Name] : [_target.Name, _copy.Source];
        Write(
            (call, result) =>
            {
                Key key = call.OpenStored(_target.Name);
                if (key.Exists && _target.Type is null)
                {
                    // The command may depend on its absence.
                    throw new KeyChangedException();
                }

                long deadline = _copy?.Complete(call, result) ?? Handle.Deadline;
                Replace(call, result, key, deadline);
                beforeCommit(call);
            },
            others);
        IsWritten = false;
    }

    /// <summary>Releases what the build holds in memory.</summary>
    public void End() => _copy?.End();

    private static ulong HashOf(RecordKind kind, ReadOnlySpan<byte> element) => XxHash3.HashToUInt64(element, kind.Tag);

    private static void Patch(EngineCall call, Key live, RecordKind kind, int offset, ReadOnlySpan<byte> bytes) =>
        call.PatchWrite(live, kind, EngineCall.Find(live)!.Value.Dot, offset, bytes);

    private void Replace(EngineCall call, Key result, Key key, long deadline)
    {
        if (call.IsLarge(result))
        {
            call.Publish(result, key, _digest, deadline);
            return;
        }

        key.Delete();
        if (result.Exists)
        {
            result.MoveTo(key);
            if (deadline != Cell.NoDeadline)
            {
                key.SetDeadline(deadline);
            }
        }
    }

    private void Copy(Key source, bool deletesSource)
    {
        _copy = new KeyCopy(_services, this, (BuildKey)source.Handle, deletesSource);
        _copy.Run(source);
    }

    private void Flush()
    {
        if (_batch.Count > 0)
        {
            Commit(
                (call, live) =>
                {
                    foreach (StepWork write in _batch)
                    {
                        write(call, live);
                    }
                },
                others: []);
            _batch.Clear();
            _batchNames.Clear();
            _batchBytes = 0;
        }
    }

    private void Commit(StepWork write, byte[][] others)
    {
        ulong digest = 0;
        IsWritten = true;
        _steps.Write([Handle.Name, .. others], (call, live) =>
        {
            // A flush or a peer may have deleted a part, and a publication covers the dots of one origin.
            if (call.DigestOf(live) != _digest || call.Origin != _origin)
            {
                throw new KeyChangedException();
            }

            call.BuildStartedAt = _startedAt;
            write(call, live);
            digest = call.DigestOf(live);
        });
        _digest = digest;
    }
}
