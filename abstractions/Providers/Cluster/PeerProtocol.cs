namespace Marekvs.Abstractions.Cluster;

/// <summary>The protocol between nodes: their messages, the engine's records, and the rules by which those merge.</summary>
public static class PeerProtocol
{
    /// <summary>Nodes with different numbers refuse each other. Raise it with any change that a node of the current number would
    /// misread or merge differently.</summary>
    public const byte Number = 14;
}
