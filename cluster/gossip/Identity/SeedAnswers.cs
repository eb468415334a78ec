using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Identity;

/// <summary>Tracks which of the addresses behind the seeds have answered a node that has no cluster yet.</summary>
/// <param name="seeds">Names or addresses from the settings.</param>
/// <param name="resolve">The addresses of a name; none while it does not resolve.</param>
internal sealed class SeedAnswers(IReadOnlyList<PeerAddress> seeds, Func<PeerAddress, IReadOnlyList<PeerAddress>> resolve)
{
    private readonly HashSet<PeerAddress> _own = [];
    private readonly HashSet<PeerAddress> _answered = [];

    public IEnumerable<PeerAddress> Unresolved => seeds.Where(seed => !_own.Contains(seed) && resolve(seed).Count == 0);

    public IEnumerable<PeerAddress> Silent => Addresses.Except(_own).Except(_answered);

    public bool HaveAllAnswered => !Unresolved.Any() && !Silent.Any();

    private IEnumerable<PeerAddress> Addresses => seeds.SelectMany(resolve);

    /// <summary>Notes the name under which this node is reached, whether or not it resolves here.</summary>
    public void NoteAdvertised(PeerAddress self) => _own.UnionWith(resolve(self).Append(self));

    /// <summary>Notes that this node's own datagram came back. Only addresses count: a name may later stand for more nodes.</summary>
    public void NoteOwn(PeerAddress from) => Note(_own, from);

    public void NoteAnswer(PeerAddress from) => Note(_answered, from);

    private void Note(HashSet<PeerAddress> known, PeerAddress from)
    {
        if (resolve(from) is [var address] && Addresses.Contains(address))
        {
            known.Add(address);
        }
    }
}
