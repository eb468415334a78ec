namespace Marekvs.Hnsw;

/// <summary>The rows of one graph. Reads see earlier writes, and the graph may keep an array that it was given.</summary>
public interface IGraphRows
{
    byte[]? Find(ReadOnlySpan<byte> key);

    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    void Delete(ReadOnlySpan<byte> key);
}
