using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Storage.Engine.Subscribers;

/// <summary>The slices of one subscriber.</summary>
internal sealed class ChangeSubscription(IChangeSubscriber subscriber, bool runsInline)
{
    private readonly Lock _lock = new();

    /// <summary>By partition. The inner arrays are replaced, never changed, so that readers need no lock.</summary>
    private readonly SliceFeed[][] _slices = [.. Enumerable.Repeat<SliceFeed[]>([], Limits.Partitions)];

    public IChangeSubscriber Subscriber => subscriber;

    public string Name { get; } = subscriber.Name;

    public DerivedKeys Keys { get; } = new(subscriber.Name);

    public FeedBacklog Backlog { get; } = new(runsInline);

    /// <summary>The subscriber's version for which all slices were last reset.</summary>
    public long Version
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = subscriber.Version;

    /// <summary><see cref="Version"/> when the running checkpoint began.</summary>
    public long SavedVersion { get; set; }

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
                Volatile.Write(ref _slices[partition], [.. _slices[partition], new SliceFeed(Backlog, space, partition)]);
            }

            return Find(space, partition)!;
        }
    }

    private SliceFeed? Find(int space, ushort partition)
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
