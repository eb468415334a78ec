using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>What one call has learnt of the keys of the cluster, kept until it ends, so that running again makes progress.
/// </summary>
internal sealed class CallSurveys
{
    private volatile Survey[] _answered = [];
    private volatile bool _hasFailed;

    public int Count => _answered.Length;

    /// <summary>Whether nobody could answer for some partition.</summary>
    public bool HasFailed => _hasFailed;

    /// <summary>Takes an answer, on the thread of the cluster.</summary>
    public void Add(KeyQuery query, KeyListing? listing)
    {
        if (listing is null)
        {
            _hasFailed = true;
            return;
        }

        ulong end = (query.Partitions.Members.Last() + 1UL) * KeyQuery.PartitionWidth;
        _answered = [.. _answered, new Survey(query, listing with { Next = Math.Min(listing.Next, end) })];
    }

    public long? FindCount(int space) =>
        Array.Find(_answered, survey => survey.Query.Limit == 0 && survey.Query.Space == space)?.Listing.Count;

    /// <summary>Where the first listing began; null before there is one.</summary>
    public ulong? FirstPosition => Array.Find(_answered, static survey => survey.Query.Limit > 0)?.Query.From;

    /// <summary>The matching keys from a position on, and where what is known of them ends.</summary>
    public (IEnumerable<ListedKey> Keys, ulong Next)? Find(int space, ulong position, byte[] pattern) =>
        Array.Find(_answered, survey => survey.Covers(space, position) && survey.Query.Pattern.AsSpan().SequenceEqual(pattern))
            is { } found ? (found.KeysFrom(position), found.Listing.Next) : null;

    /// <summary>The keys that were listed behind one: a script that uses it will probably use them next.</summary>
    public IEnumerable<KeyName> ListedBehind(KeyName key)
    {
        (int space, ulong position) = (StoredName.SpaceOf(key.Name), PartitionListing.PositionOf(key.Partition, key.Name));
        return _answered
            .Where(survey => survey.Covers(space, position) && survey.KeysFrom(position).FirstOrDefault().Position == position)
            .SelectMany(survey => survey.KeysFrom(position + 1))
            .Take(Limits.ListedKeysFetchedAheadMax)
            .Select(listed => new KeyName(KeyAddress.PartitionOf(listed.Name), StoredName.Of(space, listed.Name)));
    }

    private sealed record Survey(KeyQuery Query, KeyListing Listing)
    {
        public bool Covers(int space, ulong position) =>
            Query.Limit > 0 && Query.Space == space && Query.From <= position && position < Listing.Next;

        public IEnumerable<ListedKey> KeysFrom(ulong position)
        {
            (int low, int high) = (0, Listing.Keys.Count);
            while (low < high)
            {
                int middle = (low + high) / 2;
                (low, high) = Listing.Keys[middle].Position < position ? (middle + 1, high) : (low, middle);
            }

            return Listing.Keys.Skip(low);
        }
    }
}
