using Marekvs.Abstractions.Storage;

namespace Marekvs.Abstractions.Records;

/// <summary>Walks a sorted sequence of elements, which may be read from a scratch file.</summary>
internal sealed class SortedElements(IEnumerable<ScoredElement> elements) : ScoredCursor
{
    private readonly IEnumerator<ScoredElement> _walk = elements.GetEnumerator();

    public static SortedElements None { get; } = new([]);

    public override ReadOnlySpan<byte> Element => _walk.Current.Name;

    public override ulong Position => _walk.Current.Position;

    public override double Score => _walk.Current.Score;

    /// <summary>The failure of a scratch file as an exception that the client gets as an error reply.</summary>
    public static StorageException Failure(IOException cause) =>
        new($"A temporary file failed: {cause.Message}", cause);

    public override bool MoveNext()
    {
        try
        {
            return _walk.MoveNext();
        }
        catch (IOException e)
        {
            throw Failure(e);
        }
    }
}
