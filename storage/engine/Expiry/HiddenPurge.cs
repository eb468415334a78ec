using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// One pass that purges the hidden elements of a collection. While a member is absent, the life that it can know stays
/// whole and later ones go, so a key that is reused does not grow. A first pass then finds the end of that life.
/// </summary>
internal sealed class HiddenPurge
{
    private readonly CausalContext _context;
    private readonly KeyEntry _entry;
    private readonly Stamp _known;
    private readonly long _through;
    private readonly Stamp _cut;
    private bool _isSurveying;
    private bool _isKnown;
    private bool _keepsSome;

    // The first life to end after the absent members' knowledge, and the last one that they know an element of.
    private Stamp _firstEnd = Stamp.Latest;
    private Stamp _knownEnd;

    public HiddenPurge(KeyspaceData data, CausalContext context, ColdReader reader, KeyEntry entry)
    {
        (_context, _entry, _known, _cut) = (context, entry, context.AbsentKnowThrough, entry.Elements!.Register.Cut);
        (_through, _isSurveying) = (context.ReapedThroughOf(entry), _known != Stamp.Zero);
        var ranges = new KeyRange(data, reader);
        Sweep = new KeySweep(data, reader, entry, record => ranges.IsOther(record.Suffix) ? null : Filter(record.State));

        // Whatever is hidden from now on sets it again, and so does the end of an incomplete pass.
        entry.Elements.MayHide = false;
    }

    public KeySweep Sweep { get; }

    /// <summary>Whether the members and the key are as they were at its start.</summary>
    public bool IsValid => _context.ReapedThroughOf(_entry) >= _through && _context.AbsentKnowThrough == _known &&
        _entry.Elements is { PendingCut: null } elements && elements.Register.Cut >= _cut;

    /// <summary>After the last step: what is left waits for the members that can know this stamp; null if it does not.
    /// </summary>
    public Stamp? RetainedSince { get; private set; }

    /// <returns>Whether there are more steps.</returns>
    public bool Step(CallEffects effects)
    {
        _context.NoteReaped(_entry.Partition);
        Sweep.Remove(effects);
        if (!Sweep.IsDone || _isSurveying)
        {
            if (Sweep.IsDone)
            {
                _isSurveying = false;
                Sweep.Rewind();
            }

            return true;
        }

        Collection elements = _entry.Elements!;
        bool isSettled = elements.Register.Cut == _cut && _cut.UnixMilliseconds < _through;
        elements.MayHide |= _keepsSome;
        elements.PurgeDue = elements.Register.Cut.UnixMilliseconds;
        RetainedSince = isSettled && _keepsSome && _isKnown ? _known : null;
        if (isSettled && !_keepsSome && elements.Register.IsHiding)
        {
            effects.SetRegister(_entry, elements.Register.Purged());
            elements.Oldest = Stamp.Max(elements.Oldest, new Stamp(_cut.Value + 1));
        }

        if (elements is { IsVisible: false, MayHide: false, Register.IsEmpty: true })
        {
            effects.EmptyElements(_entry);
        }

        return false;
    }

    /// <summary>Ends it before its last step.</summary>
    public void Abandon() => _entry.Elements?.MayHide = true;

    private RecordState? Filter(in RecordState state)
    {
        if (state.Cell is not { HiddenThrough.Value: > 0 } cell)
        {
            return null;
        }

        if (_isSurveying)
        {
            _isKnown |= cell.Oldest <= _known;
            _firstEnd = cell.HiddenThrough > _known ? Stamp.Min(_firstEnd, cell.HiddenThrough) : _firstEnd;
            _knownEnd = cell.Newest <= _known ? Stamp.Max(_knownEnd, cell.HiddenThrough) : _knownEnd;
            return null;
        }

        bool stays = cell.Cut.UnixMilliseconds >= _through || (_isKnown && cell.Oldest <= Stamp.Max(_firstEnd, _knownEnd));
        _keepsSome |= stays;
        return stays ? null : state.Purged();
    }
}
