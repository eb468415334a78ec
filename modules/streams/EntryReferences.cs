using System.Runtime.InteropServices;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>What the removal of an entry has to do with consumer groups.</summary>
internal enum ReferencePolicy
{
    /// <summary>KEEPREF: nothing; it stays pending where it is.</summary>
    Keep,

    /// <summary>DELREF: it is no longer pending in any.</summary>
    Delete,

    /// <summary>ACKED: it goes only when all have read and acknowledged it.</summary>
    Acknowledged,
}

/// <summary>The groups of a stream, as far as a policy makes them matter to who removes entries.</summary>
internal readonly ref struct EntryReferences
{
    /// <summary>Fewer entries are looked up. A scan may have to read past many acknowledged ones.</summary>
    private const int ScannedFrom = 16;

    private readonly KeyspaceCall _call;
    private readonly Key _key;
    private readonly GroupSequence _waitedFor;
    private readonly GroupSequence _cleared;

    internal EntryReferences(KeyspaceCall call, Key key, ReferencePolicy policy)
    {
        _call = call;
        _key = key;
        if (policy == ReferencePolicy.Acknowledged)
        {
            _waitedFor = new GroupSequence(key);
            foreach (StreamGroup group in _waitedFor)
            {
                LastRemovable = group.LastId < LastRemovable ? group.LastId : LastRemovable;
            }
        }
        else if (policy == ReferencePolicy.Delete)
        {
            _cleared = new GroupSequence(key);
        }
    }

    /// <summary>Every entry beyond this id has to stay.</summary>
    internal StreamId LastRemovable { get; } = StreamId.Max;

    /// <summary>The policy that a word names, if any.</summary>
    internal static ReferencePolicy? PolicyIn(ReadOnlySpan<byte> word) =>
        word.Is("KEEPREF"u8) ? ReferencePolicy.Keep
            : word.Is("DELREF"u8) ? ReferencePolicy.Delete
            : word.Is("ACKED"u8) ? ReferencePolicy.Acknowledged
            : null;

    /// <summary>No entry below this ID is pending, or has yet to be delivered to a group that is waited for.</summary>
    internal StreamId FindFirst()
    {
        (StreamId first, StreamId oldest) = (LastRemovable, EntryWalk.End(_key, newest: false));
        foreach (StreamGroup group in _waitedFor.IsEmpty ? _cleared : _waitedFor)
        {
            if (group.ScanPending(_key, oldest) is var pending && pending.MoveNext() && group.IsPending(pending))
            {
                first = StreamId.Min(first, StreamRecords.PendingId(pending.Element));
            }

            if (!_waitedFor.IsEmpty && EntryWalk.New(_key, group) is var unread && unread.MoveNext())
            {
                first = StreamId.Min(first, unread.Id);
            }
        }

        return first;
    }

    /// <summary>Whether an entry has to stay.</summary>
    internal bool Hold(uint origin, StreamId id)
    {
        foreach (StreamGroup group in _waitedFor)
        {
            if (group.Needs(_key, origin, id))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The same for entries in the order of their IDs.</summary>
    internal void MarkHeld(List<VisitedEntry> entries)
    {
        Span<VisitedEntry> all = CollectionsMarshal.AsSpan(entries);
        bool scans = entries.Count >= ScannedFrom;
        foreach (StreamGroup group in _waitedFor)
        {
            HashSet<(uint, StreamId)>? pending = scans ? [.. group.PendingAmong(_key, entries)] : null;
            foreach (ref VisitedEntry entry in all)
            {
                entry.IsHeld = entry.IsHeld || (pending is null
                    ? group.Needs(_key, entry.Origin, entry.Id)
                    : pending.Contains((entry.Origin, entry.Id)) || group.Progress.Awaits(entry.Origin, entry.Id));
            }
        }
    }

    /// <summary>Whether a group is not done with an id, be there an entry of it or not.</summary>
    internal bool Hold(StreamId id)
    {
        if (_waitedFor.IsEmpty)
        {
            return false;
        }

        bool isHeld = id > LastRemovable;
        foreach (StreamGroup group in _waitedFor)
        {
            isHeld = isHeld || group.PendingWith(_key, id).Count > 0;
        }

        for (EntryWalk walk = EntryWalk.At(_key, id); !isHeld && walk.MoveNext();)
        {
            isHeld = Hold(walk.Origin, id);
        }

        return isHeld;
    }

    /// <summary>Of entries in the order of their IDs, finds those that have references to drop.</summary>
    internal void FindReferenced(List<VisitedEntry> entries, List<VisitedEntry> found)
    {
        HashSet<StreamId>? pending = null;
        foreach (StreamGroup group in _cleared)
        {
            foreach ((_, StreamId id) in group.PendingAmong(_key, entries))
            {
                (pending ??= []).Add(id);
            }
        }

        if (pending is not null)
        {
            found.AddRange(entries.Where(entry => pending.Contains(entry.Id)));
        }
    }

    /// <summary>An entry goes.</summary>
    internal void Drop(StreamId id)
    {
        foreach (StreamGroup group in _cleared)
        {
            group.Acknowledge(_call, _key, id);
        }
    }

    /// <summary>The same for entries in the order of their IDs.</summary>
    internal void Drop(List<VisitedEntry> entries)
    {
        foreach (StreamGroup group in _cleared)
        {
            foreach ((uint origin, StreamId id) in group.PendingAmong(_key, entries))
            {
                group.Acknowledge(_call, _key, StreamRecords.PendingName(group.Prefix, id, origin));
            }
        }
    }
}
