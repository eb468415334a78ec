using System.Buffers.Binary;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The nodes of some <see cref="ScratchTree"/>s, in bounded memory: a write-back cache of two generations over a scratch file.</summary>
internal sealed class ScratchNodes(long bytesMax, Func<Stream> createFile)
{
    /// <summary>An array and a slot of the dictionary.</summary>
    private const int EntryBytes = 72;

    private ScratchMap? _file;
    private Dictionary<long, Node> _young = [];
    private Dictionary<long, Node> _old = [];
    private long _youngBytes;
    private long _lastId;

    public static byte[] Encode(long id)
    {
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, id);
        return bytes;
    }

    public long Add(ScratchNode node)
    {
        Store(++_lastId, node);
        return _lastId;
    }

    /// <remarks>Whoever changes the node has to store it again.</remarks>
    public ScratchNode Load(long id)
    {
        if (!_young.TryGetValue(id, out Node node))
        {
            Cache(id, node = _old.TryGetValue(id, out node) ? node : new Node(_file!.Find(Encode(id))!, IsDirty: false));
        }

        return new ScratchNode(node.Bytes);
    }

    public void Store(long id, ScratchNode node) => Cache(id, new Node(node.Bytes, IsDirty: true));

    /// <summary>Drops a node from memory. Its space in the file is not reused.</summary>
    public void Forget(long id)
    {
        _old.Remove(id);
        if (_young.Remove(id, out Node node))
        {
            _youngBytes -= EntryBytes + node.Bytes.Length;
        }
    }

    private void Cache(long id, Node node)
    {
        Forget(id);
        _young[id] = node;
        _youngBytes += EntryBytes + node.Bytes.Length;
        if (_youngBytes <= bytesMax * 3 / 8)
        {
            return;
        }

        foreach ((long evicted, Node old) in _old.Where(static pair => pair.Value.IsDirty))
        {
            (_file ??= new ScratchMap(bytesMax / 4, createFile)).Put(Encode(evicted), old.Bytes);
        }

        _old.Clear();
        (_old, _young, _youngBytes) = (_young, _old, 0);
    }

    private readonly record struct Node(byte[] Bytes, bool IsDirty);
}
