using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Copies a key into a <see cref="HiddenResult"/>, a batch per step.</summary>
/// <remarks>Peers may write the source meanwhile, and a move deletes it as it is at the publication. So the elements that they
/// write are copied again, the last of them in the step that publishes.</remarks>
internal sealed class KeyCopy(BuildServices services, HiddenResult result, BuildKey source, bool deletesSource)
{
    // These are guarded by the lock of the source's shard.
    private readonly HashSet<byte[]> _written = new(BytesComparer.Instance);
    private readonly CallSupplies _pins = new();
    private long _writtenBytes;
    private Collection? _elements;
    private int _generation;
    private ulong? _valueDigest;

    /// <summary>The stored name of the source.</summary>
    public byte[] Source => source.Name;

    /// <param name="key">The source, as the handler has opened it.</param>
    public void Run(Key key)
    {
        Step(Follow);
        if (source.Type is not { IsSingle: true, Kind: var single })
        {
            Array.ForEach(services.Data.Types.ElementKinds, CopyElements);
            for (int copied = int.MaxValue; services.IsFull(copied, bytes: 0);)
            {
                Step((call, from, to) => copied = CopyWritten(call, from, to, LargeKeyLimits.BatchRecordsMax));
            }
        }
        else if (source.Value is { Length: int length })
        {
            for (int offset = 0; offset < length; offset += Limits.ValuePartBytes)
            {
                result.Append(single, key.ReadPart(single, offset, length), length);
            }
        }
    }

    /// <summary>Completes the copy in the step that publishes it.</summary>
    /// <returns>The source's expiry time.</returns>
    public long Complete(EngineCall call, Key to)
    {
        // Reading the digest also waits until a peer's trim is swept.
        Key from = OpenUnchanged(call);
        ulong current = call.DigestOf(from);
        if (deletesSource && _valueDigest is { } digest && current != digest)
        {
            // A peer has edited a part that may have been copied already.
            throw new KeyChangedException();
        }

        if (source is { Type.IsSingle: true, Value: null })
        {
            from.CopyTo(to);
        }

        CopyWritten(call, from, to, int.MaxValue);
        long deadline = from.Deadline;
        if (deletesSource)
        {
            from.Delete();
        }

        return deadline;
    }

    public void End()
    {
        lock (services.Data.ShardOf(Source).Lock)
        {
            _elements?.Writing -= NoteWritten;
            _pins.Release();
        }
    }

    private void Follow(EngineCall call, Key from, Key to)
    {
        KeyEntry entry = EngineCall.Find(from)!;
        _valueDigest = source.Value is null ? null : call.DigestOf(from);
        if (_elements is null && !source.Type!.IsSingle)
        {
            _pins.Pin(entry);
            (_elements, _generation) = (entry.Elements!, entry.Elements!.Generation);
            _elements.Writing += NoteWritten;
        }
    }

    private void NoteWritten(ReadOnlySpan<byte> suffix)
    {
        if (!services.Data.Types.IsDerived(suffix[0]) && _writtenBytes <= services.Data.Memory.WorkingBytes && _written.Add(suffix.ToArray()))
        {
            _writtenBytes += CostOf(suffix);
        }
    }

    private static int CostOf(ReadOnlySpan<byte> suffix) => (LargeKeyLimits.RecordCost / 4) + suffix.Length;

    private void CopyElements(RecordKind kind)
    {
        bool hasMore;
        lock (services.Data.ShardOf(Source).Lock)
        {
            hasMore = _elements!.CountOf(kind.Tag) > 0;
        }

        for (byte[]? next = hasMore ? [] : null; next is not null;)
        {
            byte[] first = next;
            Step((_, from, to) => next = CopyBatch(from, to, kind, first));
        }
    }

    /// <returns>The name of the next element, or null after the last.</returns>
    private byte[]? CopyBatch(Key from, Key to, RecordKind kind, byte[] first)
    {
        ElementCursor walk = from.Scan(kind, first);
        for ((int count, long bytes) = (0, 0); walk.MoveNext(); count++)
        {
            // A walk cannot resume at an empty name, which stands for the beginning.
            if (services.IsFull(count, bytes) && count > 0 && !walk.Element.IsEmpty)
            {
                return walk.Element.ToArray();
            }

            bytes += walk.Element.Length + walk.Value.Payload.Length;
            KeyCopying.CopyRecord(from, walk.Value, to, kind, walk.Element, isSingle: false);
        }

        return null;
    }

    private int CopyWritten(EngineCall call, Key from, Key to, int countMax)
    {
        byte[][] suffixes = [.. _written.Take(countMax)];
        foreach (byte[] suffix in suffixes)
        {
            RecordKind kind = call.KindOf(suffix[0])!;
            ReadOnlySpan<byte> element = ElementSuffix.NameIn(kind, suffix);
            to.Remove(kind, element);
            if (from.TryGet(kind, element, out ElementValue value))
            {
                KeyCopying.CopyRecord(from, value, to, kind, element, isSingle: false);
            }
        }

        call.AfterCommit(() =>
        {
            _written.ExceptWith(suffixes);
            _writtenBytes -= suffixes.Sum(static suffix => CostOf(suffix));
        });
        return suffixes.Length;
    }

    private void Step(CopyStep step) => result.Write((call, to) => step(call, OpenUnchanged(call), to), Source);

    private Key OpenUnchanged(EngineCall call)
    {
        Key from = call.OpenStored(Source);
        bool isFollowed = _elements is null ||
            (EngineCall.Find(from)?.Elements == _elements && _elements.Generation == _generation &&
                _writtenBytes <= services.Data.Memory.WorkingBytes);
        return isFollowed && source.Matches(from) ? from : throw new KeyChangedException();
    }

    private delegate void CopyStep(EngineCall call, Key from, Key to);
}
