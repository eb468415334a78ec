namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>Has what passes over a partition read by another thread: clients wait for that of the protocols, with every
/// command that runs at an owner and every key that is fetched.</summary>
/// <param name="read">What reads.</param>
/// <returns>Completes when that has ended, also if the store has failed.</returns>
internal delegate Task BackgroundReader(Action read);
