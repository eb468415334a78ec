using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Lists and counts the keys of a staged transaction: the live ones, corrected by those that it has opened.</summary>
/// <param name="live">Reads the keyspace.</param>
/// <param name="opened">By stored name.</param>
internal sealed class StagedListing(SlicedReads live, IReadOnlyDictionary<byte[], StagedSlot> opened)
{
    /// <summary>A page is copied before it is visited, because its slice may run several times.</summary>
    private const int PageKeysMax = 256;

    private const int DrawsMax = 16;

    public long Count(int database) => live.ReadKeyspace(call => call.CountClusterKeys(database)) +
        OpenedIn(database).Sum(static slot => (slot.Top.Type is null ? 0 : 1) - (slot.Live.Type is null ? 0 : 1));

    /// <summary>The keys that the transaction has created come with the last page.</summary>
    public ulong Scan(ulong cursor, long count, byte[] pattern, KeyVisitor visit)
    {
        List<(byte[] Name, KeyType Type)> page = [];
        ulong next = live.ReadKeyspace(call =>
        {
            page.Clear();
            return call.ScanCluster(cursor, Math.Min(count, PageKeysMax), pattern, (name, type) => page.Add((name.ToArray(), type)));
        });
        foreach ((byte[] name, KeyType type) in page)
        {
            if (!opened.TryGetValue(live.StoredNameOf(name), out StagedSlot? slot))
            {
                visit(name, type);
            }
            else if (slot is { Live.Type: not null, Top.Type: { } staged })
            {
                visit(name, staged);
            }
        }

        foreach (StagedSlot slot in next == 0 ? Created() : [])
        {
            visit(StoredName.ForClients(slot.Name), slot.Top.Type!);
        }

        return next;
    }

    public byte[]? Draw()
    {
        StagedSlot[] created = Created();
        if (created.Length > 0 && live.Random.NextInt64(Count(live.Database!.Value)) is var drawn && drawn < created.Length)
        {
            return StoredName.ForClients(created[drawn].Name).ToArray();
        }

        for (int draws = 0; draws < DrawsMax && live.ReadKeyspace(static call => call.RandomKey()) is { } name; draws++)
        {
            if (opened.GetValueOrDefault(live.StoredNameOf(name)) is not { Top.Type: null })
            {
                return name;
            }
        }

        // Nearly all live keys are deleted.
        byte[]? first = null;
        ulong cursor = 0;
        do
        {
            cursor = Scan(cursor, PageKeysMax, pattern: [(byte)'*'], (name, _) => first ??= name.ToArray());
        }
        while (cursor != 0 && first is null);
        return first;
    }

    /// <summary>Adds the written keys to some live ones.</summary>
    /// <param name="list">Lists those by the names that clients use; null if its call has to run again.</param>
    public HashSet<byte[]> WithWritten(Func<EngineCall, HashSet<byte[]>?> list)
    {
        HashSet<byte[]> names = live.ReadKeyspace(list)!;
        names.UnionWith(OpenedIn(live.Database!.Value).Where(static slot => slot.Top != slot.Live).Select(static slot => StoredName.ForClients(slot.Name).ToArray()));
        return names;
    }

    private StagedSlot[] Created() => [.. OpenedIn(live.Database!.Value).Where(static slot => slot.IsCreated)];

    private IEnumerable<StagedSlot> OpenedIn(int database) => opened.Values.Where(slot => StoredName.SpaceOf(slot.Name) == live.SpaceOf(database));
}
