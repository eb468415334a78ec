using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Tells others that keys have changed: clients that keep copies, and those who listen to keyspace
/// notifications.</summary>
/// <param name="sink">Receives notifications of enabled classes.</param>
/// <param name="subkeySink">Receives the elements that they are about.</param>
/// <param name="types">What the modules brought.</param>
/// <param name="presence">Which keys are held.</param>
internal sealed class Notifications(KeyspaceEventSink? sink, SubkeyEventSink? subkeySink, KeyTypeCatalog types, Presence presence)
{
    /// <summary>Those that no command here has raised; made while the keyspace is put together.</summary>
    public PeerEvents Peers => field ??= new PeerEvents(types, presence, this);

    /// <summary>Classes of notifications raised; CONFIG SET notify-keyspace-events.</summary>
    public KeyspaceEvents Enabled { get; set; }

    /// <summary>Whether notifications are raised here too for what other nodes wrote.</summary>
    public bool IncludesRemote { get; set; }

    /// <summary>Learns which keys change.</summary>
    public KeyspaceObserver Observer { get; set; } = KeyspaceObserver.None;

    /// <summary>Tells what a call that is over has done.</summary>
    /// <param name="by">The connection whose call it was, or null.</param>
    /// <param name="hasFlushed">Whether it removed every key, or all of a database.</param>
    /// <param name="changes">Keys that it changed.</param>
    /// <param name="events">What it wants told.</param>
    public void Raise(ISession? by, bool hasFlushed, List<byte[]> changes, List<CallEvent> events)
    {
        if (hasFlushed && Observer.IsWatching)
        {
            Observer.Flushed(by);
        }

        if (changes.Count > 0)
        {
            Observer.Changed(by, changes);
        }

        foreach (CallEvent told in events)
        {
            told.Tell(sink);
        }
    }

    /// <summary>What tells of elements once a call is over.</summary>
    public CallEvent OfSubkeys(string eventName, byte[] name, IReadOnlyList<byte[]> subkeys) =>
        new(() => subkeySink?.Invoke(eventName, name, subkeys));

    /// <summary>Raises a notification, if its class is enabled.</summary>
    public void Raise(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name)
    {
        if ((Enabled & eventClass) != 0)
        {
            sink?.Invoke(eventClass, eventName, name);
        }
    }
}
