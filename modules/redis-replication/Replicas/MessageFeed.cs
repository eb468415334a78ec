using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Propagation;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>Brings published messages into the history. Nobody knows what the clients of replicas listen to, so other nodes are
/// asked for every channel.</summary>
internal sealed class MessageFeed(MessageHub hub, ReplicationHistory history)
{
    private bool _isOn;

    /// <summary>Begins or ends that; by one thread at a time.</summary>
    public void Switch(bool isOn)
    {
        if (isOn != _isOn)
        {
            _isOn = isOn;
            hub.Propagate = isOn ? Append : null;
            hub.Relay?.Listen(SubscriptionKind.Pattern, [.. "*"u8], isOn);
        }
    }

    private void Append(SubscriptionKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        try
        {
            history.Append(new ReplicaCommands().Begin(kind == SubscriptionKind.Shard ? "SPUBLISH" : "PUBLISH").Add(channel).Add(message));
        }
        catch (OutOfMemoryException)
        {
            history.Backlog?.Close("there is no memory for a message");
        }
    }
}
