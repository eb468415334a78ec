using Marekvs.Abstractions.Records;
using Marekvs.Hnsw;

namespace Marekvs.Modules.VectorSets.Exchange;

/// <summary>Private changes on top of a graph's rows.</summary>
internal sealed class OverlayRows(IGraphRows? stored, KeyspaceCall call) : IGraphRows, IDisposable
{
    /// <summary>A value has one byte appended, so that an empty entry can stand for a deleted row.</summary>
    private readonly ScratchMap _changes = new(call.WorkingBytes / 2, call.CreateScratchFile);

    public byte[]? Find(ReadOnlySpan<byte> key) => _changes.Find(key) switch
    {
        null => stored?.Find(key),
        [] => null,
        [.. var value, _] => value,
    };

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => _changes.Put(key, [.. value, 0]);

    public void Delete(ReadOnlySpan<byte> key) => _changes.Put(key, []);

    public void Dispose() => _changes.Dispose();
}
