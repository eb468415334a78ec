using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine;

namespace Marekvs.Testing;

/// <summary>A change subscriber that keeps a hash of each key in a derived row, so that any missed change shows.</summary>
public sealed class KeyMirror : IChangeSubscriber
{
    /// <inheritdoc/>
    public string Name => "mirror";

    /// <inheritdoc/>
    public long Version { get; set; }

    /// <inheritdoc/>
    public bool RebuildsAtStart { get; set; }

    /// <summary>Called when a batch has written its rows. It may wait or throw.</summary>
    public Func<IChangeBatch, CancellationToken, Task>? AfterBatch { get; set; }

    /// <inheritdoc/>
    public async ValueTask OnChangesAsync(IChangeBatch batch, CancellationToken stopping)
    {
        foreach (ChangeNotice key in batch.Keys)
        {
            if (await batch.ReadKeyAsync(key.Name, Describe) is { } description)
            {
                batch.Put(key.Name, description);
            }
            else
            {
                batch.Delete(key.Name);
            }
        }

        await (AfterBatch?.Invoke(batch, stopping) ?? Task.CompletedTask);
    }

    /// <summary>Compares the rows with the keys in all held partitions, and fails the test if they differ.</summary>
    /// <param name="keyspace">The keyspace.</param>
    /// <param name="services">Its services.</param>
    /// <param name="spaces">The number of spaces in use.</param>
    /// <returns>The number of keys compared.</returns>
    public async Task<int> CheckAsync(Keyspace keyspace, ModuleServices services, int spaces = 1)
    {
        int compared = 0;
        for (int space = 0; space < spaces; space++)
        {
            ILookup<ushort, byte[]> keys = (await ListAsync(keyspace, space)).ToLookup(name => KeyAddress.PartitionOf(name));
            foreach (ushort partition in keyspace.Holdings.Held.Members)
            {
                IPartitionView view = await services.OpenAsync(Name, space, partition, CancellationToken.None);
                foreach (byte[] name in view.Scan([], []).Select(row => row.Key).Union(keys[partition], Abstractions.BytesComparer.Instance).ToList())
                {
                    (byte[]? row, byte[]? actual) = (view.Find(name), await view.ReadKeyAsync(name, Describe));
                    bool hasExpired = row is not null && BinaryPrimitives.ReadInt64BigEndian(row) <= keyspace.Context.Times.Read().Now;
                    Assert.IsTrue(
                        hasExpired || row.AsSpan().SequenceEqual(actual),
                        $"node {keyspace.Origin.Node}, space {space}, {Encoding.Latin1.GetString(name)}: has a row: {row is not null}, exists: {actual is not null}");
                    compared++;
                }
            }
        }

        return compared;
    }

    private static async Task<List<byte[]>> ListAsync(Keyspace keyspace, int space)
    {
        List<byte[]> names = [];
        for (ulong from = 0; from < KeyQuery.End;)
        {
            KeyListing listing = (await keyspace.Copies.ListAsync(new KeyQuery(space, keyspace.Holdings.Held, from, Limit: 10_000, [.. "*"u8]), static () => { }))!;
            names.AddRange(listing.Keys.Select(key => key.Name));
            from = listing.Next;
        }

        return names;
    }

    /// <summary>The earliest deadline in a key, and a hash of its content.</summary>
    private static byte[]? Describe(Key key)
    {
        if (key.Type is not { } type)
        {
            return null;
        }

        var hash = new XxHash3(key.Deadline);
        long earliest = key.Deadline;
        if (type.IsSingle && key.TryGet(type.Kind, [], out ElementValue value))
        {
            hash.Append(CountedValue.Read(value, new byte[CountedValue.ScratchBytes]));
        }

        foreach (RecordKind kind in type.IsSingle ? [] : type.Kinds)
        {
            for (ElementCursor elements = key.Scan(kind); elements.MoveNext();)
            {
                hash.Append(elements.Element);
                hash.Append(elements.Value.Payload);
                hash.Append(Encoding.ASCII.GetBytes($"{elements.Value.CounterWorth} {elements.Value.Deadline}"));
                earliest = Math.Min(earliest, elements.Value.Deadline);
            }
        }

        byte[] description = [.. new byte[sizeof(long)], .. hash.GetCurrentHash()];
        BinaryPrimitives.WriteInt64BigEndian(description, earliest);
        return description;
    }
}
