namespace Marekvs.Cluster.Gossip.Transport.Mesh;

/// <summary>
/// The lanes to one node, from when the first opens until one breaks. To the sink they are one connection: it is told
/// that the link is up, then what the other end sent from its first message on without a gap, then that it is down.
/// Protocols say much only once, and rely on that.
/// </summary>
/// <remarks>Lanes are added and closed under the lock of the transport.</remarks>
/// <param name="node">Who is at the other end.</param>
/// <param name="sink">Is told.</param>
internal sealed class MeshLink(ushort node, IMeshSink sink)
{
    private readonly MeshConnection?[] _lanes = new MeshConnection?[MeshTransport.Lanes];
    private readonly TaskCompletionSource _whole = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _telling = new();
    private bool _isOver;

    public ushort Node => node;

    /// <summary>Whether all lanes have opened.</summary>
    public bool IsWhole => _whole.Task.IsCompleted;

    public IEnumerable<MeshConnection> Connections => _lanes.OfType<MeshConnection>();

    public MeshConnection? this[byte lane] => _lanes[lane];

    public void Add(MeshConnection connection)
    {
        _lanes[connection.Lane] = connection;
        if (Array.TrueForAll(_lanes, lane => lane is not null))
        {
            sink.Up(this);
            _whole.SetResult();
        }
    }

    /// <summary>Serves a lane. The other end may have all lanes before this one has: what it says waits.</summary>
    /// <returns>Why it ended.</returns>
    public Task<string> RunAsync(MeshConnection connection) => connection.RunAsync(
        message =>
        {
            if (!sink.TryTakeAtOnce(this, message) && !TryTell(message))
            {
                connection.Close();
            }
        },
        () => sink.Expect(node), _whole.Task);

    /// <summary>Sends messages with one call of the system, or drops them when the link is down.</summary>
    public void Send(byte lane, params byte[][] messages) => _lanes[lane]!.SendTogether(messages);

    public void Close()
    {
        lock (_telling)
        {
            _isOver = true;
        }

        if (IsWhole)
        {
            sink.Down(node);
        }

        foreach (MeshConnection connection in Connections)
        {
            connection.Close();
        }
    }

    private bool TryTell(byte[] message)
    {
        lock (_telling)
        {
            _isOver = _isOver || !sink.TryReceive(node, message);
            return !_isOver;
        }
    }
}
