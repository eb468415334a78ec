namespace Marekvs.Abstractions.Services;

/// <summary>Takes the node out of service while it keeps running.</summary>
public interface INodeDrain
{
    /// <summary>The state of the handoff to other nodes: none, running, done or failed.</summary>
    string Handover { get; }

    /// <summary>Whether the handoff ended in time, with this node's writes on another node's disk.</summary>
    bool IsConfirmed { get; }

    /// <summary>The state of the checkpoint that follows the handoff: none, running, done or failed.</summary>
    string Checkpoint { get; }

    /// <summary>Starts draining, unless that is in progress or has succeeded. The data must be open.</summary>
    void Begin();
}
