using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests;

/// <summary>What must hold of every node, whatever was written.</summary>
internal static class NodeChecks
{
    /// <summary>Keys that nodes show differently, or of which the digests differ.</summary>
    /// <returns>Null when there are none.</returns>
    public static string? Difference(SimulatedCluster cluster, IEnumerable<string> keys)
    {
        foreach (string key in keys)
        {
            ushort partition = PartitionOf(key);
            if (cluster.Nodes.TrueForAll(node => node.Replica.Partitions.VersionOf(partition) == 0))
            {
                // Nothing has ever been there.
                continue;
            }

            string[] shown = [.. cluster.Nodes.Select(node => Show(node, key))];
            IEnumerable<ulong> roots = cluster.Nodes.Select(node => node.Replica.Partitions.RootOf(partition));
            if (shown.Distinct().Count() > 1 || roots.Distinct().Count() > 1)
            {
                return $"{key}: {string.Join(" | ", shown)}";
            }
        }

        return null;
    }

    /// <summary>All of a key that does not depend on the moment.</summary>
    public static string Show(SimulatedNode node, string key)
    {
        string type = ReplyText.Read(node.Run("TYPE", key)).Text!;
        string shown = type switch
        {
            "string" => node.Run("GET", key),
            "set" => string.Join(',', Read(node, "SMEMBERS", key).Texts.Order(StringComparer.Ordinal)),
            "hash" => ShowHash(node, key),
            "zset" => node.Run("ZRANGE", key, "0", "-1", "WITHSCORES"),
            "list" => node.Run("LRANGE", key, "0", "-1"),
            "array" => node.Run("DUMP", key),
            "ReJSON-RL" => node.Run("JSON.GET", key),
            "MBbloom--" or "MBbloomCF" or "CMSk-TYPE" or "TopK-TYPE" or "TDIS-TYPE" => node.Run("DUMP", key),
            "trietype0" => node.Run("DUMP", key),
            "TSDB-TYPE" => node.Run("DUMP", key),
            "vectorset" => node.Run("VINFO", key) + string.Concat(
                Read(node, "VRANGE", key, "-", "+").Texts.Select(name => name + node.Run("VEMB", key, name) + node.Run("VGETATTR", key, name))),
            "stream" => node.Run("XRANGE", key, "-", "+") + ShowGroups(node, key),
            _ => "",
        };
        return $"{type} {shown} {node.Run("PEXPIRETIME", key)}".Replace("\r\n", " ", StringComparison.Ordinal);
    }

    /// <summary>Checks counts and everything else that is derived from records.</summary>
    /// <returns>Null, or what is wrong.</returns>
    public static string? All(SimulatedNode node)
    {
        for (int database = 0; database < Simulation.Databases; database++)
        {
            long size = ReplyText.Read(node.RunIn(database, "DBSIZE")).Number;
            int counted = CountKeys(node, database);
            if (size != counted)
            {
                return $"DBSIZE answers {size} in database {database} where a walk finds {counted}";
            }
        }

        long wrong = node.Keyspace.Statistics.DigestMismatches;
        return wrong > 0 ? $"{wrong} digests were not those of their records"
            : Array.Find(node.Keyspace.Data.Hidden.All, static entry => entry.HasContent || entry.Role == KeyRole.Retired) is { } hidden
            ? $"{node} keeps a hidden key: {hidden.Role} of {Encoding.Latin1.GetString(StoredName.ForClients(hidden.Name))}"
            : Tombstones(node) ?? node.Keyspace.Data.Shards.Select(shard => Derived(node.Keyspace, shard)).FirstOrDefault(f => f is not null);
    }

    /// <summary>Whether a record is kept that says nothing any more.</summary>
    public static string? Tombstones(SimulatedNode node)
    {
        foreach (Tombstone record in node.Keyspace.Data.Tombstones.All())
        {
            Cell cell = node.Keyspace.Tombstones.StateOf(record).ToCell();
            int before = Size(cell);
            node.Keyspace.Context.PurgeRule.Prune(cell, record.Entry.Partition);
            if (Size(cell) != before || record.Entry is { IsDropped: false, IsOrphaned: true })
            {
                return $"a tombstone of {Encoding.Latin1.GetString(record.Entry.Name)} is kept beyond its time";
            }
        }

        return node.Keyspace.Data.StoredTombstones.Groups
            .Any(group => group.Origin != default && node.Keyspace.Context.PurgeRule.MayPurgeSome(group))
            ? "stored counter resets are kept beyond their time"
            : null;
    }

