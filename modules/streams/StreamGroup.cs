using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>A consumer group as a call found it: what it was given, its consumers and what is pending.</summary>
internal sealed class StreamGroup
{
    /// <summary>The count of read entries is not known.</summary>
    internal const long UnknownRead = -1;

    private StreamGroup(Key key, ReadOnlySpan<byte> name, List<GroupBeginning> beginnings)
    {
        Name = name.ToArray();
        Prefix = StreamRecords.GroupPrefix(name);
        Progress = GroupProgress.Read(key, Prefix, beginnings);
    }

    internal byte[] Name { get; }

    /// <summary>What the names of the group's records begin with, but that of the group's own.</summary>
    internal byte[] Prefix { get; }

    /// <summary>What the group was given.</summary>
    internal GroupProgress Progress { get; }

    /// <summary>The largest id delivered or set.</summary>
    internal StreamId LastId => Progress.LastId;

    /// <summary>Entries read so far, or <see cref="UnknownRead"/>.</summary>
    internal long EntriesRead => Progress.EntriesRead;

    /// <summary>Reads a group.</summary>
    /// <returns>Null when there is none of that name.</returns>
    internal static StreamGroup? Find(Key key, ReadOnlySpan<byte> name)
    {
        List<GroupBeginning> beginnings = GroupBeginning.Of(key, name);
        return beginnings.Count == 0 ? null : new StreamGroup(key, name, beginnings);
    }

    /// <summary>Writes a group that begins at an id; one that is there begins anew and keeps what is pending.</summary>
    internal static void Set(Key key, ReadOnlySpan<byte> name, StreamId start, long entriesRead)
    {
        StreamGroup? before = Find(key, name);
        key.Put(StreamRecords.Group, name, new GroupBeginning(key.Dot, start, entriesRead).ToPayload());
        before?.RemoveAll(key, StreamRecords.Cursor);
    }

