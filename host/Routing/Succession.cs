using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Routing;

/// <summary>
/// How one soft owner follows another when nodes come or go. Each node finds the owners by itself, some sooner than
/// others, and the new one may lack what the old one has just handed out.
/// <para>So a node that has gained partitions runs nothing as an owner until every connected node has said that it takes
/// this one for their owner and that nothing of them is under way there; the answer comes behind that node's journal.
/// And a node whose command was refused waits until the refuser names the same owner as it does, instead of running the
/// command itself. Nodes that do not come to one view count as cut off from each other, and each goes on. <code>
/// "yield" number of the claimant u16, partitions -> 1   done, or 0: it takes another for the owner of one
/// "whose" partition u16                          -> the owner's number u16, once this node's own claim is over
/// </code> A node of an earlier version runs neither question, and is not waited for.</para>
/// </summary>
/// <param name="router">The way to the others.</param>
/// <param name="self">This node's number.</param>
/// <param name="runs">What is under way on this node.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Where it is told that nodes go on apart.</param>
internal sealed class Succession(ICommandRouter router, ushort self, RunsHere runs, TimeProvider time, ILogger logger)
    : IPeerQuestions
{
    private const string Name = "@owner";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    private readonly Lock _lock = new();
    private volatile PartitionSet _claimed = PartitionSet.None;
    private volatile Task? _claim;
    private volatile int _round;

    // The round in which this node has given up waiting for the view of a refuser.
    private volatile int _apartRound = -1;

    string IPeerQuestions.Name => Name;

    /// <summary>Whether this node is the soft owner of a partition, and has all its partitions from those before it: a
    /// pop of many keys names the partition of the first only.</summary>
    public bool MayRun(ushort partition) =>
        _claim is null && _claimed.Contains(partition) && router.SoftOwnerOf(partition) == self;

    /// <summary>Soft owners may have changed.</summary>
    public void Reconsider()
    {
        lock (_lock)
        {
            _round++;
            _claimed = _claimed.Intersect(Owned());
            _ = WhenClaimed();
        }
    }

    /// <summary>Completes when this node has the partitions that are its own.</summary>
    public Task WhenClaimed()
    {
        lock (_lock)
        {
            _claim ??= Owned().IsWithin(_claimed) ? null : Task.Run(ClaimAsync);
            return _claim ?? Task.CompletedTask;
        }
    }

    /// <summary>Waits until a node that has refused a command names the same owner as this one.</summary>
    /// <param name="refuser">That node; it may be this one.</param>
    /// <param name="partition">The partition of the command.</param>
    /// <returns>False when the command has to do without that node.</returns>
    public async Task<bool> AgreeAsync(ushort refuser, ushort partition)
    {
        if (refuser == self)
        {
            await WhenClaimed().ConfigureAwait(false);
            return router.SoftOwnerOf(partition) != 0;
        }

        RoutedCommand question = PeerQuestion.Of(Name, "whose"u8.ToArray(), PeerQuestion.ToBytes(partition));
        long began = time.GetTimestamp();
        while (_apartRound != _round)
        {
            RoutedReply reply = await router.Send(refuser, question).Reply.ConfigureAwait(false);
            if (reply.End == RoutedEnd.NotRun)
            {
                return false;
            }

            if (reply.Bytes.AsSpan().SequenceEqual(PeerQuestion.ToBytes(router.SoftOwnerOf(partition))))
            {
                return true;
            }

            if (time.GetElapsedTime(began) >= PeerQuestion.CutAfter && Interlocked.Exchange(ref _apartRound, _round) != _round)
            {
                logger.LogWarning(
                    "Assuming a network partition: node {Node} disagrees with this node about partition coordinators", refuser);
            }

            await Task.Delay(Pause, time).ConfigureAwait(false);
        }

        return false;
    }

    public async Task<byte[]?> AnswerAsync(IReadOnlyList<byte[]> arguments)
    {
        switch (arguments)
        {
            case [var word, var claimant, var claimed] when word.AsSpan().SequenceEqual("yield"u8) &&
                PeerQuestion.ToNumber(claimant) is { } owner && TryRead(claimed) is { } partitions:
                if (partitions.Members.Any(partition => router.SoftOwnerOf(partition) != owner))
                {
                    return [0];
                }

                await runs.WhenOverAsync(partitions).ConfigureAwait(false);
                return [1];
            case [var word, var number] when word.AsSpan().SequenceEqual("whose"u8) &&
                PeerQuestion.ToNumber(number) is < Limits.Partitions and var partition:
                await WhenClaimed().ConfigureAwait(false);
                return PeerQuestion.ToBytes(router.SoftOwnerOf(partition));
            default:
                return null;
        }
    }

    private static PartitionSet? TryRead(byte[] bytes)
    {
        try
        {
            var reader = new RecordReader(bytes);
            return PartitionSet.Read(ref reader);
        }
        catch (RecordFormatException)
        {
            return null;
        }
    }

    private PartitionSet Owned() => PartitionSet.Where(partition => router.SoftOwnerOf(partition) == self);

    private async Task ClaimAsync()
    {
        using var patience = new CancellationTokenSource(PeerQuestion.CutAfter, time);
        try
        {
            while (true)
            {
                int round = _round;
                PartitionSet gained = Owned().Except(_claimed);
                if ((gained.Count == 0 || await AskAllAsync(gained).WaitAsync(patience.Token).ConfigureAwait(false)) &&
                    TryEndClaim(round, gained))
                {
                    return;
                }

                await Task.Delay(Pause, time, patience.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            logger.LogWarning("Assuming a network partition: a connected node did not complete the coordinator handoff in time");
            lock (_lock)
            {
                (_claimed, _claim) = (Owned(), null);
            }
        }
    }

    /// <returns>False when owners have changed since the others were asked.</returns>
    private bool TryEndClaim(int round, PartitionSet gained)
    {
        lock (_lock)
        {
            if (round == _round)
            {
                (_claimed, _claim) = (_claimed.Union(gained), null);
            }

            return round == _round;
        }
    }

    /// <returns>Whether no connected node objects.</returns>
    private async Task<bool> AskAllAsync(PartitionSet gained)
    {
        var partitions = new RecordWriter();
        gained.Write(partitions);
        RoutedCommand question = PeerQuestion.Of(Name, "yield"u8.ToArray(), PeerQuestion.ToBytes(self), partitions.ToArray());
        RoutedReply[] replies = await Task.WhenAll(router.Peers.Select(peer => router.Send(peer, question).Reply))
            .ConfigureAwait(false);
        return Array.TrueForAll(replies, reply => reply is { End: RoutedEnd.NotRun } or { Bytes: [1] });
    }
}
