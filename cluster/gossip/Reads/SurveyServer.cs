using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Ownership;
using Marekvs.Cluster.Gossip.Replication;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Lists and counts keys, or asks a module, for the <see cref="Surveyor"/> of any node, this one included. It answers only for
/// partitions that were held all the while.</summary>
internal sealed class SurveyServer(
    IReplica replica, ReadOptions options, PartitionKeeper partitions, CausalBarrier journals,
    Action<ushort, SurveyedMessage> answer, Action wake)
{
    private readonly List<Job> _jobs = [];

    public void Take(ushort node, SurveyMessage asked, long now)
    {
        if (_jobs.Find(job => job.Node == node && job.Asked.Id == asked.Id && !job.IsAbandoned) is { } known)
        {
            known.AskedAt = now;
            if (known.HasWrites)
            {
                answer(node, new SurveyedMessage(asked.Id, SurveyState.Working));
            }
        }
        else if (_jobs.Count < options.SurveysMax)
        {
            _jobs.Add(new Job(node, asked) { AskedAt = now });
        }
    }

    /// <summary>A node that comes back may use the same ids for other questions.</summary>
    public void Disconnect(ushort node) => _jobs.ForEach(job => job.IsAbandoned |= job.Node == node);

    public void Tick(long now)
    {
        if (_jobs.Count == 0)
        {
            return;
        }

        int listings = _jobs.Count(static job => job is { Listing.IsCompleted: false, Cancellation: null });
        int queries = _jobs.Count(static job => job is { Listing.IsCompleted: false, Cancellation: not null });
        foreach (Job job in _jobs.ToArray())
        {
            KeyQuery query = job.Asked.Query;
            if (job.Listing is null && (job.IsAbandoned || now - job.AskedAt > options.AnswerMilliseconds || !IsHeld(query)))
            {
                End(job, listing: null);
                continue;
            }

            job.HasWrites = job.HasWrites || options.Fault == ReadFault.IgnoreMarks || journals.Await(job.Asked.Writes);
            if (job is { Listing: null, HasWrites: true } && query.Module is null && (query.Limit == 0 || listings < options.ListingsAtOnce))
            {
                (job.Drops, job.Listing) = (DropsOf(query), replica.Copies.ListAsync(query, wake));
                listings += job.Listing.IsCompleted ? 0 : 1;
            }
            else if (job is { Listing: null, HasWrites: true } && query.Module is not null && queries++ < options.ModuleQueriesAtOnce)
            {
                job.Cancellation = new CancellationTokenSource();
                (job.Drops, job.Listing) = (DropsOf(query), replica.AnswerAsync(query, job.Cancellation.Token));
                _ = job.Listing.ContinueWith(_ => wake(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            }
            else if (job.IsAbandoned || now - job.AskedAt > options.SilenceMilliseconds)
            {
                // The module's callbacks must not run on the protocol thread.
                _ = job.Cancellation?.CancelAsync();
            }

            if (job.Listing is { IsCompleted: true } listed)
            {
                End(job, IsHeld(query) && DropsOf(query) == job.Drops ? listed.GetAwaiter().GetResult() : null);
            }
        }
    }

    private bool IsHeld(KeyQuery query) => query.Partitions.IsWithin(replica.Holdings.Held) || options.Fault == ReadFault.ListUnheld;

    private int DropsOf(KeyQuery query) => query.Limit == 0 ? 0 : query.Partitions.Members.Sum(partitions.DropsOf);

    private void End(Job job, KeyListing? listing)
    {
        _jobs.Remove(job);
        if (!job.IsAbandoned)
        {
            answer(job.Node, SurveyedMessage.Of(job.Asked.Id, listing));
        }
    }

    private sealed class Job(ushort node, SurveyMessage asked)
    {
        public ushort Node => node;

        public SurveyMessage Asked => asked;

        public long AskedAt { get; set; }

        public bool IsAbandoned { get; set; }

        /// <summary>Whether the writes are here that the answer has to know of.</summary>
        public bool HasWrites { get; set; }

        /// <summary>How often its partitions had been dropped when the listing began.</summary>
        public int Drops { get; set; }

        public Task<KeyListing?>? Listing { get; set; }

        /// <summary>Ends a module's work once its query is no longer repeated.</summary>
        public CancellationTokenSource? Cancellation { get; set; }
    }
}