    /// <summary>The records of a key that are in memory, for the trace of a run that failed.</summary>
    public static IEnumerable<string> Records(SimulatedNode node, string key)
    {
        byte[] name = StoredNameOf(node, key);
        Keyspace keyspace = node.Keyspace;
        if (keyspace.Data.ShardOf(PartitionOf(key)).Find(keyspace.Data.HashOf(name), name) is not { } entry)
        {
            yield break;
        }

        if (!entry.Value.IsEmpty)
        {
            yield return $"{node} {key}: {Describe(entry.Value)}";
        }

        if (entry.Elements is { Register.IsEmpty: false } elements)
        {
            yield return $"{node} {key} TTL: {Describe(elements.Register)}";
        }

        for (ElementTree.Position at = entry.Elements?.Tree.First() ?? default; at.IsValid; at = at.Next())
        {
            yield return $"{node} {key} {Convert.ToHexString(at.Suffix)}: {Describe(at.State)}";
        }
    }

    /// <summary>What a node has applied in the partition of a key.</summary>
    public static string Applied(SimulatedNode node, string key) =>
        Describe(node.Replica.Partitions.AppliedIn(PartitionOf(key)));

    /// <summary>A vector, in virtual time.</summary>
    public static string Describe(VersionVector vector) =>
        string.Join(' ', vector.Entries.Select(entry => $"{entry.Key}@{Describe(entry.Value)}"));

    private static string Describe(Stamp stamp) => Describe(stamp.UnixMilliseconds) +
        string.Create(CultureInfo.InvariantCulture, $".{stamp.Value & 0xFFFF}");

    private static string Describe(long milliseconds) => milliseconds == Cell.NoDeadline
        ? "no time"
        : (milliseconds - SimulatedCluster.StartMilliseconds).ToString(CultureInfo.InvariantCulture);

    private static string Describe(in RecordState state)
    {
        Cell cell = state.ToCell();
        return string.Join(", ", [
            .. cell.Dots.Select(dot => $"{dot.Origin}@{Describe(dot.Stamp)} {dot.State}"),
            .. cell.Slots.Select(slot => $"{slot.Origin} counts from {Describe(slot.Generation)} " +
                $"to {Describe(slot.Updated)}, reset at {Describe(slot.ResetAt)}"),
            .. cell.EditDots.Distinct().Select(edit =>
                $"{edit.Origin}@{Describe(edit.Stamp)} {(cell.IsFolded(edit) ? "folded" : "edit")}"),
            .. cell.Deadlines.Select(of =>
                $"{of.Origin}@{Describe(of.Stamp)} ends at {Describe(of.Deadline)}"),
        ]);
    }

    /// <summary>Bytes of the longest record of a key in memory; 0 when there is none.</summary>
    public static int LargestRecord(SimulatedNode node, string key)
    {
        byte[] name = StoredNameOf(node, key);
        Keyspace keyspace = node.Keyspace;
        int largest = 0;
        var record = new RecordWriter();
        if (keyspace.Data.ShardOf(PartitionOf(key)).Find(keyspace.Data.HashOf(name), name)?.Elements is { } elements)
        {
            for (ElementTree.Position at = elements.Tree.First(); at.IsValid; at = at.Next())
            {
                record.Clear();
                if (!at.State.IsEmpty)
                {
                    at.State.Write(record);
                }

                largest = Math.Max(largest, record.Length);
            }
        }

        return largest;
    }

    private static int Size(Cell cell) => cell.Dots.Count + cell.Slots.Count + cell.Deadlines.Count;

    private static ReplyText Read(SimulatedNode node, params string[] command) => ReplyText.Read(node.Run(command));

    private static string ShowHash(SimulatedNode node, string key) => string.Join(',', Read(node, "HKEYS", key).Texts
        .Select(field => $"{field}={Read(node, "HGET", key, field).Text}@{Read(node, "HPEXPIRETIME", key, "FIELDS", "1", field).Parts[0].Text}"));

    private static string ShowGroups(SimulatedNode node, string key)
    {
        var shown = new StringBuilder();
        foreach (ReplyText group in Read(node, "XINFO", "GROUPS", key).Parts)
        {
            string name = group.Parts[1].Text!;
            shown.Append(CultureInfo.InvariantCulture, $" group {name}");
            foreach (ReplyText pending in Read(node, "XPENDING", key, name, "-", "+", "1000").Parts)
            {
                shown.Append(CultureInfo.InvariantCulture, $" {pending.Parts[0].Text} to {pending.Parts[1].Text}");
            }
        }

        return shown.ToString();
    }

