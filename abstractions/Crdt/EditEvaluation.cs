using System.Collections.Immutable;
using Marekvs.Abstractions.Sketches;

namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// Caches what pending edits make of a base value. It is brought up to date when the string is read, by undoing the
/// edits after the first new one and applying the rest. So joins only insert into the log.
/// </summary>
/// <remarks>The versions of a log share it, and lock it while they use it. It never changes the base value.</remarks>
internal sealed class EditEvaluation
{
    private readonly List<Step> _steps = [];
    private ImmutableList<LoggedEdit>? _edits;
    private CellDot _base;

    // The XOR of the hashes of the hidden edits and of the steps that are not folded.
    private ulong _hash;

    // Takes the place of the base once an edit has added to a sketch. The steps up to then cannot be undone.
    private HyperLogLog? _sketch;
    private int _stepsInSketch;

    // The number of hidden edits before the first step.
    private int _hidden;

    // The number of first steps that are in the base by now. Applying the overlay to them again changes nothing.
    private int _folded;
    private byte[]? _whole;

    public Lock Lock { get; } = new();

    public StringOverlay Overlay { get; private set; } = new();

    public int Length { get; private set; }

    /// <summary>The value under the <see cref="Overlay"/>.</summary>
    public CellDot Base => _sketch is null ? _base : _base with { Paged = null, Patched = null, Payload = _sketch.Memory };

    /// <summary>Evaluates a version of the log.</summary>
    /// <param name="log">The log.</param>
    /// <param name="hidden">How many of its first edits are left out.</param>
    /// <param name="value">The base value; default for none.</param>
    /// <param name="mayRead">Whether missing pages are read on this thread.</param>
    /// <returns>Null, or the bytes of the base that are needed to continue.</returns>
    public Range? Update(EditLog log, int hidden, in CellDot value, bool mayRead)
    {
        bool isReusable = hidden == _hidden && IsSame(value, _base);
        _base = value;
        if (isReusable && ReferenceEquals(_edits, log.Pending))
        {
            return null;
        }

        int kept = isReusable
            ? _folded + CountCommon(log.Pending, hidden, _steps.Count - _folded, index => _steps[_folded + index].Edit.Dot)
            : 0;
        (_edits, _whole) = (null, null);
        if (kept == 0 || kept < _stepsInSketch || !TryUndoTo(kept, log))
        {
            Reset(log, hidden);
        }

        for (int at = hidden + _steps.Count - _folded; at < log.Pending.Count; at++)
        {
            LoggedEdit next = log.Pending[at];
            if (!mayRead && FindMissing(next.Edit) is { } missing)
            {
                return missing;
            }

            Apply(next);
        }

        _edits = log.Pending;
        return null;
    }

    /// <summary>Keeps the steps across a fold of the first ones, so that a long log is not applied again after each of
    /// many folds. It starts over once most steps are folded.</summary>
    /// <param name="before">The old base value.</param>
    /// <param name="after">The new one.</param>
    /// <param name="folded">The edits in between.</param>
    public void Rebase(in CellDot before, in CellDot after, EditLog folded)
    {
        int count = folded.Pending.Count;
        if (_hidden == 0 && _sketch is null && 2 * (_folded + count) <= _steps.Count && IsSame(before, _base) &&
            _steps.GetRange(_folded, count).Select(static step => step.Edit.Dot)
                .SequenceEqual(folded.Pending.Select(static edit => edit.Dot)))
        {
            (_base, _folded, _hash, _edits) = (after, _folded + count, _hash ^ folded.Hash, null);
        }
    }

    /// <summary>Whether two dots have the same bytes, in whatever form.</summary>
    public static bool IsSame(in CellDot left, in CellDot right) =>
        left.Dot == right.Dot && left.Length == right.Length && left.PatchDigest == right.PatchDigest &&
        (left.State != DotState.LiveUnion || left.Payload.Span.SequenceEqual(right.Payload.Span));

