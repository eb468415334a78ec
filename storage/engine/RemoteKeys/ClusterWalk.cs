using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The keys of one space in the whole cluster, where nodes keep a part: what holders have listed for a call, with the
/// call's own changes laid over it. What is not listed yet reads as empty and is noted, like data on disk.
/// </summary>
internal sealed class ClusterWalk(KeyspaceData data, Presence presence, EngineCall call, CallSurveys? surveys, int space, Moment now)
{
    private const int DrawnAmong = 16;

    private static readonly byte[] Any = [(byte)'*'];

    private IEnumerable<KeyEntry> Touched => call.Effects.Touched.Where(
        entry => !entry.IsHidden && StoredName.SpaceOf(entry.Name) == space && !call.Flushes.Deletes(entry));

    public long Count()
    {
        if (call.Flushes.HasEmptied(space))
        {
            return Touched.Count(static entry => entry.IsClientKey);
        }

        if (surveys?.FindCount(space) is not long count)
        {
            call.Needs.Survey ??= new KeyQuery(space, PartitionSet.All, From: 0, Limit: 0, Any);
            return 0;
        }

        return Math.Max(0, count + Touched.Sum(static entry => (entry.IsClientKey ? 1 : 0) - (entry.IsCounted ? 1 : 0)));
    }

    /// <summary>See <see cref="KeyspaceCall.ScanCluster"/>.</summary>
    public ulong Visit(ulong cursor, long count, byte[] pattern, KeyVisitor visit)
    {
        // A larger one is from a node that kept everything. To begin again leaves nothing out.
        ulong from = cursor < KeyQuery.End ? cursor : 0;
        ulong next = KeyQuery.End;
        if (!call.Flushes.HasEmptied(space))
        {
            if (surveys?.Find(space, from, pattern) is not var (keys, end))
            {
                call.Needs.Survey ??= QueryFor(from, count, pattern);
                return 0;
            }

            // What a command by itself leaves of a listing would have to be listed again.
            next = VisitListed(keys, call.IsNested ? count : long.MaxValue, visit) ?? end;
        }

        foreach (KeyEntry entry in Touched.Where(entry => entry.HasContent && !now.IsPast(entry.Deadline)).ToArray())
        {
            if (PartitionListing.PositionOf(entry.Partition, entry.Name) is var position && position >= from && position < next)
            {
                visit(StoredName.ForClients(entry.Name), data.Types.TypeOf(entry)!);
            }
        }

        return next % KeyQuery.End;
    }

    /// <summary>One of the first keys behind a random position, which is the same in all runs of the call.</summary>
    public byte[]? Draw()
    {
        ulong at = surveys?.FirstPosition ?? (ulong)call.Random.NextInt64((long)KeyQuery.End);
        List<byte[]> names = [];
        for (int ends = 0; ends < 2 && names.Count == 0 && call.Needs.IsEmpty; ends += at == 0 ? 1 : 0)
        {
            at = Visit(at, DrawnAmong, Any, (name, _) => names.Add(name.ToArray()));
        }

        return names.Count == 0 ? null : names[call.Random.Next(names.Count)];
    }

    /// <returns>The position of the first key that was left for the next step; null for none.</returns>
    private ulong? VisitListed(IEnumerable<ListedKey> keys, long count, KeyVisitor visit)
    {
        ulong? last = null;
        foreach (ListedKey key in keys)
        {
            if (count-- <= 0 && key.Position > last)
            {
                return key.Position;
            }

            last = key.Position;
            if (!IsTouched(key) && data.Types.TypeOfOrder(key.TypeOrder) is { } type)
            {
                visit(key.Name, type);
            }
        }

        return null;
    }

    private bool IsTouched(ListedKey listed)
    {
        if (call.Effects.Touched.Count == 0)
        {
            return false;
        }

        KeyIdentity key = data.Identify(StoredName.Of(space, listed.Name));
        return data.ShardOf(key.Partition).Table.Find(key.Hash, key.Name) is { IsTouched: true };
    }

    /// <summary>Asks for as many partitions as have twice the keys that are wanted, if they are like those here. A script
    /// runs again for each answer, so each is larger than the last.</summary>
    private KeyQuery QueryFor(ulong from, long count, byte[] pattern)
    {
        double growth = Math.Pow(4, Math.Min(surveys?.Count ?? 0, 16));
        double wanted = Math.Max(1, count) * growth;
        double ofPartition = (presence.Count(data, space).Keys + 1.0) / Math.Max(1, presence.HeldCount);
        int first = (int)(from / KeyQuery.PartitionWidth);
        int partitions = (int)Math.Min(Limits.Partitions - first, Math.Max(growth, 2 * wanted / ofPartition));
        return new KeyQuery(
            space, PartitionSet.Of(Enumerable.Range(first, partitions).Select(static p => (ushort)p)), from,
            long.CreateSaturating(wanted), pattern);
    }
}
