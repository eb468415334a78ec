using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Notifications of what no command at this node did: writes of peers, and expiry. Only a holder sees each of these, and
/// once; a copy comes, goes and skips changes. So holders report them to the nodes that want them, and copies are silent.
/// </summary>
internal sealed class PeerEvents(KeyTypeCatalog types, Presence presence, Notifications notifications)
{
    private volatile KeyEventKinds _reported;
    private Action<KeyEvent, ushort>? _report;

    public bool ReportsWrites => (_reported & KeyEventKinds.Writes) != 0;

    /// <inheritdoc cref="IKeyCopies.WantedEvents"/>
    public KeyEventKinds Wanted => notifications switch
    {
        { Observer.IsWatching: false, Enabled: KeyspaceEvents.None } => KeyEventKinds.None,
        { Observer.IsWatching: false, IncludesRemote: false } => KeyEventKinds.Expiries,
        _ => KeyEventKinds.Expiries | KeyEventKinds.Writes,
    };

    /// <inheritdoc cref="IKeyCopies.ReportEvents"/>
    public void Report(KeyEventKinds kinds, Action<KeyEvent, ushort> report) => (_report, _reported) = (report, kinds);

    /// <summary>Writes have changed keys.</summary>
    /// <param name="changed">The keys.</param>
    /// <param name="isOfPeer">False where a command here has raised notifications of its own.</param>
    /// <param name="writer">The peer; 0 when it is not known.</param>
    public void TellWrites(List<TouchedKey> changed, bool isOfPeer, ushort writer)
    {
        foreach ((KeyEntry entry, bool existed) in changed)
        {
            if (!presence.IsHere(entry.Partition) || !(existed || entry.IsCounted))
            {
                continue;
            }

            KeyEventKinds kind = !entry.IsCounted ? KeyEventKinds.Deleted : existed ? KeyEventKinds.Changed : KeyEventKinds.Created;
            KeyType? type = entry.IsCounted ? types.TypeOf(entry) : null;
            if (isOfPeer)
            {
                Raise(kind, type, entry.Name);
            }

            if (ReportsWrites)
            {
                _report!(EventOf(kind, entry, type), writer);
            }
        }
    }

    /// <summary>Reports, once a call is over, what it found expired.</summary>
    /// <returns>False for a copy.</returns>
    public bool TryTellExpiry(CallNotices notices, KeyEventKinds kind, KeyEntry entry, KeyType? type = null)
    {
        bool isHeld = presence.IsHere(entry.Partition);
        if (isHeld && (_reported & kind) != 0)
        {
            KeyEvent expiry = EventOf(kind, entry, type);
            notices.Add(() => _report!(expiry, 0));
        }

        return isHeld;
    }

    /// <inheritdoc cref="IKeyCopies.Notify"/>
    public void Notify(in KeyEvent happened)
    {
        if (notifications.Observer.IsWatching)
        {
            notifications.Observer.Changed(by: null, [happened.Key.Name]);
        }

        Raise(happened.Kind, types.TypeOfOrder(happened.TypeOrder), happened.Key.Name);
    }

    private static KeyEvent EventOf(KeyEventKinds kind, KeyEntry entry, KeyType? type) =>
        new(kind, new KeyName(entry.Partition, entry.Name), type?.Order ?? 0);

    private void Raise(KeyEventKinds kind, KeyType? type, byte[] name)
    {
        switch (kind)
        {
            case KeyEventKinds.Created or KeyEventKinds.Changed when notifications.IncludesRemote && type is not null:
                notifications.Raise(kind == KeyEventKinds.Created ? KeyspaceEvents.New : KeyspaceEvents.None, "new", name);
                notifications.Raise(type.Events, ChangeCommit.ChangedEvent, name);
                break;
            case KeyEventKinds.Deleted when notifications.IncludesRemote:
                notifications.Raise(KeyspaceEvents.Generic, "del", name);
                break;
            case KeyEventKinds.Expired:
                notifications.Raise(KeyspaceEvents.Expired, "expired", name);
                break;
            case KeyEventKinds.ElementsExpired or KeyEventKinds.LastElementsExpired:
                if (type?.ElementsExpired is (KeyspaceEvents eventClass, string eventName))
                {
                    notifications.Raise(eventClass, eventName, name);
                }

                notifications.Raise(kind == KeyEventKinds.ElementsExpired ? KeyspaceEvents.None : KeyspaceEvents.Generic, "del", name);
                break;
        }
    }
}
