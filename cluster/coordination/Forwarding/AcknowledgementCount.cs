using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// How many nodes have what a client wrote, when some of it was written at other nodes: each of these is asked, and the
/// smallest count holds for everything.
/// </summary>
/// <param name="writes">The client's newest write at each node where it has written through this one.</param>
internal sealed class AcknowledgementCount(Dictionary<ushort, RemoteWrite> writes)
{
    /// <summary>No question waits for longer at another node, so none has to be taken back.</summary>
    private const int RecountMilliseconds = 200;

    private readonly Queue<KeyValuePair<ushort, RemoteWrite>> _left = new(writes);
    private Task? _recount;

    /// <summary>Whether the nodes only tell what they have, and the waiting is done here, with <see cref="Recount"/>: they know
    /// nothing of this node's Redis replicas, and would wait for more nodes than there are.</summary>
    public bool WaitsHere { get; init; }

    /// <summary>Nodes beside the one that has written.</summary>
    public long Having { get; private set; } = long.MaxValue;

    /// <summary>Whether the node that has written has it on disk, 1 or 0.</summary>
    public long Local { get; private set; } = 1;

    /// <summary>The next node to ask.</summary>
    public (ushort Node, RemoteWrite Write)? Next() =>
        _left.TryDequeue(out KeyValuePair<ushort, RemoteWrite> next) ? (next.Key, next.Value) : null;

    /// <summary>Takes what a node answers: <c>:n</c>, or <c>*2 :local :n</c>. One that cannot be asked knows of none.
    /// </summary>
    public void Take(RoutedReply reply)
    {
        string[] lines = LinesOf(reply);
        bool isPair = lines is ["*2", ..];
        Having = Math.Min(Having, NumberIn(lines, isPair ? 2 : 0));
        Local = Math.Min(Local, isPair || lines is [""] ? NumberIn(lines, 1) : 1);
    }

    /// <summary>What a node is asked in the place of the client's command.</summary>
    public byte[] QuestionFor(CommandArgs args) => WaitsHere ? Question(wanted: 0) : RoutedArguments.Write(args);

    /// <summary>Whether this node has taken in all those writes.</summary>
    public bool HaveArrived(IStreamTarget streams) => writes.All(write => streams.CursorOf(write.Key).Position >= write.Value.Position);

    /// <summary>Ends when <see cref="Having"/> has grown, or after a while.</summary>
    public Task Recount(ICommandRouter router, TimeProvider time) =>
        _recount is { IsCompleted: false } ? _recount : _recount = RecountAsync(router, time);

    private async Task RecountAsync(ICommandRouter router, TimeProvider time)
    {
        // A node that is lost answers at once.
        Task pause = Task.Delay(TimeSpan.FromMilliseconds(RecountMilliseconds), time);
        var question = new RoutedCommand(Question(Having + 1));
        RoutedReply[] replies = await Task.WhenAll(writes.Select(write =>
            router.Send(write.Key, question with { LastWrite = write.Value.Position, LastPartition = write.Value.Partition }).Reply));
        (long before, Having) = (Having, replies.Min(reply => NumberIn(LinesOf(reply), 0)));
        await (Having > before ? Task.CompletedTask : pause);
    }

    private static byte[] Question(long wanted) =>
        RoutedArguments.Write([[.. "WAIT"u8], Encoding.ASCII.GetBytes($"{wanted}"), Encoding.ASCII.GetBytes($"{RecountMilliseconds}")]);

    private static string[] LinesOf(RoutedReply reply) => Encoding.ASCII.GetString(reply.Bytes).Split("\r\n");

    private static long NumberIn(string[] lines, int index) =>
        index < lines.Length && lines[index].StartsWith(':') &&
        RedisNumber.TryParseInt64(Encoding.ASCII.GetBytes(lines[index][1..]), out long number)
            ? number
            : 0;
}
