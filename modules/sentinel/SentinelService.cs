using System.Net;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;

namespace Marekvs.Modules.Sentinel;

/// <summary>
/// A small server beside the node's own, with its own clients, password, messages and commands, and no way to the data. It
/// answers while the node loads, is paused, busy or drained. The port for data knows no SENTINEL: libraries take whoever
/// answers it for a server without keys.
/// </summary>
public sealed class SentinelService(
    INodeSettings settings, INodeState node, IClusterTopology cluster, INodePorts ports, ICommandCatalog catalog) : IRespListener
{
    private static readonly string[] Borrowed =
        ["PING", "ECHO", "QUIT", "AUTH", "HELLO", "CLIENT|ID", "CLIENT|GETNAME", "CLIENT|SETNAME", "CLIENT|SETINFO"];

    public RespListenerOptions? Options => settings.Read<int?>("listen.sentinelPort") is { } port
        ? new RespListenerOptions(
            "sentinel", port, settings.Read<bool>("tls.sentinel"), settings.Read<string>("sentinel.password"),
            Limits.SentinelArgumentBytesMax, Limits.SentinelBufferBytesMax)
        : null;

    public void OnListening(IPEndPoint address) => ports.Publish(PortRole.Sentinel, address);

    private static CommandSpec Row(string name, int arity, CommandHandler handler, CommandFlags flags = None) =>
        new(name, arity, flags, KeySpec.None, handler);

    public IEnumerable<CommandSpec> CreateCommands(IRespPort port)
    {
        var view = new SentinelView(settings, node, cluster, ports, port.Messages);
        node.Changed += view.Follow;
        var commands = new SentinelCommands(node, cluster, view, port);
        var channels = new SentinelListening(port.Messages, SubscriptionKind.Channel);
        var patterns = new SentinelListening(port.Messages, SubscriptionKind.Pattern);
        return
        [
            .. Borrowed.Select(name => catalog.Find(name)!),
            Row("INFO", -1, commands.Info),
            Row("ROLE", 1, commands.Role),
            Row("SUBSCRIBE", -2, channels.Begin, AllowedWhenSubscribed),
            Row("UNSUBSCRIBE", -1, channels.End, AllowedWhenSubscribed),
            Row("PSUBSCRIBE", -2, patterns.Begin, AllowedWhenSubscribed),
            Row("PUNSUBSCRIBE", -1, patterns.End, AllowedWhenSubscribed),
            Row("SENTINEL|GET-MASTER-ADDR-BY-NAME", 3, commands.Address),
            Row("SENTINEL|GET-PRIMARY-ADDR-BY-NAME", 3, commands.Address),
            Row("SENTINEL|MASTERS", 2, commands.Masters),
            Row("SENTINEL|PRIMARIES", 2, commands.Masters),
            Row("SENTINEL|MASTER", 3, commands.Master),
            Row("SENTINEL|PRIMARY", 3, commands.Master),
            Row("SENTINEL|REPLICAS", 3, commands.Replicas),
            Row("SENTINEL|SLAVES", 3, commands.Replicas),
            Row("SENTINEL|SENTINELS", 3, commands.Sentinels),
            Row("SENTINEL|CKQUORUM", 3, commands.CheckQuorum),
            Row("SENTINEL|MYID", 2, commands.Id),
            Row("SENTINEL|HELP", 2, HelpText.For(
                "SENTINEL",
                ("GET-MASTER-ADDR-BY-NAME <name>", "Address and port of a node that serves."),
                ("MASTER <name>", "Describes that node."),
                ("MASTERS", "The same for every name."),
                ("REPLICAS <name>", "Describes the other nodes."),
                ("SENTINELS <name>", "Where the other nodes answer as Sentinels."),
                ("CKQUORUM <name>", "Counts the Sentinels that are alive."),
                ("MYID", "The id of this node."))),
        ];
    }
}