    /// <summary>The length of the common prefix of the shown edits and a sorted list, if one is a subset of the other.
    /// </summary>
    public static int CountCommon(ImmutableList<LoggedEdit> edits, int hidden, int count, Func<int, Dot> dotAt)
    {
        (int low, int high) = (0, Math.Min(count, edits.Count - hidden));

        // Usually an edit was added at the end.
        for (int probe = high; low < high; probe = (low + high + 1) / 2)
        {
            (low, high) = dotAt(probe - 1) == edits[hidden + probe - 1].Dot ? (probe, high) : (low, probe - 1);
        }

        return low;
    }

    /// <summary>Reads bytes up to the end of their page.</summary>
    public ReadOnlySpan<byte> Read(int offset, int end)
    {
        end = Math.Min(end, offset - (offset % ValuePage.Size) + ValuePage.Size);
        if (_sketch is null && end <= _base.Length)
        {
            return Overlay.Over(ReadBase(offset, end), offset);
        }

        byte[] part = new byte[end - offset];
        CopyTo(offset, part);
        return part;
    }

    /// <summary>The whole string. A short one is kept until the next change.</summary>
    public byte[] ReadAll()
    {
        byte[]? whole = _whole;
        if (whole is null)
        {
            CopyTo(0, whole = GC.AllocateUninitializedArray<byte>(Length));
            _whole = Length <= Limits.ValuePageBytes ? whole : null;
        }

        return whole;
    }

    /// <summary>Fills a buffer from an offset on, with zeros behind the end.</summary>
    public void CopyTo(int offset, Span<byte> target)
    {
        while (!target.IsEmpty)
        {
            Span<byte> part = target[..Math.Min(target.Length, ValuePage.Size - (offset % ValuePage.Size))];
            ReadOnlySpan<byte> stored = ReadBase(offset, offset + part.Length);
            stored.CopyTo(part);
            part[stored.Length..].Clear();
            Overlay.ApplyTo(part, offset);
            offset += part.Length;
            target = target[part.Length..];
        }
    }

    /// <summary>The ranges that the shown edits from an index on have written.</summary>
    /// <param name="first">The index.</param>
    /// <param name="gapsBefore">Up to where the gaps that they filled with zeros count too.</param>
    /// <returns>Null if one of them adds to a sketch, which can move all its bytes.</returns>
    public List<Range>? RangesFrom(int first, int gapsBefore)
    {
        List<Range> ranges = [];
        foreach (Step step in _steps.Skip(_folded + first))
        {
            if (step.Edit.Edit.Kind == EditKind.AddToSketch)
            {
                return null;
            }

            (int from, int to) = (step.Written.Start.Value, step.Written.End.Value);
            if (step.LengthBefore < Math.Min(from, gapsBefore))
            {
                ranges.Add(step.LengthBefore..Math.Min(from, gapsBefore));
            }

            // An edit without bytes may have made the string longer.
            from = Math.Clamp(to - 1, 0, from);
            if (ranges is [.., Range last] && last.End.Value == from)
            {
                ranges[^1] = last.Start..to;
            }
            else
            {
                ranges.Add(from..to);
            }
        }

        return ranges;
    }

    private ReadOnlySpan<byte> ReadBase(int offset, int end)
    {
        end = Math.Min(end, _sketch?.Bytes.Length ?? _base.Length);
        return offset >= end ? default
            : _sketch is not null ? _sketch.Bytes[offset..end]
            : _base.Paged is { } paged ? paged.Read(offset, end)
            : _base.Payload.Span[offset..end];
    }

    /// <returns>False if the remaining steps are not the first edits of the log after all.</returns>
    private bool TryUndoTo(int kept, EditLog log)
    {
        if (kept < _steps.Count)
        {
            Overlay.UndoTo(_steps[kept].Savepoint);
            Length = _steps[kept].LengthBefore;
            for (int i = kept; i < _steps.Count; i++)
            {
                _hash ^= _steps[i].Edit.Hash;
            }

            _steps.RemoveRange(kept, _steps.Count - kept);
        }

        ulong expected = _hash;
        for (int i = _hidden + kept - _folded; i < log.Pending.Count; i++)
        {
            expected ^= log.Pending[i].Hash;
        }

        return expected == log.Hash;
    }

