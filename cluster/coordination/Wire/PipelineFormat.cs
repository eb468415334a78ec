using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// How commands of a pipeline travel to their owner together, and their replies back: <code>
/// "@pipeline" { partition u16, the command as <see cref="RoutedArguments"/> } -> { written i64 | length u32 | reply }
/// </code> There are replies to the first commands, and the others have not run.
/// </summary>
internal static class PipelineFormat
{
    private static ReadOnlySpan<byte> Name => "@pipeline"u8;

    /// <param name="commands">Commands of one client, which differ in arguments and partition only.</param>
    public static RoutedCommand Join(IReadOnlyList<RoutedCommand> commands)
    {
        var words = new List<byte[]>((2 * commands.Count) + 1) { Name.ToArray() };
        foreach (RoutedCommand command in commands)
        {
            words.Add(PeerQuestion.ToBytes(command.Partition!.Value));
            words.Add(command.Arguments);
        }

        return commands[0] with { Arguments = RoutedArguments.Write(words), Partition = null };
    }

    /// <param name="joined">A question of another node.</param>
    /// <param name="ranges">Its words; see <see cref="PeerQuestion.TryRead"/>.</param>
    /// <returns>Null when that is no pipeline, or does not decode.</returns>
    public static List<RoutedCommand>? TrySplit(RoutedCommand joined, ArgumentRange[] ranges)
    {
        var words = new CommandArgs(joined.Arguments, ranges);
        if (!words[0].SequenceEqual(Name) || words.Count % 2 == 0)
        {
            return null;
        }

        var commands = new List<RoutedCommand>(words.Count / 2);
        for (int i = 1; i < words.Count; i += 2)
        {
            if (PeerQuestion.ToNumber(words[i]) is not (< Limits.Partitions and var partition))
            {
                return null;
            }

            commands.Add(joined with { Arguments = words[i + 1].ToArray(), Partition = partition, NeverWaits = true });
        }

        return commands;
    }

    public static byte[] WriteReplies(List<RoutedReply> replies)
    {
        var writer = new RecordWriter();
        foreach (RoutedReply reply in replies)
        {
            writer.WriteInt64(reply.JournalPosition);
            writer.WriteUInt32((uint)reply.Bytes.Length);
            writer.WriteBytes(reply.Bytes);
        }

        return writer.ToArray();
    }

    /// <summary>Tells how each command has ended. Where replies do not decode, nobody knows.</summary>
    /// <param name="joined">How they have ended together.</param>
    /// <param name="count">How many were sent.</param>
    public static RoutedReply[] ReadReplies(RoutedReply joined, int count)
    {
        var replies = new RoutedReply[count];
        Array.Fill(replies, new RoutedReply(joined.End == RoutedEnd.InDoubt ? RoutedEnd.InDoubt : RoutedEnd.NotRun, [], 0));
        var reader = new RecordReader(joined.Bytes);
        int at = 0;
        try
        {
            for (; at < count && reader.Remaining > 0; at++)
            {
                long written = reader.ReadInt64();
                int length = (int)Math.Min(reader.ReadUInt32(), int.MaxValue);
                replies[at] = joined with { Bytes = reader.ReadBytes(length).ToArray(), JournalPosition = written };
            }
        }
        catch (RecordFormatException)
        {
            replies.AsSpan(at).Fill(new RoutedReply(RoutedEnd.InDoubt, [], 0));
        }

        return replies;
    }
}
