using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>How far the journals of other nodes were taken in. What a cursor covers is in this node's journal; after a
/// crash a cursor may be older than that, and then entries come again and change nothing.</summary>
internal sealed class StreamCursors
{
    private readonly Lock _lock = new();
    private readonly SortedList<ushort, JournalCursor> _byNode = [];
    private Dictionary<ushort, JournalCursor> _written = [];
    private Dictionary<ushort, JournalCursor> _kept = [];
    private ushort[]? _nodes;

    /// <summary>The nodes whose journals were read.</summary>
    public ReadOnlySpan<ushort> Nodes
    {
        get
        {
            lock (_lock)
            {
                return _nodes ??= [.. _byNode.Keys];
            }
        }
    }

    public JournalCursor Of(ushort node)
    {
        lock (_lock)
        {
            return _byNode.GetValueOrDefault(node);
        }
    }

    /// <summary>The cursor that a start after a crash would find.</summary>
    public JournalCursor DurableOf(ushort node)
    {
        lock (_lock)
        {
            return _kept.GetValueOrDefault(node);
        }
    }

    /// <summary>What was written last is durable.</summary>
    public void NoteDurable()
    {
        lock (_lock)
        {
            _kept = _written;
        }
    }

    public void Set(ushort node, JournalCursor cursor)
    {
        lock (_lock)
        {
            _nodes = _byNode.ContainsKey(node) ? _nodes : null;
            _byNode[node] = cursor;
        }
    }

    public void Remove(ushort node)
    {
        lock (_lock)
        {
            _byNode.Remove(node);
            _nodes = null;
        }
    }

    /// <summary><c>n u16 x { node u16 | journal 16 | incarnation u16 | position i64 }</c></summary>
    public void Write(RecordWriter writer)
    {
        lock (_lock)
        {
            _written = new Dictionary<ushort, JournalCursor>(_byNode);
            writer.WriteUInt16((ushort)_byNode.Count);
            foreach ((ushort node, JournalCursor cursor) in _byNode)
            {
                writer.WriteUInt16(node);
                cursor.Journal.TryWriteBytes(writer.Reserve(16));
                writer.WriteUInt16(cursor.Incarnation);
                writer.WriteInt64(cursor.Position);
            }
        }
    }

    public static StreamCursors Read(ref RecordReader reader)
    {
        var cursors = new StreamCursors();
        for (int n = reader.ReadUInt16(); n > 0; n--)
        {
            ushort node = reader.ReadUInt16();
            cursors.Set(node, new JournalCursor(new Guid(reader.ReadBytes(16)), reader.ReadUInt16(), reader.ReadInt64()));
        }

        cursors._kept = new Dictionary<ushort, JournalCursor>(cursors._byNode);
        return cursors;
    }
}
