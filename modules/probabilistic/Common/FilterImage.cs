using Marekvs.Abstractions;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>The bytes of a Bloom or cuckoo filter in Redis's layout: one sub-filter after the other.</summary>
/// <remarks>The iterator of SCANDUMP and LOADCHUNK is the end of a chunk, plus one.</remarks>
internal sealed class FilterImage((PageArrays Pages, ulong Array, long Bytes)[] subFilters)
{
    /// <summary>Redis replicas get a filter of up to this size whole after each change.</summary>
    private const int ResentBytesMax = 16 * 1024;

    /// <summary>They get a larger one whole whenever the item count has changed by this part of the capacity, because chunks do not carry it.</summary>
    public const int RefreshesPerCapacity = 16;

    public long Bytes { get; } = subFilters.Sum(static subFilter => subFilter.Bytes);

    public string? FindObstacle(bool isStreamed) =>
        !isStreamed && Bytes > Limits.ValueBytesMax - Limits.FilterChunkBytes ? "the filter is too large for one payload; use SCANDUMP" : null;

    /// <returns>The index of the sub-filter with a byte, or -1, and the byte's offset in it.</returns>
    public (int Index, long Offset) Locate(long offset)
    {
        for (int i = 0; i < subFilters.Length && offset >= 0; offset -= subFilters[i++].Bytes)
        {
            if (offset < subFilters[i].Bytes)
            {
                return (i, offset);
            }
        }

        return (-1, 0);
    }

    /// <returns>The chunk after an iterator; null at the end.</returns>
    public byte[]? ReadChunk(Key key, long iterator)
    {
        if (Locate(iterator - 1) is not ( >= 0 and int index, long offset))
        {
            return null;
        }

        byte[] chunk = new byte[Math.Min(Limits.FilterChunkBytes, subFilters[index].Bytes - offset)];
        subFilters[index].Pages.Read(key, subFilters[index].Array, offset, chunk);
        return chunk;
    }

    public void Save(Key key, int index, RdbModuleWriter writer) =>
        writer.WriteString(key, subFilters[index].Bytes, (from, offset, part) => subFilters[index].Pages.Read(from, subFilters[index].Array, offset, part));

    /// <summary>Sends Redis replicas the changed pages, or the whole filter.</summary>
    /// <param name="key">The filter.</param>
    /// <param name="change">What has changed.</param>
    /// <param name="commands">Receives the commands.</param>
    /// <param name="loadChunk">The name of the LOADCHUNK command.</param>
    /// <param name="isMinor">Whether the change of a part leaves the layout as it was, and the item count nearly so.</param>
    public bool Propagate(Key key, KeyChange change, ReplicaCommands commands, string loadChunk, Func<ElementChange, bool> isMinor)
    {
        RecordKind pageKind = key.Type!.Kind;
        if (change.IsNew || Bytes <= ResentBytesMax || key.Type.Rdb!.DescribeObstacle(key, isStreamed: true) is not null ||
            change.Elements.Any(element => element.IsRemoved || (element.Kind != pageKind && (element.PayloadBefore.IsEmpty || !isMinor(element)))))
        {
            return commands.TryRestore(key);
        }

        foreach (ElementChange page in change.Elements.Where(element => element.Kind == pageKind && element.Name.Length == SketchRecords.PageNameBytes))
        {
            long start = 0;
            foreach ((PageArrays pages, ulong array, long bytes) in subFilters)
            {
                long offset = SketchRecords.IndexIn(page.Name) * pages.Stride;
                if (array == SketchRecords.IdIn(page.Name) && offset < bytes)
                {
                    byte[] chunk = new byte[Math.Min(pages.Stride, bytes - offset)];
                    page.Payload.Span[..Math.Min(page.Payload.Length, chunk.Length)].CopyTo(chunk);
                    commands.Begin(loadChunk, key).Add(start + offset + chunk.Length + 1).Add(chunk);
                }

                start += bytes;
            }
        }

        return true;
    }
}