    private static int CountKeys(SimulatedNode node, int database)
    {
        int found = 0;
        string cursor = "0";
        do
        {
            ReplyText page = ReplyText.Read(node.RunIn(database, "SCAN", cursor, "COUNT", "100"));
            cursor = page.Parts[0].Text!;
            found += page.Parts[1].Parts.Count;
        }
        while (cursor != "0");
        return found;
    }

    /// <summary>Builds counts, indexes, deadlines and digests anew from the records in memory.</summary>
    private static string? Derived(Keyspace keyspace, Shard shard)
    {
        var digests = new RecordDigests(keyspace.Data.Types);
        var all = new List<KeyEntry>();
        lock (shard.Lock)
        {
            foreach (SliceIndex index in shard.Table.Slices.Where(static index => !index.IsDetached))
            {
                all.AddRange(index.Pages.SelectMany(page => Enumerable.Range(0, page.Count).Select(at => new KeySlot(index, page, at)))
                    .Select(slot => shard.Table.EntryAt(slot) ?? shard.Unpack(shard.Table.HashAt(slot), slot)));
            }

            foreach (KeyEntry entry in all)
            {
                if (entry.Elements is { IsPaged: false } elements && Derived(keyspace, elements, digests, entry) is { } fault)
                {
                    return $"{fault} of {Encoding.Latin1.GetString(entry.Name)} are not those of its records";
                }
            }

            return DerivedDigests(keyspace, shard, all, digests);
        }
    }

    private static string? Derived(Keyspace keyspace, Collection elements, RecordDigests digests, KeyEntry entry)
    {
        var found = new HashSet<string>();
        var expected = new HashSet<string>();
        var counts = new Dictionary<byte, long>();
        var index = new RecordWriter();
        for (ElementTree.Position at = elements.Tree.First(); at.IsValid; at = at.Next())
        {
            byte[] suffix = at.Suffix;
            RecordState state = at.State;
            if (keyspace.Data.Types.IsDerived(suffix[0]))
            {
                _ = !state.IsEmpty && found.Add(Convert.ToHexString(suffix));
                continue;
            }

            if (!state.IsVisible)
            {
                continue;
            }

            counts[suffix[0]] = counts.GetValueOrDefault(suffix[0]) + 1;
            if (state.Deadline != Cell.NoDeadline)
            {
                expected.Add(Convert.ToHexString(StorageKeys.ElementDeadline(state.Deadline, suffix)));
            }

            if (keyspace.Data.Types.KindOf(suffix[0]) is { Index: { } derived } kind)
            {
                index.Clear();
                index.WriteByte(derived.Kind.Tag);
                derived.WriteEntry(ElementSuffix.NameIn(kind, suffix), state.ToValue(), index);
                expected.Add(Convert.ToHexString(index.Written));
            }
        }

        return !found.SetEquals(expected) ? "indexes"
            : counts.Any(pair => elements.CountOf(pair.Key) != pair.Value) ? "counts"
            : elements.Restamp is not { IsProvisional: true } && digests.SumOf(entry) != elements.DigestSum ? "digests"
            : null;
    }

    private static string? DerivedDigests(Keyspace keyspace, Shard shard, List<KeyEntry> all, RecordDigests digests)
    {
        if (shard.HasColdKeys)
        {
            return null;
        }

        var sums = new Dictionary<(ushort, int), ulong>();
        foreach (KeyEntry entry in all)
        {
            (ushort, int) bucket = (entry.Partition, (int)(XxHash3.HashToUInt64(entry.Name) % Limits.DigestBuckets));
            sums[bucket] = sums.GetValueOrDefault(bucket) ^ digests.Of(entry);
        }

        foreach (((ushort partition, int bucket), ulong sum) in sums)
        {
            if (keyspace.Data.Partitions.Digest(partition, new ulong[Abstractions.Limits.DigestBuckets])[bucket] != sum)
            {
                return $"the digest of partition {partition} is not that of its keys";
            }
        }

        return null;
    }

    private static byte[] StoredNameOf(SimulatedNode node, string key) =>
        node.Keyspace.StoredNameOf(node.Databases.GetValueOrDefault(key), Encoding.Latin1.GetBytes(key));

    private static ushort PartitionOf(string key) => KeyAddress.PartitionOf(Encoding.Latin1.GetBytes(key));
}
