using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Replication;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>How far the peers have this node's journal, for everybody who waits for that.</summary>
/// <param name="view">The members.</param>
/// <param name="wake">Lets the streams go on at once.</param>
internal sealed class JournalAcknowledgements(Func<ClusterView?> view, Action wake) : IJournalWitnesses
{
    private Acknowledgement[] _acknowledgements = [];
    private TaskCompletionSource? _growth;
    private int _isAwaited;

    public (int Having, int Synced) Count(long position, ushort? partition)
    {
        ClusterView? members = view();
        (int having, int synced) = (0, 0);
        foreach (Acknowledgement peer in Volatile.Read(ref _acknowledgements))
        {
            bool counts = partition is not { } one || (members?.Find(peer.Node) is { } member && members.OwnersIn(member.Region).Owns(one, peer.Node));
            having += counts && peer.Having >= position ? 1 : 0;
            synced += counts && peer.Synced >= position ? 1 : 0;
        }

        return (having, synced);
    }

    public Task WhenGrown()
    {
        TaskCompletionSource growth = Volatile.Read(ref _growth) ?? Interlocked.CompareExchange(
            ref _growth, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), null) ?? _growth;
        Volatile.Write(ref _isAwaited, 1);
        wake();
        return growth.Task;
    }

    /// <summary>Whether somebody has begun to wait since this was last asked.</summary>
    public bool TakeAwaited() => Interlocked.Exchange(ref _isAwaited, 0) != 0;

    /// <summary>Looks at the streams again; on their thread.</summary>
    public void Look(IReadOnlyList<PeerSession> sessions)
    {
        Span<Acknowledgement> now = stackalloc Acknowledgement[sessions.Count];
        int count = 0;
        for (int i = 0; i < sessions.Count; i++)
        {
            if (sessions[i] is { IsConnected: true, Sender: { IsStreaming: true } sender } session)
            {
                now[count++] = new Acknowledgement(
                    session.Node, Math.Min(sender.Acknowledged, sender.Complete), Math.Min(sender.Synced, sender.Complete));
            }
        }

        if (!now[..count].SequenceEqual(_acknowledgements))
        {
            Volatile.Write(ref _acknowledgements, now[..count].ToArray());
            Interlocked.Exchange(ref _growth, null)?.SetResult();
        }
    }

    private readonly record struct Acknowledgement(ushort Node, long Having, long Synced);
}
