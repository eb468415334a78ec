using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Scatter-gather for key listings and the queries of modules: divides a <see cref="KeyQuery"/> among holders, each partition to one, and puts
/// their answers together. A share whose holder refuses, is lost or is silent is divided anew, and goes on from its
/// position. Where nobody is left for a partition the whole survey fails.
/// </summary>
internal sealed class Surveyor(
    IReplica replica, ReadOptions options, LeaseTable table, PartitionKeeper partitions, RegionPeers peers,
    Action<ushort, SurveyMessage> ask)
{
    private const int ListedKeyBytes = 48;

    /// <summary>A step of a scan ends early when one holder has listed this much.</summary>
    private const int ShareBytesMax = 4 * 1024 * 1024;

    private readonly SortedSet<ushort> _peers = [];
    private readonly List<Share> _shares = [];
    private uint _lastId;

    public bool IsAwaited => _shares.Count > 0;

    /// <summary>Surveys that calls have wanted.</summary>
    public long Begun { get; private set; }

    private ushort Self => replica.Origin.Node;

    public void Connect(ushort node) => _peers.Add(node);

    public void Disconnect(ushort node)
    {
        _peers.Remove(node);
        _shares.FindAll(share => share.Holder == node).ForEach(share => (share.Holder, share.NextAt) = (null, 0));
    }

    public void Take(ushort node, SurveyedMessage answer, long now)
    {
        if (_shares.Find(share => share.Holder == node && share.Id == answer.Id) is not { } share)
        {
            return;
        }

        if (answer.State == SurveyState.Refused)
        {
            share.Survey.Doubted.Add(node);
            (share.Holder, share.NextAt) = (null, now + options.RetryMilliseconds);
            return;
        }

        share.ProgressAt = now;
        if (answer.Listing is not null && (share.Query.Module is null) != (answer.State == SurveyState.Listed))
        {
            throw new RecordFormatException("a scatter-gather result does not fit its query");
        }

        if (answer.Listing is { Error: not null } failure)
        {
            Fail(share.Survey, failure);
        }
        else if (answer.Listing is { } listing)
        {
            Add(share, listing, now);
        }
    }

    public void Tick(long now)
    {
        while (table.TryTakeSurvey(out (KeyQuery Query, Action<KeyListing?> Done) wanted))
        {
            Begun++;
            IReadOnlyList<(ushort Node, long Position)> writes = wanted.Query.Partitions.Count == 0
                ? []
                : [(Self, replica.Copies.End), .. table.Forwarded.All.Where(write => peers.View?.IsInOtherRegion(write.Node) != true)];
            var survey = new Survey(writes, wanted.Done) { ListsAll = wanted.Query.Limit == long.MaxValue };
            _shares.Add(new Share(survey, wanted.Query) { ProgressAt = now });
        }

        foreach (Share share in _shares.ToArray())
        {
            if (now >= share.NextAt && !share.Survey.HasFailed)
            {
                Advance(share, now);
            }
        }
    }

    private void Advance(Share share, long now)
    {
        if (now - share.ProgressAt >= options.AnswerMilliseconds || share.Query.Module?.Cancellation.IsCancellationRequested == true ||
            (share.Holder is null && partitions.AwaitsOwners && share.Query.Partitions.Members.Any(partitions.IsOutOfReach)))
        {
            Fail(share.Survey, result: null);
        }
        else if (share.Query.Module?.Node is ushort node)
        {
            AskOnly(node, share, now);
        }
        else if (share.Holder is not ushort holder ||
            (now - Math.Max(share.ProgressAt, share.GivenAt) >= options.PatienceMilliseconds && share.Survey.Doubted.Add(holder)))
        {
            Divide(share, now);
        }
        else
        {
            Ask(share, now);
        }
    }

    /// <summary>A query for one node fails once that node has refused it or is lost.</summary>
    private void AskOnly(ushort node, Share share, long now)
    {
        if (share.Holder is not null)
        {
            Ask(share, now);
        }
        else if (share.Id == 0 && (node == Self || _peers.Contains(node)))
        {
            Give(share, node, now);
        }
        else
        {
            Fail(share.Survey, KeyListing.Failed($"CLUSTERDOWN node {node} is disconnected or has given up partitions"));
        }
    }

    private void Fail(Survey survey, KeyListing? result)
    {
        survey.HasFailed = true;
        _shares.RemoveAll(share => share.Survey == survey);
        survey.Done(result);
    }

    private void Divide(Share whole, long now)
    {
        PartitionSet rest = whole.Query.Partitions;
        _shares.Remove(whole);
        foreach (ushort node in _peers.Prepend(Self).OrderBy(whole.Survey.Doubted.Contains))
        {
            PartitionSet held = node == Self ? rest.Intersect(replica.Holdings.Held) : rest.Filter(p => partitions.IsHeldBy(node, p));
            if (held.Count > 0)
            {
                Give(AddPartOf(whole, held), node, now);
                rest = rest.Except(held);
            }
        }

        if (rest.Count > 0)
        {
            AddPartOf(whole, rest).NextAt = now + options.RetryMilliseconds;
        }
    }

    private Share AddPartOf(Share whole, PartitionSet part)
    {
        _shares.Add(new Share(whole.Survey, whole.Query with { Partitions = part }) { ProgressAt = whole.ProgressAt });
        return _shares[^1];
    }

    private void Give(Share share, ushort holder, long now)
    {
        (share.Holder, share.Id, share.GivenAt) = (holder, ++_lastId, now);
        Ask(share, now);
    }

    private void Ask(Share share, long now)
    {
        share.NextAt = now + options.NextOwnerMilliseconds;
        ask(share.Holder!.Value, new SurveyMessage(share.Id, share.Query, share.Survey.Writes));
    }

    private void Add(Share share, KeyListing listing, long now)
    {
        (Survey survey, KeyQuery query) = (share.Survey, share.Query);
        if (listing.Next <= query.From)
        {
            throw new RecordFormatException("a listing ends before it begins");
        }

        survey.Count += listing.Count;
        survey.Keys.AddRange(listing.Keys);
        survey.Answers.AddRange(listing.Answers ?? []);
        share.Bytes += listing.Keys.Sum(static key => (long)ListedKeyBytes + key.Name.Length);
        if (listing.Next < KeyQuery.End && listing.Count < query.Limit / 2 && (survey.ListsAll || share.Bytes < ShareBytesMax))
        {
            share.Query = query with { From = listing.Next, Limit = query.Limit - listing.Count };
            Give(share, share.Holder!.Value, now);
            return;
        }

        survey.Next = Math.Min(survey.Next, listing.Next);
        _shares.Remove(share);
        if (!_shares.Exists(other => other.Survey == survey))
        {
            survey.Keys.RemoveAll(key => key.Position >= survey.Next);
            survey.Keys.Sort(static (left, right) => left.Position.CompareTo(right.Position));
            survey.Done(query.Module is null ? new KeyListing(survey.Count, survey.Next, survey.Keys) : KeyListing.Answered(survey.Answers));
        }
    }

    private sealed class Survey(IReadOnlyList<(ushort Node, long Position)> writes, Action<KeyListing?> done)
    {
        /// <summary>What the clients of this node had written when it began, here and elsewhere.</summary>
        public IReadOnlyList<(ushort Node, long Position)> Writes => writes;

        public Action<KeyListing?> Done => done;

        /// <summary>Whether the reply will have all these keys, as that of KEYS does. SCAN may yet filter them by type.</summary>
        public bool ListsAll { get; init; }

        /// <summary>Holders that have refused or were silent: they get what nobody else has.</summary>
        public HashSet<ushort> Doubted { get; } = [];

        public List<ListedKey> Keys { get; } = [];

        public List<byte[]> Answers { get; } = [];

        public long Count { get; set; }

        public ulong Next { get; set; } = KeyQuery.End;

        public bool HasFailed { get; set; }
    }

    private sealed class Share(Survey survey, KeyQuery query)
    {
        public Survey Survey => survey;

        public KeyQuery Query { get; set; } = query;

        /// <summary>Who was asked; null while one is looked for.</summary>
        public ushort? Holder { get; set; }

        public uint Id { get; set; }

        /// <summary>The memory of the keys that it has listed.</summary>
        public long Bytes { get; set; }

        public long GivenAt { get; set; }

        /// <summary>When a holder last listed some of it, or said that it is at it.</summary>
        public long ProgressAt { get; set; }

        public long NextAt { get; set; }
    }
}
