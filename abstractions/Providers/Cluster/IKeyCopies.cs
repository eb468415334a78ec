using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>
/// Single keys as nodes copy them from one another: what an owner tells of them, and what becomes of the copies of a
/// node that does not hold their partition. Records travel as <see cref="IPartitionStore.ReadChunk"/> writes them and are
/// joined by <see cref="IPartitionStore.Join"/>.
/// <para>
/// Where a partition is not held nothing counts as applied. A copy therefore remembers each removal by itself, until all
/// owners know of it.
/// </para>
/// </summary>
public interface IKeyCopies
{
    /// <summary>The position after the newest change.</summary>
    long End { get; }

    /// <summary>Reads which records were changed, in the order they were, by whomever.</summary>
    /// <param name="from">A position this or <see cref="End"/> gave.</param>
    /// <param name="bytesMax">About how much of the journal to read.</param>
    /// <param name="take">Receives them; it must not ask for anything else here.</param>
    /// <returns>Where to go on; -1 when the position is no longer kept.</returns>
    long ReadChanges(long from, long bytesMax, ChangeTaker take);

    /// <summary>Has records named that a stream brings when a comparison has said all of them already. They do not change here, and
    /// may in copies.</summary>
    /// <param name="take">Receives them on the thread that takes streams in; it must not ask for anything here.</param>
    void ReportOvertaken(ChangeTaker take);

    /// <summary>The partitions in which, since this was asked last, comparisons have brought what no stream will: any copy of their keys
    /// may hold what counts as removed here.</summary>
    /// <param name="writers">The origins whose streams come.</param>
    PartitionSet TakeOvertaken(IReadOnlyList<Origin> writers);

    /// <summary>Brings a key into memory, on other threads when it has to be read from disk. What is asked of it before it
    /// is here waits for the disk.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">The key; it need not exist.</param>
    /// <param name="arrived">Called by any thread when it is here; never when it was here already.</param>
    KeptKey Keep(ushort partition, byte[] name, Action arrived);

    /// <summary>Lets other threads read what <see cref="IPartitionStore.ReadChunk"/> will write of a key that is larger than
    /// memory, so that it finds that in the cache of the store.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">A key that is kept.</param>
    /// <param name="from">The first record; empty for the first of all.</param>
    /// <param name="bytesMax">About how much to read.</param>
    /// <param name="arrived">Called by any thread when it has been read; never when nothing has to be.</param>
    Task ReadAhead(ushort partition, byte[] name, byte[] from, int bytesMax, Action arrived);

    /// <summary>Writes one record of a key, or that there is none, as a chunk.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">The key; it need not exist.</param>
    /// <param name="record">Which, as <see cref="ReadChanges"/> named it.</param>
    /// <param name="chunk">Receives it.</param>
    void ReadRecord(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> record, RecordWriter chunk);

    /// <summary>The deletes of a key that remove writes which have not come here yet, as chunks. Neither the records of the key nor
    /// the applied vector tell of them, and a copy may have such writes.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">The key.</param>
    IReadOnlyList<byte[]> ReadEarlyDeletes(ushort partition, ReadOnlySpan<byte> name);

    /// <summary>Has the processor fetch keys together that are about to be glanced at; on any thread.</summary>
    /// <param name="bytes">Where their names lie.</param>
    /// <param name="names">Each name.</param>
    void FetchGlanced(ReadOnlySpan<byte> bytes, ReadOnlySpan<Range> names);

    /// <summary>Answers a <see cref="KeyGlance"/>, on any thread and without waiting.</summary>
    /// <param name="name">The key; it need not exist.</param>
    /// <param name="isReplaced">See <see cref="KeyGlance.Replaces"/>.</param>
    /// <param name="asker">Under which origin the asker writes.</param>
    /// <param name="record">Receives the record, if there is one.</param>
    /// <returns>Up to where that origin is applied in the key's partition; null when the key has to be copied.</returns>
    Stamp? ReadGlanced(ReadOnlySpan<byte> name, bool isReplaced, Origin asker, RecordWriter record);

    /// <summary>Has other threads bring keys into memory for which there was no such answer; on any thread.</summary>
    /// <param name="names">The keys. Nothing keeps them there.</param>
    /// <returns>Completes on one of those threads, whatever came of it; null when nothing is read.</returns>
    Task? LoadGlanced(IReadOnlyList<byte[]> names);

    /// <summary>Checks such an answer, on any thread; what is written here from now on is stamped later.</summary>
    /// <param name="record">The record.</param>
    /// <returns>False when it is stamped too far ahead.</returns>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    bool AdmitGlanced(ReadOnlySpan<byte> record);

    /// <summary>Keeps all other threads out of a partition, until this one disposes of the result: what it reads
    /// meanwhile is of one moment, and what it joins appears at one.</summary>
    /// <param name="partition">0 to 4095.</param>
    IDisposable? Freeze(ushort partition);

    /// <summary>Locks a partition for the provider's protocol thread, unless another thread keeps it locked, as while reading the
    /// disk. Locks may nest. Peers' writes must not be joined inside one.</summary>
    /// <param name="partition">0 to 4095, or null for all.</param>
    /// <returns>Whether <see cref="Unlock"/> has to follow.</returns>
    bool TryLock(ushort? partition);

    /// <summary>Releases what <see cref="TryLock"/> has locked.</summary>
    /// <param name="partition">The same argument.</param>
    void Unlock(ushort? partition);

