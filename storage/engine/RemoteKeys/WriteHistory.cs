using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>The engine's side of lock-free reads: serves recent writes to the cluster, and takes snapshots for calls.</summary>
internal sealed class WriteHistory(
    KeyspaceData data, CausalContext context, JournalLog journal, ColdReader reader, Tombstones tombstones, ChangeCommit changes,
    ArrivalWaits arrivals) : IWriteHistory
{
    private const long ScannedBytesMax = 64 * 1024 * 1024;

    /// <summary>Absorbs the digest changes of all snapshots. Nobody reads it.</summary>
    private PartitionTable? _unusedDigests;

    public HybridClock Clock => context.Clock;

    public Stamp AppliedOf(Origin origin) => origin == context.Origin ? context.ClosedStamp() : context.Applied.StreamedOf(origin);

    public void FindTransactions(KeyName key, VersionVector transactions) =>
        context.Transactions.Find(key.Partition, data.HashOf(key.Name), transactions);

    public void AddTransactions(KeyName key, VersionVector transactions)
    {
        foreach ((Origin origin, Stamp stamp) in transactions.Entries)
        {
            context.Origins.Admit(origin);
            context.Transactions.Add(key.Partition, data.HashOf(key.Name), new Dot(stamp, origin));
        }
    }

    public byte[]? ReadWrites(IReadOnlyList<KeyPosition> keys, VersionVector cut)
    {
        var writes = new RecordWriter();
        HashSet<ulong> wanted = [];
        KeyPosition[] ordered = [.. keys.OrderBy(static key => key.Position)];
        long end = journal.End;
        for (int i = 0; i < ordered.Length; i++)
        {
            wanted.Add(data.HashOf(ordered[i].Name));
            (long from, long to) = (ordered[i].Position, i + 1 < ordered.Length ? ordered[i + 1].Position : end);
            if (from < 0 || from > end || end - from > ScannedBytesMax ||
                (from < to && !TryScan(from, to, entry => TryAdd(entry, wanted, cut, writes))))
            {
                return null;
            }
        }

        return writes.ToArray();
    }

    public void AskWritersWith(Action<Action> ask) => context.Cluster.AskWriters = () => ask(arrivals.RunAgain);

    public IReadSnapshot TakeSnapshot(CallFootprint call, IReadValidation validation)
    {
        var joins = new RecordJoins(data, context, reader, tombstones, changes, _unusedDigests ??= new PartitionTable());
        return new ReadSnapshot(data, context, new KeyRange(data, reader), joins, validation, call.Cut).Capture(call.Keys, journal.End);
    }

    private bool TryScan(long from, long to, EntryTaker take)
    {
        try
        {
            return journal.ReadWhile(from, long.MaxValue, take, to) >= to;
        }
        catch (RecordFormatException)
        {
            // The position comes from a peer, and may not be the start of an entry.
            return false;
        }
    }

    private bool TryAdd(ReadOnlySpan<byte> entry, HashSet<ulong> wanted, VersionVector cut, RecordWriter writes)
    {
        Origin origin = JournalEntry.OriginOf(entry);
        if (origin != default && !cut.Covers(new Dot(JournalEntry.StampOf(entry), origin)))
        {
            return true;
        }

        (int start, uint count) = (ReplicatedEntry.Begin(writes, entry), 0);
        for (JournalEntry.RecordEnumerator record = JournalEntry.Records(entry); record.MoveNext();)
        {
            bool isWanted = record.Partition != JournalEntry.EveryPartition && wanted.Contains(data.HashOf(record.Name));
            bool movesHead = isWanted && record.Tag == PublishRecord.Tag;
            if (movesHead || (isWanted && origin == default) || record is { Partition: JournalEntry.EveryPartition, Tag: JournalEntry.ClearTag })
            {
                return false;
            }

            if (isWanted || JournalEntry.IsMoment(record, out _))
            {
                writes.WriteBytes(record.Whole);
                count++;
            }
        }

        ReplicatedEntry.End(writes, start, count);
        return writes.Length <= Limits.SnapshotBytesMax;
    }
}
