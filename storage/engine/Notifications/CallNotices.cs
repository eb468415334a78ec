using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>What others are told when a call is over: the keys that it changed, and its events in their order. Keys go by the
/// names under which they are stored.</summary>
internal sealed class CallNotices(Notifications notifications)
{
    private readonly List<CallEvent> _events = [];
    private readonly List<byte[]> _changes = [];

    /// <summary>Events so far.</summary>
    public int Count => _events.Count;

    /// <summary>Another call begins. Most have told nothing, and leave the lists alone.</summary>
    public void Begin()
    {
        if (_events.Count > 0)
        {
            _events.Clear();
        }

        if (_changes.Count > 0)
        {
            _changes.Clear();
        }
    }

    /// <summary>Forgets the events behind the first so many.</summary>
    public void TakeBackTo(int count) => _events.RemoveRange(count, _events.Count - count);

    /// <summary>Whether one of these classes is enabled.</summary>
    public bool AreWanted(KeyspaceEvents events) => (notifications.Enabled & events) != 0;

    /// <summary>Adds an event, if its class is enabled.</summary>
    public void Add(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name)
    {
        if (AreWanted(eventClass))
        {
            _events.Add(new CallEvent(eventClass, eventName, name.ToArray()));
        }
    }

    /// <summary>Adds something to be done in its turn.</summary>
    public void Add(Action effect) => _events.Add(new CallEvent(effect));

    /// <summary>Adds an event that names elements.</summary>
    public void AddSubkeys(string eventName, byte[] name, IReadOnlyList<byte[]> subkeys) =>
        _events.Add(notifications.OfSubkeys(eventName, name, subkeys));

    /// <summary>A key came into being; that is told ahead of what the commands say that made it.</summary>
    public void AddNew(int position, ReadOnlySpan<byte> name)
    {
        if (AreWanted(KeyspaceEvents.New))
        {
            _events.Insert(Math.Min(position, _events.Count), new CallEvent(KeyspaceEvents.New, "new", name.ToArray()));
        }
    }

    /// <summary>A key's value is no longer what it was.</summary>
    public void AddChange(byte[] name)
    {
        if (notifications.Observer.IsWatching)
        {
            _changes.Add(name);
        }
    }

    /// <inheritdoc cref="AddChange(byte[])"/>
    public void AddChange(KeyEntry entry)
    {
        if (notifications.Observer.IsWatching)
        {
            _changes.Add(entry.NameSpan.ToArray());
        }
    }

    /// <summary>The time of a key was up. Of a copy its holder tells that.</summary>
    public void AddExpired(KeyEntry entry)
    {
        AddChange(entry);
        if (notifications.Peers.TryTellExpiry(this, KeyEventKinds.Expired, entry))
        {
            Add(KeyspaceEvents.Expired, "expired", entry.NameSpan);
        }
    }

    /// <summary>The same of elements, and of their key if they were the last.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="type">Its type while it had them.</param>
    /// <param name="subkeys">Their names; null when nobody wants them.</param>
    public void AddExpiredElements(KeyEntry entry, KeyType type, List<byte[]>? subkeys)
    {
        AddChange(entry);
        KeyEventKinds kind = entry.HasContent ? KeyEventKinds.ElementsExpired : KeyEventKinds.LastElementsExpired;
        if (!notifications.Peers.TryTellExpiry(this, kind, entry, type))
        {
            return;
        }

        if (type.ElementsExpired is (KeyspaceEvents eventClass, string eventName))
        {
            Add(eventClass, eventName, entry.Name);
            if (subkeys is not null && AreWanted(eventClass))
            {
                AddSubkeys(eventName, entry.Name, subkeys);
            }
        }

        if (!entry.HasContent)
        {
            Add(KeyspaceEvents.Generic, "del", entry.Name);
        }
    }

    /// <summary>Tells all of it.</summary>
    /// <param name="by">Whose call it was.</param>
    /// <param name="hasFlushed">Whether it removed every key, or all of a database.</param>
    public void Tell(ISession? by, bool hasFlushed) => notifications.Raise(by, hasFlushed, _changes, _events);
}
