namespace Marekvs.Host.Resp;

/// <summary>A queue of bytes on disk.</summary>
internal interface ISpillQueue : IDisposable
{
    long Length { get; }

    /// <returns>How many of the bytes the disk has taken.</returns>
    int Append(ReadOnlySpan<byte> bytes);

    /// <summary>Fills a buffer with the oldest bytes, and removes them.</summary>
    void Take(Span<byte> target);
}
