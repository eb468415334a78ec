using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Connections;

/// <summary>Passes reads and changes to the plugin for client-side caching, while any client uses it.</summary>
internal sealed class TrackingHooks : KeyspaceObserver
{
    private int _count;

    public IClientTracker? Tracker { get; set; }

    /// <summary>The number of clients that track keys.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Calls do not overlap.</summary>
    public void Switch(Session session, bool isOn)
    {
        if (isOn != ((session.Flags & SessionFlags.Tracks) != 0))
        {
            session.Flags ^= SessionFlags.Tracks;
            IsWatching = Interlocked.Add(ref _count, isOn ? 1 : -1) > 0;
        }

        if (isOn)
        {
            session.Clients.Messages.AnnounceKeyEvents(session);
        }
    }

    public void Stop(Session session)
    {
        if (session.Tracking.Mode is not null)
        {
            Tracker?.StopTracking(session);
        }
    }

    public void Remember(Session session, CommandSpec command, CommandArgs args) => Tracker?.Remember(session, command, args);

    public void InvalidateReadElsewhere(Session session, CommandSpec command, CommandArgs args)
    {
        if (session.TracksReads)
        {
            Tracker?.InvalidateReadElsewhere(session, command, args);
        }
    }

    public override void Changed(ISession? by, IReadOnlyList<byte[]> names) => Tracker?.Changed(by, names);

    public override void Flushed(ISession? by) => Tracker?.Flushed(by);
}