    private void Reset(EditLog log, int hidden)
    {
        _steps.Clear();
        _folded = 0;
        (_sketch, _stepsInSketch, _hidden, Overlay, Length) = (null, 0, hidden, new StringOverlay(), _base.Length);
        _hash = log.Pending.Take(hidden).Aggregate(0UL, static (hash, edit) => hash ^ edit.Hash);
    }

    private Range? FindMissing(scoped in StringEdit edit)
    {
        (int from, int to) = edit.Kind switch
        {
            EditKind.AddToField => ((int)(edit.Offset / 8), (int)edit.End),
            EditKind.AddToSketch when Length <= Limits.LoadedValueBytesMax => (0, Length),
            _ => (0, 0),
        };
        return _sketch is null && _base.Paged?.IsMissing(from, to) == true ? from..to : null;
    }

    private void Apply(LoggedEdit logged)
    {
        StringEdit edit = logged.Edit;
        var step = new Step(logged, Overlay.Savepoint, Length, Written: default);
        Range written = 0..0;
        try
        {
            if (edit.Kind is EditKind.SetField or EditKind.AddToField)
            {
                written = WriteField(edit);
            }
            else if (edit.Kind == EditKind.AddToSketch)
            {
                AddToSketch(edit);
            }
            else if (edit.Kind == EditKind.Write || edit.Data.Length <= Limits.ValueBytesMax - Length)
            {
                int offset = edit.Kind == EditKind.Write ? (int)edit.Offset : Length;
                Overlay.Write(offset, logged.Bytes.AsMemory(^edit.Data.Length..), mask: default);
                written = offset..(offset + edit.Data.Length);
            }

            _steps.Add(step with { Written = written });
        }
        catch
        {
            // The store failed or memory ran out. The next update starts over.
            _steps.Clear();
            _folded = 0;
            throw;
        }

        Length = Math.Max(Length, written.End.Value);
        _hash ^= logged.Hash;
    }

    private Range WriteField(scoped in StringEdit edit)
    {
        (int at, byte[] bytes) = ((int)(edit.Offset / 8), new byte[edit.Type.BytesAt(edit.Offset)]);
        Int128 value = edit.Number;
        bool fits = true;
        if (edit.Kind == EditKind.AddToField)
        {
            CopyTo(at, bytes);
            fits = edit.Type.TryFit(edit.Type.Read(bytes, edit.Offset) + value, edit.Overflow, out value);
        }

        if (fits)
        {
            Span<byte> mask = stackalloc byte[bytes.Length];
            mask.Clear();
            edit.Type.Write(mask, edit.Offset, -1);
            edit.Type.Write(bytes, edit.Offset, value);
            Overlay.Write(at, bytes, mask);
        }

        return at..(at + bytes.Length);
    }

    /// <summary>A string that is no sketch stays as it is.</summary>
    private void AddToSketch(scoped in StringEdit edit)
    {
        HyperLogLog? sketch = _stepsInSketch == _steps.Count ? _sketch : null;
        if (sketch is null && _steps.Count == 0 && !_base.IsLive)
        {
            sketch = HyperLogLog.Create();
        }
        else if (sketch is null && Length <= Limits.LoadedValueBytesMax)
        {
            byte[] bytes = new byte[Length];
            CopyTo(0, bytes);
            sketch = HyperLogLog.Open(bytes) is { View.IsSound: true } sound ? sound : null;
        }

        if (sketch is not null)
        {
            SketchAdditions.Apply(edit, sketch);
            Overlay = Overlay.Savepoint == 0 ? Overlay : new StringOverlay();
            (_sketch, _stepsInSketch, Length) = (sketch, _steps.Count + 1, sketch.Bytes.Length);
        }
    }

    /// <summary>An applied edit, with the state before it.</summary>
    private readonly record struct Step(LoggedEdit Edit, int Savepoint, int LengthBefore, Range Written);
}
