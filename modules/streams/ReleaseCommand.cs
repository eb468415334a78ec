using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Streams;

/// <summary>XNACK: entries stay pending with their group but leave their consumer, and are the first to be claimed.
/// </summary>
internal static class ReleaseCommand
{
    internal static Reply Release(in CommandCall call)
    {
        if (!ClaimCommands.TryOpen(call, out StreamKey stream, out StreamGroup? group, out Reply error) ||
            !ReleaseOptions.TryParse(call.Args, out ReleaseOptions options, out error))
        {
            return error;
        }

        if (StreamId.ParseAll(call.Args, options.FirstId, options.Ids) is not { } ids)
        {
            return StreamErrors.InvalidId;
        }

        long released = 0;
        foreach (StreamId id in ids)
        {
            List<byte[]> names = group!.PendingWith(stream.Key, id);
            if (names.Count == 0 && options.Forces)
            {
                names = group.PendingNamesOf(stream.Key, id);
            }

            foreach (byte[] name in names)
            {
                PendingEntry? pending = PendingEntry.Find(stream.Key, name);
                PendingEntry.Release(stream.Key, name, options.DeliveriesAfter(pending?.Deliveries ?? 0));
            }

            released += names.Count > 0 ? 1 : 0;
        }

        return Reply.Integer(released);
    }
}
