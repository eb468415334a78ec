using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;

namespace Marekvs.Modules.Sentinel;

/// <summary>SUBSCRIBE and UNSUBSCRIBE of one kind for a Sentinel's events. Those of a module would show the messages of
/// applications to clients that gave no password, and let them listen to names without end.</summary>
internal sealed class SentinelListening(MessageHub hub, SubscriptionKind kind)
{
    public Reply Begin(in CommandCall call)
    {
        if (CountOf(call) + call.Args.Count - 1 > Limits.SentinelSubscriptionsMax)
        {
            return Reply.Error("ERR too many subscriptions"u8);
        }

        for (int i = 1; i < call.Args.Count; i++)
        {
            hub.Subscribe(call.Session, kind, call.Args[i]);
            Confirm(call, Reply.Bulk(call.Args[i]));
        }

        return Reply.Written;
    }

    public Reply End(in CommandCall call)
    {
        List<byte[]> names = call.Args.Count == 1 ? [.. call.Session.Subscriptions.Names(kind)] : [];
        for (int i = 1; i < call.Args.Count; i++)
        {
            names.Add(call.Args[i].ToArray());
        }

        foreach (byte[] name in names)
        {
            hub.Unsubscribe(call.Session, kind, name);
            Confirm(call, Reply.Bulk(name));
        }

        if (names.Count == 0)
        {
            Confirm(call, Reply.Nil);
        }

        return Reply.Written;
    }

    private static long CountOf(in CommandCall call) =>
        call.Session.Subscriptions.Count(SubscriptionKind.Channel) + call.Session.Subscriptions.Count(SubscriptionKind.Pattern);

    private static void Confirm(in CommandCall call, Reply name)
    {
        call.Writer.Push(3);
        call.Writer.Bulk(call.Command.Name.ToLowerInvariant());
        call.Writer.Write(name);
        call.Writer.Integer(CountOf(call));
    }
}
