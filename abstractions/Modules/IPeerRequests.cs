namespace Marekvs.Abstractions.Cluster;

/// <summary>A service through which a module sends requests to its instances on other nodes, of any region.</summary>
public interface IPeerRequests
{
    /// <summary>Starts to answer requests.</summary>
    /// <param name="name">The same on all nodes, and unique on each.</param>
    /// <param name="answer">Checks and answers a request; calls may overlap. Null, or an exception, must mean that it had no effect.</param>
    IPeerChannel Open(string name, Func<byte[], Task<byte[]?>> answer);
}

/// <summary>Sends the requests of one module. The data must be open.</summary>
public interface IPeerChannel
{
    /// <summary>This node.</summary>
    ushort Self { get; }

    /// <summary>The other nodes that have neither left nor been removed, including unreachable ones.</summary>
    IReadOnlyList<ushort> Members { get; }

    /// <summary>Whether another node is connected.</summary>
    bool IsConnected(ushort node);

    /// <summary>Sends a request, at most once. It travels behind this node's writes, and the answer behind the receiver's.</summary>
    /// <param name="node">The receiver.</param>
    /// <param name="request">The bytes.</param>
    /// <param name="timeout">The longest wait for the answer.</param>
    /// <returns>Does not fail.</returns>
    Task<PeerAnswer> SendAsync(ushort node, byte[] request, TimeSpan timeout);
}

/// <summary>The result of <see cref="IPeerChannel.SendAsync"/>.</summary>
/// <param name="bytes">See <see cref="Bytes"/>.</param>
/// <param name="isInDoubt">See <see cref="IsInDoubt"/>.</param>
public readonly struct PeerAnswer(byte[]? bytes, bool isInDoubt)
{
    /// <summary>The answer, or null if there is none.</summary>
    public byte[]? Bytes => bytes;

    /// <summary>Whether a request without an answer may have had its effect, or may still have it.</summary>
    public bool IsInDoubt => isInDoubt;
}
