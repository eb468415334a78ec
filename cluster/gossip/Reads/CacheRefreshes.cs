using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Asks the replica behind cached keys to apply certain writes and to push the resulting changes. Each request names one writer, so
/// that a writer that hangs delays only the calls that depend on it. The repair of a multi-key read travels the same way.
/// </summary>
internal sealed class CacheRefreshes(LeaseTable table, ReadOptions options, Queue<Outgoing> outbox)
{
    private readonly List<Wait> _waits = [];
    private readonly List<Request> _requests = [];
    private long _lastId;

    public int Waiting => _waits.Count + _requests.Count(static request => request.Done is not null);

    /// <summary>Holds a call until its cached key includes its token.</summary>
    public void Add(LeaseSource source, ushort partition, BringRequest call, long now) =>
        _waits.Add(new Wait(source, source.Epoch, partition, call, now + options.AnswerMilliseconds));

    /// <summary>See <see cref="IReadValidation.ReadWrites"/>.</summary>
    public void Add(LeaseSource source, ReadRepair repair, long now) => _requests.Add(
        new Request(source, new UpdateMessage(++_lastId, []) { Cut = repair.Cut, Keys = repair.Keys }, now) { Done = repair.Done });

    public void TakeAnswer(LeaseSource source, ref RecordReader reader)
    {
        long id = reader.ReadInt64();
        byte[]? writes = reader.Remaining > 0 && reader.ReadByte() != 0 ? reader.ReadRest().ToArray() : null;
        if (_requests.Find(request => request.Source == source && request.Message.Id == id) is { } answered)
        {
            _requests.Remove(answered);
            foreach ((ushort node, long position) in answered.Message.Writes)
            {
                source.NotePushed(node, position);
            }

            answered.Done?.Invoke(answered.Epoch == source.Epoch ? writes : null);
        }
    }

    /// <summary>A writer reconnects, perhaps with a new journal.</summary>
    public void Forget(ushort writer) => _requests.RemoveAll(request => request.Names(writer));

    public void Tick(long now)
    {
        if (_waits.Count + _requests.Count > 0)
        {
            Advance(now);
        }
    }

    private void Advance(long now)
    {
        _requests.RemoveAll(request => TryExpire(request, now));
        _waits.RemoveAll(wait => TryEnd(wait, now));
        foreach (var writer in _waits.SelectMany(MissingOf).GroupBy(static write => (write.Source, write.Node)))
        {
            (LeaseSource source, ushort node) = writer.Key;
            if (!_requests.Exists(request => request.Source == source && request.Names(node)))
            {
                _requests.Add(new Request(source, new UpdateMessage(++_lastId, [(node, writer.Max(static write => write.Position))]), now));
            }
        }

        foreach (Request request in _requests.Where(request => now >= request.SendAt))
        {
            request.SendAt = now + options.NextOwnerMilliseconds;
            outbox.Enqueue(new Outgoing(request.Source.Node, Lane.Prompt, request.Message.Write()));
        }
    }

    private IEnumerable<(LeaseSource Source, ushort Node, long Position)> MissingOf(Wait wait) =>
        wait.Call.Options.Token!.Dependencies.ToArray()
            .Where(dependency => !table.HasPushed(wait.Source, wait.Partition, dependency))
            .Select(dependency => (wait.Source, dependency.Node, dependency.Position));

    private bool TryExpire(Request request, long now)
    {
        bool isOver = now - request.Since >= options.AnswerMilliseconds || !request.Source.Keeps(request.Epoch, now, options.SilenceMilliseconds);
        if (isOver)
        {
            request.Done?.Invoke(null);
        }

        return isOver;
    }

    /// <summary>The call checks its key again in any case, and so notices a failure.</summary>
    private bool TryEnd(Wait wait, long now)
    {
        bool isOver = table.HasPushed(wait.Source, wait.Partition, wait.Call.Options.Token) || now >= wait.Until ||
            !wait.Source.Keeps(wait.Epoch, now, options.SilenceMilliseconds);
        if (isOver)
        {
            wait.Call.Brought();
        }

        return isOver;
    }

    private readonly record struct Wait(LeaseSource Source, int Epoch, ushort Partition, BringRequest Call, long Until);

    private sealed class Request(LeaseSource source, UpdateMessage message, long since)
    {
        public LeaseSource Source { get; } = source;

        public int Epoch { get; } = source.Epoch;

        public UpdateMessage Message => message;

        public long Since => since;

        public long SendAt { get; set; }

        public Action<byte[]?>? Done { get; init; }

        public bool Names(ushort writer) => message.Writes is [var write] && write.Node == writer;
    }
}
