using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The keyspace as the handler of a sliced command sees it: writes go to the redo file and change nothing yet.</summary>
internal class SlicedCall(SliceServices services, SliceRunner slices, int[] spaces, Random random, RedoWriter redo, CallNotices notices)
    : SlicedValueReads(services, slices, spaces, random)
{
    private readonly HashSet<byte[]> _discarded = new(SuffixComparer.Instance);
    private readonly HashSet<byte[]> _deleted = new(SuffixComparer.Instance);
    private Dot? _dot;

    /// <summary>Unique, but only for names and payloads: each slice is written under a later dot.</summary>
    public override Dot Dot => _dot ??= new Dot(Services.Context.Clock.Tick(Now), Origin);

    /// <summary>Whether the handler has called <see cref="RunAgainAfterSlices"/>.</summary>
    public bool RunsAgain { get; private set; }

    public CallNotices Notices => notices;

    /// <summary>Runs on the client's thread once its reply is written.</summary>
    public Action? AfterReply { get; set; }

    /// <summary>Before the first write, says how many keys are written, if the command does not name them.</summary>
    public void ExpectKeys(int count) => redo.ExpectKeys(count);

    public override void RunAgainAfterSlices() => RunsAgain = true;

    public override void RenewDot() => _dot = null;

    public override bool Put(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options)
    {
        Writes(key, kind).Put(kind, element, payload, options);
        return true;
    }

    public override void Update(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload) =>
        Writes(key, kind).Update(kind, element, payload);

    public override bool NeedsParts(Key key, RecordKind kind, int length) => ValuePatches.NeedsParts(Services.Data, kind, length);

    public override void PutPart(Key key, RecordKind kind, int offset, ReadOnlySpan<byte> part, int length)
    {
        if (offset == 0)
        {
            // In a frame of its own, or Redis replicas would be sent the value at its full length.
            Put(key, kind, default, part, default);
            redo.Flush();

            // A patch this far beyond the end makes each node keep the value in pages.
            Writes(key, kind).Patch(kind, length - 1, [part.Length == length ? part[^1] : (byte)0]);
        }
        else if (part.ContainsAnyExcept((byte)0))
        {
            Writes(key, kind).Patch(kind, offset, part);
        }
    }

    public override void Increment(Key key, RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount) =>
        Writes(key, kind).Increment(kind, element, amount);

    /// <summary>An increment that does not add up if the file is applied again. The key's reservation keeps this node's other ones away.</summary>
    public void IncrementOnce(Key key, RecordKind kind, byte[] element, CounterSum amount)
    {
        Stamp last = Read(key, (call, live) => call.LastIncrementOf(live, kind, element));
        Writes(key, kind, keepsDeadline: true).IncrementOnce(kind, element, last, amount);
    }

    /// <summary>Gives an element a later deadline, and restores it if it expires before that is applied.</summary>
    public void Extend(Key key, RecordKind kind, ReadOnlySpan<byte> element, in ElementValue value, long deadline) =>
        Writes(key, kind).Extend(kind, element, value, deadline);

    /// <summary>Whether <see cref="Patch"/> can change a key's value. Otherwise it has to be written anew.</summary>
    public bool MayPatch(Key key, PatchKind meaning) => Read(key, (call, live) => call.MayPatch(live, meaning));

    /// <summary>Changes parts of the value that a key has.</summary>
    public void Patch(Key key, RecordKind kind, IEnumerable<(int Offset, ReadOnlyMemory<byte> Bytes)> parts, PatchKind meaning)
    {
        Writes(key, kind).Target(kind, Read(key, static (_, live) => EngineCall.Find(live)?.Value.Dot ?? default));
        foreach ((int offset, ReadOnlyMemory<byte> bytes) in parts)
        {
            Writes(key, kind).Loading(Limits.ValuePageBytes).Patch(kind, offset, bytes.Span, meaning);
        }
    }

    /// <inheritdoc cref="RedoWriter.Prolong"/>
    public void Prolong(Key key, long deadline, Action restore)
    {
        (long old, HandleOf(key).Deadline) = (key.Deadline, deadline);
        redo.Prolong(Writable(key), old, deadline, restore);
    }

    public override bool Remove(Key key, RecordKind kind, ReadOnlySpan<byte> element)
    {
        Writes(key, kind).Remove(kind, element);
        return true;
    }

    public override bool RemoveFinally(Key key, RecordKind kind, ReadOnlySpan<byte> element)
    {
        Writes(key, kind).Remove(kind, element, isFinal: true);
        return true;
    }

    public override void RemoveAt(Key key, RecordKind kind, ElementCursor walk) =>
        Writes(key, kind).Loading(walk.Value.Payload.Length).Remove(kind, walk.Element);

    public override void ClearRange(Key key, RecordKind kind, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        Invariant.That(kind.HasRanges, "ranges of the kind can be removed");
        redo.Range(Writable(key), RedoRange.Encode(kind, from, to));
    }

    public override void SetDeadline(Key key, long deadline) => redo.Writes(Writable(key)).SetDeadline(kind: null, element: default, deadline);

    public override bool SetElementDeadline(Key key, RecordKind kind, ReadOnlySpan<byte> element, long deadline)
    {
        Writes(key, kind).SetDeadline(kind, element, deadline);
        return true;
    }

    public override bool Delete(Key key)
    {
        Transfer(key, destination: default, copies: false, deletes: true);
        return key.Exists;
    }

    /// <summary>Resets the counters of a key slice by slice, and then deletes whatever it holds by that time.</summary>
    public override bool Discard(Key key)
    {
        if (!_discarded.Add(Writable(key)))
        {
            return false;
        }

        if (Read(key, static (call, live) => call.IsCostlyToDiscard(live)))
        {
            for (ElementCursor walk = key.Scan(key.Type!.Kind); walk.MoveNext();)
            {
                if (walk.Value.HasCounter)
                {
                    RemoveAt(key, key.Type.Kind, walk);
                }
            }
        }

        WriteDelete(key, digest: null);
        return key.Exists;
    }

    public override void Copy(Key source, Key destination) => Transfer(source, destination, copies: true, deletes: false);

    public override void Move(Key source, Key destination) => Transfer(source, destination, copies: true, deletes: true);

    public override bool Notifies(KeyspaceEvents events) => notices.AreWanted(events);

    public override void Notify(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name) =>
        notices.Add(eventClass, eventName, StoredNameOf(name));

    public override void NotifySubkeys(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name, IReadOnlyList<byte[]> subkeys)
    {
        if (Notifies(eventClass))
        {
            notices.AddSubkeys(eventName, StoredNameOf(name), subkeys);
        }
    }

    public override void AfterCommit(Action effect) => notices.Add(effect);

    public override bool Amend(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload)
    {
        Writes(key, kind).Amend(kind, element, payload);
        return true;
    }

    public override void Memoize(Key key, RecordKind kind, int at, ReadOnlySpan<byte> derived) => throw Unsupported();

    public override void Touch(Key key, long idleMilliseconds = 0) => throw Unsupported();

    public override void FlushAll() => throw Unsupported();

    /// <summary>The frame for the next write of a record.</summary>
    protected RedoOperations Writes(Key key, RecordKind kind) => Writes(key, kind, keepsDeadline: kind != Services.Data.Types.Single?.Kind);

    private RedoOperations Writes(Key key, RecordKind kind, bool keepsDeadline)
    {
        RequireInUse((kind.Indexed ?? kind).Tag);
        byte[] name = Writable(key);
        return _deleted.Contains(name) ? redo.Writes(name) : redo.Writes(name, keepsDeadline ? key.Deadline : Cell.NoDeadline).Loading(HandleOf(key).AverageBytes);
    }

    /// <summary>Copies a key, deletes it, or both. One pass does both, so that a move deletes exactly what it has copied.</summary>
    private void Transfer(Key source, Key destination, bool copies, bool deletes)
    {
        ulong? digest = deletes && !IsAlone ? Read(source, static (call, live) => call.DigestOf(live)) : null;
        byte[]? observed = digest is null ? null : Writable(source);
        if (copies || observed is not null)
        {
            TransferRecords(source, destination, copies, observed);
        }

        if (source.Deadline != Cell.NoDeadline && copies)
        {
            SetDeadline(destination, source.Deadline);
        }

        if (source.Deadline != Cell.NoDeadline && observed is not null)
        {
            redo.Observed(observed).PersistIfSame(source.Deadline);
        }

        if (deletes)
        {
            WriteDelete(source, digest);
        }
    }

    protected void WriteDelete(Key key, ulong? digest)
    {
        _deleted.Add(Writable(key));
        redo.Delete(Writable(key), digest);
    }

    private void TransferRecords(Key source, Key destination, bool copies, byte[]? observed)
    {
        if (source.Type is { IsSingle: true } single)
        {
            if (LongValueOf(source) is { } large && (!copies || NeedsParts(destination, single.Kind, large.Length)))
            {
                TransferInParts(source, destination, single.Kind, large, copies, observed);
            }
            else if (source.TryGet(single.Kind, default, out ElementValue value))
            {
                Transfer(source, destination, single.Kind, default, value);
            }

            // A collection that the value masks is deleted with it, but not copied.
            copies = false;
        }

        foreach (RecordKind kind in Services.Data.Types.ElementKinds)
        {
            for (ElementCursor walk = source.CountOf(kind) > 0 ? source.Scan(kind) : NoElements.Cursor; walk.MoveNext();)
            {
                Transfer(source, destination, kind, walk.Element, walk.Value);
            }
        }

        void Transfer(Key from, Key to, RecordKind kind, ReadOnlySpan<byte> element, in ElementValue record)
        {
            if (copies)
            {
                CopyRecord(from, to, kind, element, record);
            }

            if (observed is not null)
            {
                redo.Observed(observed).Loading(HandleOf(from).AverageBytes).RemoveIfSame(kind, element, record);
            }
        }
    }

    private void TransferInParts(Key source, Key destination, RecordKind kind, LongValue value, bool copies, byte[]? observed)
    {
        for (int offset = 0; copies && offset < value.Length; offset += Limits.ValuePartBytes)
        {
            PutPart(destination, kind, offset, ReadPart(source, kind, offset, value.Length), value.Length);
        }

        if (observed is not null)
        {
            redo.Observed(observed).RemoveWrite(kind, value.Dot);
        }
    }

    private void CopyRecord(Key source, Key destination, RecordKind kind, ReadOnlySpan<byte> element, in ElementValue value)
    {
        if (value.HasCounter && value.Payload.IsEmpty)
        {
            // The increment must not add up if the file is applied again.
            Remove(destination, kind, element);
        }

        KeyCopying.CopyRecord(source, value, destination, kind, element, source.Type!.IsSingle);
    }

    private static byte[] Writable(Key key)
    {
        SlicedKey handle = HandleOf(key);
        Invariant.That(handle.IsReserved, "a sliced command writes only the keys that its descriptor names");
        return handle.Name;
    }

    private void RequireInUse(byte tag)
    {
        if (Services.Data.Kinds.RefusalOf(tag) is { } refusal)
        {
            throw new SliceRefusedException(refusal);
        }
    }
}