    /// <summary>Whether an entry was acknowledged since the group was made. Who hears of that may not have heard yet that
    /// it was given.</summary>
    internal bool IsAcknowledged(Key key, uint origin, StreamId id)
    {
        foreach (CellDot dot in key.DotsOf(StreamRecords.Pending, StreamRecords.PendingName(Prefix, id, origin)))
        {
            if (dot.State == DotState.Final && dot.Stamp > Progress.Since && !Progress.HadBefore(origin, id))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Counts an entry as read, if no more is needed for it than the count so far: nothing was ever removed
    /// from the stream.</summary>
    internal bool TryCount(in StreamHead head, StreamId id)
    {
        if (id > LastId)
        {
            if (EntriesRead == UnknownRead || head.Removed != 0)
            {
                return false;
            }

            Progress.EntriesRead++;
        }

        return true;
    }

    /// <summary>Counts an entry as read.</summary>
    internal void Count(StreamLag lag, StreamId id)
    {
        if (id > LastId)
        {
            Progress.EntriesRead = lag.ReadAfter(this, id);
        }
    }

    /// <summary>Writes what was given of an origin's entries once more, if another node wrote it: whoever hears of what
    /// this node writes because the group read so far is to know that it did, even if that node is never heard of.
    /// </summary>
    private void Vouch(Key key, uint origin, Origin self)
    {
        Progress.Vouch(origin, self);
        Progress.Save(key);
    }

    /// <summary>Lets no group of a stream have read more than was ever added, once that is set to less.</summary>
    internal static void LowerCounts(Key key, long added)
    {
        foreach (StreamGroup group in new GroupSequence(key))
        {
            if (group.EntriesRead > added && !group.Progress.TrySetRead(key, added))
            {
                Set(key, group.Name, group.LastId, added);
            }
        }
    }

    /// <summary>Removes the group with all that belongs to it.</summary>
    internal void Destroy(Key key)
    {
        RemoveAll(key, StreamRecords.Pending);
        RemoveAll(key, StreamRecords.Consumer);
        RemoveAll(key, StreamRecords.Cursor);
        key.Remove(StreamRecords.Group, Name);
    }

    internal long PendingCount(Key key) => StreamRecords.CountWith(key, StreamRecords.Pending, Prefix);

    internal long ConsumerCount(Key key) => StreamRecords.CountWith(key, StreamRecords.Consumer, Prefix);

    /// <summary>The group's consumers in the order of their names.</summary>
    internal List<StreamConsumer> Consumers(Key key)
    {
        List<StreamConsumer> consumers = [];
        ElementCursor walk = key.Scan(StreamRecords.Consumer, Prefix);
        while (walk.MoveNext() && walk.Element.StartsWith(Prefix))
        {
            consumers.Add(new StreamConsumer(this, walk.Element[Prefix.Length..], walk.Value.Payload));
        }

        return consumers;
    }

    /// <summary>Visits each name that entries are pending under, whether or not it is still a consumer's.</summary>
    internal void VisitOwners(Key key, Action<Key, StreamConsumer> visit)
    {
        for (ElementCursor walk = key.Scan(StreamRecords.PendingByConsumer.Kind, Prefix); walk.MoveNext() && IsPending(walk);)
        {
            var owner = StreamConsumer.New(this, StreamRecords.ConsumerInIndex(Prefix, walk.Element));
            visit(key, owner);
            walk = key.Scan(StreamRecords.PendingByConsumer.Kind, StreamRecords.After(StreamRecords.IndexPrefix(Prefix, owner.Name)));
        }
    }

    /// <summary>Walks what is pending in the order of ids.</summary>
    internal ElementCursor ScanPending(Key key, StreamId from) =>
        key.Scan(StreamRecords.Pending, StreamRecords.PendingName(Prefix, from, 0));

    /// <summary>Whether a walk over pending entries stands on one of this group.</summary>
    internal bool IsPending(ElementCursor walk) => walk.Element.StartsWith(Prefix);

    /// <summary>The names of pending records with an id; nearly always there is one at most.</summary>
    internal List<byte[]> PendingWith(Key key, StreamId id)
    {
        List<byte[]> names = [];
        ElementCursor walk = ScanPending(key, id);
        while (walk.MoveNext() && IsPending(walk) && StreamRecords.PendingId(walk.Element) == id)
        {
            names.Add(walk.Element.ToArray());
        }

        return names;
    }

    /// <summary>What is pending under the IDs of some entries, which are in the order of those.</summary>
    internal List<(uint Origin, StreamId Id)> PendingAmong(Key key, List<VisitedEntry> entries)
    {
        List<(uint, StreamId)> found = [];
        ElementCursor? walk = null;
        for (int next = 0; next < entries.Count && (walk ??= ScanPending(key, entries[next].Id)).MoveNext() && IsPending(walk);)
        {
            StreamId id = StreamRecords.PendingId(walk.Element);
            while (next < entries.Count && entries[next].Id < id)
            {
                next++;
            }

            if (next < entries.Count && entries[next].Id == id)
            {
                found.Add((StreamRecords.PendingOrigin(walk.Element), id));
            }
            else
            {
                // Any number of deleted entries may be pending before the next one.
                walk = null;
            }
        }

        return found;
    }

    /// <summary>Ends that an entry is pending.</summary>
    /// <returns>False when it was not.</returns>
    internal bool Acknowledge(KeyspaceCall call, Key key, StreamId id)
    {
        List<byte[]> pending = PendingWith(key, id);
        foreach (byte[] name in pending)
        {
            Acknowledge(call, key, name);
        }

        return pending.Count > 0;
    }

    /// <summary>The same by the name of a pending record.</summary>
    internal void Acknowledge(KeyspaceCall call, Key key, byte[] name)
    {
        if (IsAhead(key, name))
        {
            // It is still to be given, and a final removal would say that it was.
            key.Remove(StreamRecords.Pending, name);
            return;
        }

        // A claim elsewhere that has not heard of it comes too late. The entry may be on disk, and is read only if
        // that can end the wait for an absent member.
        key.RemoveFinally(StreamRecords.Pending, name, call.IsAnyMemberAbsent ? AddedAt(key, name) : Stamp.Zero);
        if (!call.IsAlone)
        {
            Vouch(key, StreamRecords.PendingOrigin(name), call.Origin);
        }
    }

    /// <summary>Whether an entry is yet to be given to the group, or to be acknowledged. One that came late from
    /// another node is, whatever was given after its id.</summary>
    internal bool Needs(Key key, uint origin, StreamId id) =>
        Progress.Awaits(origin, id) || key.TryGet(StreamRecords.Pending, StreamRecords.PendingName(Prefix, id, origin), out _);

    /// <summary>The names pending records of the entries with an id would have.</summary>
    internal List<byte[]> PendingNamesOf(Key key, StreamId id)
    {
        List<byte[]> names = [];
        EntryWalk walk = EntryWalk.At(key, id);
        while (walk.MoveNext())
        {
            names.Add(StreamRecords.PendingName(Prefix, id, walk.Origin));
        }

        return names;
    }

    /// <summary>The number of entries that are pending with no consumer.</summary>
    internal long CountReleased(Key key)
    {
        long count = 0;
        byte[] nameless = StreamRecords.IndexPrefix(Prefix, default);
        ElementCursor walk = key.Scan(StreamRecords.PendingByConsumer.Kind, nameless);
        while (walk.MoveNext() && walk.Element.StartsWith(nameless))
        {
            count += PendingEntry.FindIndexed(key, Prefix, walk.Element) is { IsReleased: true } ? 1 : 0;
        }

        return count;
    }

    /// <summary>When the entry of a pending record was added. For a deleted entry, its ID has to tell.</summary>
    private static Stamp AddedAt(Key key, byte[] pending)
    {
        StreamId id = StreamRecords.PendingId(pending);
        Span<byte> name = stackalloc byte[StreamRecords.EntryNameBytes];
        StreamRecords.EntryName(name, StreamRecords.PendingOrigin(pending), id);
        if (key.TryGet(StreamRecords.Entry, name, out ElementValue entry))
        {
            return entry.Dot.Stamp;
        }

        return id.Milliseconds <= (ulong)key.Dot.Stamp.UnixMilliseconds
            ? Stamp.FromUnixMilliseconds((long)id.Milliseconds)
            : Stamp.Zero;
    }

    /// <summary>Whether an entry is pending that the group has not reached, as after XGROUP SETID or XCLAIM with FORCE. A claim that
    /// has overtaken the delivery looks the same, but speaks of a write that has not arrived.</summary>
    private bool IsAhead(Key key, byte[] pending)
    {
        if (!Progress.Awaits(StreamRecords.PendingOrigin(pending), StreamRecords.PendingId(pending)))
        {
            return false;
        }

        foreach (CellDot dot in key.DotsOf(StreamRecords.Pending, pending))
        {
            if (!key.HasAllUpTo(dot.Dot))
            {
                return false;
            }
        }

        return true;
    }

    private void RemoveAll(Key key, RecordKind kind) => StreamRecords.RemoveWith(key, kind, Prefix);
}