    /// <summary>The number of locks refused so far. While it grows, postponed work should be retried soon.</summary>
    long LockRefusals { get; }

    /// <summary>A hash of what is live in a key, the same on every node; 0 for nothing.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">The key; it need not exist.</param>
    ulong HashOf(ushort partition, ReadOnlySpan<byte> name);

    /// <summary>Whether a key that is in memory is too large to cache.</summary>
    /// <param name="key">The key.</param>
    bool IsLarge(KeyName key);

    /// <summary>Whether that is so because of its single value, which every push would have to carry whole.</summary>
    /// <param name="key">The key.</param>
    bool HasLargeValue(KeyName key);

    /// <summary>Whether somebody waits for a key or watches it; also true if its partition cannot be locked.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">The key.</param>
    bool IsAwaited(ushort partition, ReadOnlySpan<byte> name);

    /// <summary>Lets another thread list the keys that are here, or counts them at once.</summary>
    /// <param name="query">Which keys.</param>
    /// <param name="arrived">Called by any thread when they are listed.</param>
    /// <returns>Null when the store failed.</returns>
    Task<KeyListing?> ListAsync(KeyQuery query, Action arrived);

    /// <summary>Lets the calls of a node that keeps everything raise and respect fences, as its peers do that keep a part.
    /// </summary>
    /// <param name="fences">Raises them; null when there are no such peers any more.</param>
    void UseFences(IKeyLeases? fences);

    /// <summary>A node that kept everything keeps a part from now on, and uses fences for good.</summary>
    /// <param name="leases">What it may answer from of the partitions that it will not hold.</param>
    void UseLeases(IKeyLeases leases);

    /// <summary>What clients of this node want to hear of keys that are not held here.</summary>
    KeyEventKinds WantedEvents { get; }

    /// <summary>Tells them what a holder has reported.</summary>
    /// <param name="happened">The event.</param>
    void Notify(KeyEvent happened);

    /// <summary>Says what other nodes want to hear of keys that are held here.</summary>
    /// <param name="kinds">Which events.</param>
    /// <param name="report">Takes each, with the number of the peer whose write it was or 0. It is called while others wait.
    /// </param>
    void ReportEvents(KeyEventKinds kinds, Action<KeyEvent, ushort> report);

    /// <summary>The keys that have copies here. They are read as they are asked for, by one thread at a time.</summary>
    /// <param name="partition">A partition that is not held.</param>
    IEnumerable<byte[]> EnumerateCopies(ushort partition);

    /// <summary>Lets go of a copy: nobody is told, for nothing is deleted.</summary>
    /// <param name="partition">A partition that is not held.</param>
    /// <param name="name">The key.</param>
    /// <returns>False while it is needed, or holds what this node wrote and some owner lacks, or is part of a partition
    /// that comes or goes as a whole.</returns>
    bool TryDrop(ushort partition, ReadOnlySpan<byte> name);

    /// <summary>Drops the elements that all owners have from a copy that is not leased; on another thread if some are on disk.</summary>
    /// <param name="key">The key. It must not be fetched or dropped meanwhile.</param>
    /// <param name="isWanted">Called with the partition locked, on any thread; false cancels.</param>
    /// <param name="done">Called if another thread has completed the task.</param>
    /// <returns>Whether there were any.</returns>
    Task<bool> TrimAsync(KeyName key, Func<bool> isWanted, Action done);

    /// <summary>Whether it is worth bringing a copy into memory for <see cref="TryDrop"/>; no disk is waited for.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">The key.</param>
    bool MayDrop(ushort partition, ReadOnlySpan<byte> name);

    /// <summary>Frees what was remembered for the next attempt to drop a copy.</summary>
    /// <param name="key">The key; its partition is locked.</param>
    void CancelDrop(KeyName key);

    /// <summary>What this node wrote in a partition while it did not hold it, and may still have.</summary>
    /// <param name="partition">A partition that is not held.</param>
    CopyWrites WrittenIn(ushort partition);

    /// <summary>What this node wrote in a partition up to here may be among what was dropped, removals included. A record
    /// that lacks some of it must not be taken in: what was removed would be there again, and the sums of this node's own
    /// counters would start again.</summary>
    /// <param name="partition">0 to 4095.</param>
    Stamp DroppedThrough(ushort partition);
}

/// <summary>Receives what was changed.</summary>
/// <param name="origin">Who did; zero for what anti-entropy found.</param>
/// <param name="key">The key; its name is empty and its partition 65535 when everything was deleted.</param>
/// <param name="record">Which record of it; empty for all.</param>
public delegate void ChangeTaker(Origin origin, ChangedKey key, ReadOnlySpan<byte> record);

/// <summary>A key that was changed.</summary>
/// <param name="partition">0 to 4095, or 65535.</param>
/// <param name="name">The name.</param>
public readonly ref struct ChangedKey(ushort partition, ReadOnlySpan<byte> name)
{
    /// <summary>0 to 4095, or 65535 for everything.</summary>
    public ushort Partition { get; } = partition;

    /// <summary>The name.</summary>
    public ReadOnlySpan<byte> Name { get; } = name;
}

/// <summary>What a node wrote at copies in one partition.</summary>
/// <param name="Newest">Up to when; zero when nothing is there.</param>
/// <param name="Earlier">Up to when under an earlier incarnation.</param>
public readonly record struct CopyWrites(Stamp Newest, Stamp Earlier);
