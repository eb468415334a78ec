using System.Collections.Concurrent;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>The incoming streams: where each begins, and how far it is applied.</summary>
internal sealed class StreamTarget(CausalContext context, JournalLog journal, PublishGate gate, BatchServices services) : IStreamTarget
{
    private readonly RecordWriter _scratch = new();
    private readonly Dictionary<ushort, PartitionSet> _brought = [];
    private readonly ConcurrentDictionary<ushort, IncomingStream> _streams = [];

    public ParallelRuns Runs => services.Runs;

    public JournalCursor CursorOf(ushort node) => services.Cursors.Of(node);

    public JournalCursor KeptCursorOf(ushort node) => services.Cursors.DurableOf(node);

    public long CompleteThrough(ushort node) => gate.CompleteThrough(new Origin(node, CursorOf(node).Incarnation));

    public void Forget(ushort node)
    {
        using (services.Lock.Exclusive())
        {
            services.Cursors.Remove(node);
            _brought.Remove(node);
            Close(node);
        }
    }

    public bool Begin(Origin origin, JournalCursor at, Stamp floor, StreamFilter filter)
    {
        using (services.Lock.Exclusive())
        {
            if (origin.Node == 0 || origin.Node == context.Origin.Node || at.Journal == Guid.Empty || at.Position < 0)
            {
                throw new RecordFormatException("invalid start of a replication stream");
            }

            context.Origins.Admit(origin);

            // A clock that is ahead is no protocol error. Dropping the connection for it would hand that peer its coordinator roles back.
            bool isTooEarly = Stamp.Max(floor, filter.Floor == Stamp.Latest ? Stamp.Zero : filter.Floor) > context.LatestAcceptable;
            if (isTooEarly || !context.Applied.Attached.IsWithin(filter.Partitions))
            {
                return false;
            }

            if (!TryOpenGap(origin, floor) || !gate.TryOpenGaps(origin.Node, TryOpenGap))
            {
                return false;
            }

            context.Applied.Begin(origin, filter, _brought.GetValueOrDefault(origin.Node, PartitionSet.None), floor);
            _brought[origin.Node] = filter.Partitions;
            services.Cursors.Set(origin.Node, at);
            Close(origin.Node);
            return true;
        }
    }

    public ApplyOutcome Apply(Origin origin, JournalRange range, ReadOnlySpan<byte> entries)
    {
        // Callers may use several threads for one stream, or begin it again meanwhile.
        using (services.Lock.Exclusive())
        {
            using IPendingBatch batch = Receive(origin, range, entries.ToArray());
            for (bool isDone = false; !isDone;)
            {
                isDone = batch.ApplySome();
            }

            return batch.Complete();
        }
    }

    public IPendingBatch Receive(Origin origin, JournalRange range, ReadOnlyMemory<byte> entries)
    {
        IncomingStream stream = _streams.GetOrAdd(origin.Node, static (node, cursors) => new IncomingStream(cursors.Of(node)), services.Cursors);
        var batch = new StreamBatch(services, stream, origin, range, entries);
        stream.ReceivedBytes += entries.Length;
        return batch;
    }

    public void ReportSkipped() => services.Overtaken.ReportSkipped();

    /// <summary>The gap for a refused entry, which may be of an earlier incarnation than the stream.</summary>
    private bool TryOpenGap(Dot refused)
    {
        context.Applied.RaiseFloors(refused.Origin, refused.Stamp);
        return TryOpenGap(refused.Origin, refused.Stamp);
    }

    /// <returns>False if the journal cannot take it.</returns>
    private bool TryOpenGap(Origin origin, Stamp floor)
    {
        context.Relayable.Exclude(origin, floor);
        if (floor <= context.Applied.BaseOf(origin) || context.Faults.HasFlag(ReplicationFault.IgnoreGap))
        {
            return true;
        }

        _scratch.Clear();
        int token = JournalEntry.BeginRecord(_scratch, JournalEntry.EveryPartition, default, JournalEntry.GapTag, default);
        _scratch.WriteUInt32(origin.Value);
        _scratch.WriteUInt64(floor.Value);
        JournalEntry.EndRecord(_scratch, token);
        if (journal.TryAppend(_scratch.Written, 1, Stamp.Zero, Stamp.Zero, default) < 0)
        {
            return false;
        }

        context.Applied.OpenGap(origin, floor);
        services.Overtaken.Lose(origin);
        return true;
    }

    private void Close(ushort node)
    {
        if (_streams.TryRemove(node, out IncomingStream? stream))
        {
            stream.IsClosed = true;
        }
    }
}
