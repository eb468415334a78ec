using System.Buffers.Binary;
using System.Collections.ObjectModel;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;

namespace Marekvs.Modules.RedisReplication.Sharding;

/// <summary>The snapshots of all sources, one after the other. Each is of one moment on its node.</summary>
internal sealed class GatheredSnapshot : IDataSnapshot
{
    private readonly (ShareReader Reader, SharePart First)[] _sources;

    private GatheredSnapshot((ShareReader Reader, SharePart First)[] sources) => _sources = sources;

    /// <summary>For each source, the offset of its snapshot in its feed.</summary>
    public long[] Offsets => Array.ConvertAll(_sources, static source => BinaryPrimitives.ReadInt64LittleEndian(source.First.Bytes.Span));

    public long Keys { get; private set; }

    /// <summary>Empty: each source logs what it leaves out.</summary>
    public IReadOnlyDictionary<string, long> LeftOut => ReadOnlyDictionary<string, long>.Empty;

    /// <summary>Lets all sources take their snapshots at once.</summary>
    /// <param name="sources">For each a new reader, and the ID of the feed that continues the snapshot, or empty.</param>
    /// <param name="isForValkey">Whether a Valkey reads it.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async Task<GatheredSnapshot> TakeAsync(IEnumerable<(ShareReader Reader, string Feed)> sources, bool isForValkey, CancellationToken cancellation)
    {
        List<(ShareReader Reader, string Feed)> all = [.. sources];
        try
        {
            return new GatheredSnapshot(await Task.WhenAll(all.Select(source => OpenAsync(source.Reader, source.Feed, isForValkey, cancellation))));
        }
        catch
        {
            all.ForEach(static source => source.Reader.Dispose());
            throw;
        }
    }

    public void WriteTo(RdbFileWriter file, Func<FileStream> openScratch, CancellationToken cancellation)
    {
        foreach ((ShareReader reader, SharePart first) in _sources)
        {
            SharePart part = first with { Bytes = first.Bytes[sizeof(long)..] };
            while (!part.IsLast)
            {
                Task<SharePart> next = reader.ReadAsync(cancellation);
                file.AppendFragment(part.Bytes.Span);
                part = next.GetAwaiter().GetResult();
            }

            Keys += part.Progress;
            reader.Dispose();
        }
    }

    public void Dispose() => Array.ForEach(_sources, static source => source.Reader.Dispose());

    private static async Task<(ShareReader Reader, SharePart First)> OpenAsync(ShareReader reader, string feed, bool isForValkey, CancellationToken cancellation)
    {
        await reader.OpenSnapshotAsync(feed, isForValkey, cancellation);
        while (true)
        {
            if (await reader.ReadAsync(cancellation) is { Bytes.IsEmpty: false } first)
            {
                return (reader, first);
            }
        }
    }
}
