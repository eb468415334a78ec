using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Lets calls wait whose copies may lack writes that they have to see, until the one who gave the lease has taken
/// those in and told of them. One question serves all copies from that owner.</summary>
internal sealed class CopyUpdates(WriteMarks marks, ReadOptions options, Queue<Outgoing> outbox)
{
    private readonly List<Wait> _waits = [];
    private readonly Dictionary<LeaseSource, (long Mark, long At)> _asked = [];

    public int Waiting => _waits.Count;

    public void Add(LeaseSource source, long mark, BringRequest request, long now) =>
        _waits.Add(new Wait(source, source.Epoch, mark, request, now + options.AnswerMilliseconds));

    public void Tick(long now)
    {
        if (_waits.Count == 0)
        {
            return;
        }

        _waits.RemoveAll(wait => TryEnd(wait, now));
        foreach (Wait wait in _waits)
        {
            LeaseSource source = wait.Source;
            if (!_asked.TryGetValue(source, out (long Mark, long At) asked) || source.Mark >= asked.Mark ||
                now - asked.At >= options.NextOwnerMilliseconds)
            {
                UpdateMessage update = marks.ToMessage();
                _asked[source] = (update.Mark, now);
                outbox.Enqueue(new Outgoing(source.Node, Lane.Prompt, update.Write()));
            }
        }
    }

    /// <summary>The call looks at its copy again in any case, and finds out whether it has waited in vain.</summary>
    private bool TryEnd(Wait wait, long now)
    {
        bool isOver = wait.Source.Mark >= wait.Mark || now >= wait.Until ||
            !wait.Source.Keeps(wait.Epoch, now, options.SilenceMilliseconds);
        if (isOver)
        {
            wait.Request.Brought();
        }

        return isOver;
    }

    private readonly record struct Wait(LeaseSource Source, int Epoch, long Mark, BringRequest Request, long Until);
}
