using System.Buffers.Binary;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Tags;

[assembly: MarekvsPlugin(typeof(TagsModule), typeof(TagIndexer), typeof(TagSearch))]

namespace Tags;

// TAG.FIND value: the hashes whose field "tag" has that value, in the whole cluster.
public sealed class TagsModule(IScatterGather cluster) : IModule
{
    public string Name => "tags";

    public void Register(IModuleRegistry registry) => registry.AddCommands(new CommandSpec("TAG.FIND", 2, CommandFlags.ReadOnly, KeySpec.None, Find));

    public async Task<List<byte[]>> FindAsync(int database, byte[] tag, CancellationToken cancellation)
    {
        List<byte[]> names = [];
        foreach (byte[] answer in await cluster.QueryAsync("tags", database, tag, cancellation))
        {
            for (var reader = new RecordReader(answer); reader.Remaining > 0;)
            {
                names.Add(reader.ReadBytes(reader.ReadLength()).ToArray());
            }
        }

        return names;
    }

    private Reply Find(in CommandCall call)
    {
        (int database, byte[] tag) = (call.Database, call.Args[1].ToArray());
        return !call.Session.MayReadEveryKey ? Reply.Error("NOPERM TAG.FIND needs access to all keys") : call.ReplyLater(async (reply, cancellation) =>
        {
            List<byte[]> names = await FindAsync(database, tag, cancellation);
            reply.Array(names.Count);
            names.ForEach(name => reply.Bulk(name));
        });
    }
}

// Keeps two rows for each tagged hash: 'k' name -> tag, and 't' length tag name -> nothing.
public sealed class TagIndexer : IChangeSubscriber
{
    public string Name => "tags";

    public static byte[] PrefixOf(ReadOnlySpan<byte> tag)
    {
        byte[] prefix = [(byte)'t', 0, 0, 0, 0, .. tag];
        BinaryPrimitives.WriteInt32BigEndian(prefix.AsSpan(1), tag.Length);
        return prefix;
    }

    public static byte[]? TagOf(Key key) => key.Type?.Fields is { } fields && key.TryGet(fields, "tag"u8, out ElementValue tag)
        ? CountedValue.Read(tag, new byte[CountedValue.ScratchBytes]).ToArray()
        : null;

    public async ValueTask OnChangesAsync(IChangeBatch batch, CancellationToken stopping)
    {
        foreach (ChangeNotice key in batch.Keys)
        {
            byte[] row = [(byte)'k', .. key.Name];
            if (batch.Find(row) is { } old)
            {
                batch.Delete(row);
                batch.Delete([.. PrefixOf(old), .. key.Name]);
            }

            if (await batch.ReadKeyAsync(key.Name, TagOf) is { } tag)
            {
                batch.Put(row, tag);
                batch.Put([.. PrefixOf(tag), .. key.Name], []);
            }
        }
    }
}

// Searches the partitions of one node. Under memory pressure, the running searches give up.
public sealed class TagSearch(IDerivedStorage storage, IMemoryReservations memory) : IQueryHandler, IMemoryConsumer
{
    private int _shortages;

    public string Name => "tags";

    public void OnMemoryPressure(long excessBytes) => Interlocked.Increment(ref _shortages);

    public async Task<byte[]> AnswerAsync(PartitionQuery query, CancellationToken cancellation)
    {
        (byte[] prefix, int shortages, long reserved) = (TagIndexer.PrefixOf(query.Request.Span), _shortages, 0);
        var answer = new RecordWriter();
        try
        {
            foreach (ushort partition in query.Partitions)
            {
                IPartitionView index = await storage.OpenAsync("tags", query.Space, partition, cancellation);
                foreach ((byte[] row, _) in index.Scan(prefix, []).TakeWhile(row => row.Key.AsSpan().StartsWith(prefix)))
                {
                    reserved += shortages == _shortages && memory.TryReserve(row.Length) ? row.Length : throw new QueryException("OOM too many results");

                    // The key or its field may have expired, and not be removed yet.
                    byte[] name = row[prefix.Length..];
                    if (await index.ReadKeyAsync(name, TagIndexer.TagOf) is { } tag && query.Request.Span.SequenceEqual(tag))
                    {
                        answer.WriteLength(name.Length);
                        answer.WriteBytes(name);
                    }
                }
            }

            return answer.ToArray();
        }
        finally
        {
            memory.Release(reserved);
        }
    }
}
