namespace Marekvs.Storage.Engine.Redo;

/// <summary>The last run of removed elements that a walk of a <see cref="StagedKey"/> has begun with. Later walks jump over it, or each pop
/// would pass all earlier ones.</summary>
/// <param name="reverse">The direction of those walks.</param>
internal sealed class StagedGap(bool reverse)
{
    // Suffixes. Nothing is visible from the first up to the second.
    private byte[] _start = [];
    private byte[] _end = [];

    /// <summary>The suffix at which a walk from some other one can begin.</summary>
    public byte[] Skip(byte[] from) => Contains(from) ? _end : from;

    /// <summary>A walk has found nothing between two suffixes.</summary>
    public void Note(byte[] from, byte[] found) => (_start, _end) = (Contains(from) ? _start : from, found);

    /// <summary>An element has become visible.</summary>
    public void Fill(ReadOnlySpan<byte> suffix) => _end = Contains(suffix) ? suffix.ToArray() : _end;

    private bool Contains(ReadOnlySpan<byte> suffix) =>
        reverse ? suffix.SequenceCompareTo(_start) <= 0 && suffix.SequenceCompareTo(_end) > 0 : suffix.SequenceCompareTo(_start) >= 0 && suffix.SequenceCompareTo(_end) < 0;
}
