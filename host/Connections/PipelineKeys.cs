using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Commands;
using Marekvs.Host.Resp;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Connections;

/// <summary>Loads the keys of the commands that a client has sent behind one that waits for its own. They are taken to be
/// like the last, as those of a pipeline mostly are; a wrong guess costs only time.</summary>
internal static class PipelineKeys
{
    /// <summary>Lists them, for <see cref="CallTicket.NextKeys"/>.</summary>
    public static List<byte[]> List(Session session, ReadOnlySpan<byte> received, int at)
    {
        List<byte[]> names = [];
        while (names.Count < KeysAhead.Together && RespReader.TryPeek(received, ref at, out var key, KeyAt(session)))
        {
            names.Add(key.ToArray());
        }

        return names;
    }

    /// <summary>Asks their owners about them in the same glance, up to the first command that takes none.</summary>
    public static void Glance(Dispatcher dispatcher, Session session, ReadOnlySpan<byte> received, int at)
    {
        int left = Limits.KeysFetchedAheadMax;
        for (int start = at; left > 0 && RespReader.TryPeek(received, ref at, out var name, firstAt: 0); start = at)
        {
            if (dispatcher.Find(name) is not { Keys: { Finder: null, First: > 0 } keys } command)
            {
                return;
            }

            for (int index = keys.First; left > 0 && (keys.Last < 0 || index <= keys.Last); index += keys.Step, left--)
            {
                int again = start;
                RespReader.TryPeek(received, ref again, out var key, index);
                if (key.IsEmpty && index > keys.First)
                {
                    break;
                }

                if (!dispatcher.Keyspace!.TryGlanceAhead(session.Ticket, session.Database, command, key))
                {
                    return;
                }
            }
        }
    }

    /// <summary>Copies them from their owners, in one round trip instead of one each. Here a wrong guess would cost more,
    /// so each command is looked up: those that probably run at the owner need no copy.</summary>
    public static Task CopyAsync(Dispatcher dispatcher, Session session, ReadOnlySpan<byte> received, int at)
    {
        List<byte[]> names = [];
        for (int i = 0; i < Limits.KeysFetchedAheadMax; i++)
        {
            int start = at;
            if (!RespReader.TryPeek(received, ref at, out var name, firstAt: 0))
            {
                break;
            }

            if (dispatcher.Find(name) is { Keys: { Finder: null, First: > 0 } } command &&
                (command.Routing is null || ReferenceEquals(command, session.LastCommand!.Spec)) &&
                RespReader.TryPeek(received, ref start, out var key, command.Keys.First))
            {
                names.Add(key.ToArray());
            }
        }

        return dispatcher.Keyspace!.FetchAheadAsync(session.Database, names, session.Ticket);
    }

    /// <summary>The keys of a script stand behind its name and their number.</summary>
    public static int KeyAt(Session session) => IsLast(session, CommandFlags.RunsCommands) ? 3 : 1;

    private static bool IsLast(Session session, CommandFlags flag) => session.LastCommand?.Spec.Has(flag) == true;
}
