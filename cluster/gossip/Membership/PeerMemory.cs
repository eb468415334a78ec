using System.Globalization;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>
/// What a node remembers across restarts: its last generation, so that the next one is later whatever the clock says,
/// where the others were, so that it finds them when all seeds have moved, and their numbers, so that it does not take
/// itself for alone before they answer.
/// </summary>
/// <remarks>A node that starts while it is cut off sees nobody. If it took itself for alone it would forget counter
/// resets, flushes and acknowledgements that others have yet to hear of, so it waits for the members that it has
/// written down. A node that never had peers has none written down, and forgets at once. A text file, one thing a
/// line: <c>generation N</c>, <c>peer HOST:PORT</c>, <c>region NAME</c>, <c>members N N N</c>, <c>left N N</c>,
/// <c>removals N:COUNT N:COUNT</c> and <c>removed</c>. Lines that cannot be parsed are skipped.</remarks>
/// <param name="Generation">The last generation used.</param>
/// <param name="Peers">Where other nodes were.</param>
internal sealed record PeerMemory(ulong Generation, IReadOnlyList<PeerAddress> Peers)
{
    private const int PeersMax = 256;

    public static PeerMemory Empty { get; } = new(0, []);

    /// <summary>The numbers of the nodes that may come back with data, those that have left too; null when nobody
    /// wrote them down.</summary>
    public IReadOnlyList<ushort>? Members { get; init; }

    /// <summary>Those of them that have left.</summary>
    public IReadOnlyList<ushort> Left { get; init; } = [];

    /// <summary>See <see cref="RegionAgreement.Committed"/>.</summary>
    public string Region { get; init; } = "";

    /// <summary>See <see cref="RemovedMembers.Table"/>.</summary>
    public IReadOnlyList<Removal> Removals { get; init; } = [];

    /// <summary>Whether this node has learnt of its own removal.</summary>
    public bool IsRemoved { get; init; }

    public static PeerMemory Parse(string text)
    {
        ulong generation = 0;
        List<PeerAddress> peers = [];
        ushort[]? members = null;
        ushort[] left = [];
        string region = "";
        Removal[] removals = [];
        bool isRemoved = false;
        foreach (string line in text.Split('\n', StringSplitOptions.TrimEntries))
        {
            string[] words = line.Split(' ');
            if (words is ["generation", string number] &&
                ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ulong read) &&
                read < 1UL << 61)
            {
                generation = read;
            }
            else if (words is ["peer", string place] && peers.Count < PeersMax &&
                PeerAddress.TryParse(place, 0, out PeerAddress peer))
            {
                peers.Add(peer);
            }
            else if (words is ["region", string name])
            {
                region = name;
            }
            else if (words[0] == "members")
            {
                members = [.. words.Skip(1).Select(NumberOrZero).Where(node => node != 0)];
            }
            else if (words[0] == "left")
            {
                left = [.. words.Skip(1).Select(NumberOrZero).Where(node => node != 0)];
            }
            else if (words[0] == "removals")
            {
                removals = [.. words.Skip(1).Select(Removal.Parse).OfType<Removal>()];
            }

            isRemoved |= words is ["removed"];
        }

        return new PeerMemory(generation, peers)
        {
            Members = members,
            Left = left,
            Region = region,
            Removals = removals,
            IsRemoved = isRemoved,
        };
    }

    public string Format() => string.Concat(
        Peers.Take(PeersMax).Select(p => $"peer {p}\n")
            .Prepend(string.Create(CultureInfo.InvariantCulture, $"generation {Generation}\n"))
            .Concat(Region.Length == 0 ? [] : [$"region {Region}\n"])
            .Concat(Removals.Count == 0 ? [] : [$"removals {string.Join(' ', Removals)}\n"])
            .Concat(IsRemoved ? ["removed\n"] : [])
            .Concat(Left.Count == 0 ? [] : [$"left {string.Join(' ', Left)}\n"])
            .Concat(Members is null ? [] : [$"members {string.Join(' ', Members)}\n"]));

    private static ushort NumberOrZero(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number) ? number : (ushort)0;
}
