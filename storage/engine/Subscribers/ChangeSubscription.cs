using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>The slices of one subscriber.</summary>
internal sealed class ChangeSubscription(IChangeSubscriber subscriber, FeedBacklog backlog)
{
    private readonly Lock _lock = new();
    private volatile KeyFilter? _filter = subscriber.FollowsAllKeys ? null : KeyFilter.None;
    private volatile bool _hasSlices;

    /// <summary>By partition. The inner arrays are replaced, never changed, so that readers need no lock.</summary>
    private readonly SliceFeed[][] _slices = [.. Enumerable.Repeat<SliceFeed[]>([], Limits.Partitions)];

    public IChangeSubscriber Subscriber => subscriber;

    public string Name { get; } = subscriber.Name;

    public RecordKind? Kind { get; } = subscriber.FollowedKind;

    public DerivedKeys Keys { get; } = new(subscriber.Name);

    public FeedBacklog Backlog => backlog;

    public NodeRows NodeRows { get; } = new(backlog);

    /// <summary>The keys that it follows; null for all.</summary>
    public KeyFilter? Filter => _filter;

    /// <summary>Whether it follows no key and has no slice, so that resets need not visit the partitions.</summary>
    public bool IsUnused => !_hasSlices && _filter is { Space: null };

    /// <summary>Whether it cannot know any key, so that a flush is nothing to it and it has no slice to save.</summary>
    public bool KnowsNothing => !_hasSlices && _filter?.Space is null;

    /// <summary>The subscriber's version for which all slices were last reset.</summary>
    public long Version
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = subscriber.Version;

    /// <summary><see cref="Version"/> when the running checkpoint began.</summary>
    public long SavedVersion { get; set; }

    /// <summary>Changes the filter, and saves it as the node-wide row without a key.</summary>
    public void Follow(KeyFilter filter)
    {
        lock (_lock)
        {
            byte[] stored = filter.ToBytes();
            if (_filter?.ToBytes().AsSpan().SequenceEqual(stored) == false)
            {
                _filter = filter;
                NodeRows.Write([new([], stored)]);
            }
        }
    }

    public void LoadFilter(IStore store) => _filter = _filter is not null && store.Get(Keys.AllNodeRows.From) is { } stored ? KeyFilter.Read(stored) : _filter;

    public bool Follows(ReadOnlySpan<byte> storedName) => _filter?.Matches(storedName) != false;

    public bool Follows(int space) => _filter is not { } filter || filter.Space == space;

    /// <summary>Whether a key has elements of its <see cref="Kind"/>, or may have had some.</summary>
    public bool Concerns(KeyEntry entry) =>
        Kind is null || entry.Elements?.CountOf(Kind.Tag) > 0 || (_hasSlices && Find(entry.Space, entry.Partition) is { IsBlank: false });

    public SliceFeed[] In(ushort partition) => Volatile.Read(ref _slices[partition]);

    public SliceFeed SliceOf(int space, ushort partition)
    {
        if (Find(space, partition) is { } known)
        {
            return known;
        }

        lock (_lock)
        {
            if (Find(space, partition) is null)
            {
                _hasSlices = true;
                Volatile.Write(ref _slices[partition], [.. _slices[partition], new SliceFeed(Backlog, space, partition)]);
            }

            return Find(space, partition)!;
        }
    }

    public SliceFeed? Find(int space, ushort partition)
    {
        foreach (SliceFeed slice in In(partition))
        {
            if (slice.Space == space)
            {
                return slice;
            }
        }

        return null;
    }
}
