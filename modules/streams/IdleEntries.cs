using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>XREADGROUP's CLAIM: takes over what was released, and then what has been idle longest.</summary>
/// <remarks>Pending entries lie by id and by consumer, not by time, so all of the group are looked at.</remarks>
internal static class IdleEntries
{
    /// <summary>The candidates that are held beyond twice the number that the reply has room for.</summary>
    private const int SpareCandidates = 1024;

    internal static void Claim(
        in CommandCall call, StreamKey stream, StreamGroup group, StreamConsumer consumer, long minIdle, StreamAnswers answer)
    {
        PriorityQueue<Candidate, Candidate> idle = Find(call, stream, group, minIdle, answer.Room);
        while (answer.Room > 0 && idle.TryDequeue(out Candidate next, out _))
        {
            if (stream.TryGet(next.Origin, next.Id, out ElementValue entry) &&
                answer.TryAdd(next.Id, entry.Payload, (next.Pending.Idle(call.Now), (long)next.Pending.Deliveries)))
            {
                stream.Key.Put(
                    StreamRecords.Pending,
                    StreamRecords.PendingName(group.Prefix, next.Id, next.Origin),
                    new PendingEntry(call.Now, next.Pending.NextDeliveries).ToPayload(consumer.Name));

                // Stamps keep the order of deliveries within one millisecond.
                stream.Key.RenewDot();
            }
        }
    }

    /// <summary>Finds what is idle for long enough. Should the call wait, it runs again when the next entry is.</summary>
    private static PriorityQueue<Candidate, Candidate> Find(in CommandCall call, StreamKey stream, StreamGroup group, long minIdle, long wanted)
    {
        var idle = new PriorityQueue<Candidate, Candidate>();
        long now = call.Now;
        ElementCursor walk = group.ScanPending(stream.Key, StreamId.Zero);
        while (walk.MoveNext() && group.IsPending(walk))
        {
            ElementValue value = walk.Value;
            var pending = PendingEntry.Decode(value.Payload);
            if (pending.Idle(now) < minIdle)
            {
                call.Keyspace.AwaitTime(minIdle - pending.Idle(now));
                continue;
            }

            var candidate = new Candidate(
                pending, value.Dot.Stamp.Value, StreamRecords.PendingId(walk.Element), StreamRecords.PendingOrigin(walk.Element));
            idle.Enqueue(candidate, candidate);
            if ((idle.Count - SpareCandidates) / 2 > wanted)
            {
                Trim(idle, stream, wanted);
            }
        }

        return idle;
    }

    /// <summary>Keeps the first candidates whose entries still exist.</summary>
    private static void Trim(PriorityQueue<Candidate, Candidate> idle, StreamKey stream, long wanted)
    {
        List<(Candidate, Candidate)> kept = [];
        while (kept.Count < wanted && idle.TryDequeue(out Candidate next, out _))
        {
            if (stream.TryGet(next.Origin, next.Id, out _))
            {
                kept.Add((next, next));
            }
        }

        idle.Clear();
        idle.EnqueueRange(kept);
    }

    private readonly record struct Candidate(PendingEntry Pending, ulong Stamp, StreamId Id, uint Origin) : IComparable<Candidate>
    {
        public int CompareTo(Candidate other) =>
            (Pending.DeliveredAt, Stamp, Id).CompareTo((other.Pending.DeliveredAt, other.Stamp, other.Id));
    }
}
