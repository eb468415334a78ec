using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Validates a multi-key read. Its cut covers every transaction that is visible in any of its keys, and the read is atomic if the
/// replica behind each key has applied that cut.
/// </summary>
/// <remarks>This node's own transactions are always whole here. Those of disconnected nodes and other regions are not waited for.
/// </remarks>
internal sealed class ReadCut(CausalContext context, UsedKeys keys)
{
    private readonly List<VersionVector> _replicas = [];
    private int _keysInCut;
    private int _keysInReplicas;
    private bool _hasLocalKey;

    public VersionVector Vector { get; private set; } = new();

    public void Clear()
    {
        if (_keysInCut > 0)
        {
            (_keysInCut, _keysInReplicas, _hasLocalKey) = (0, 0, false);
            Vector = Vector.Count == 0 ? Vector : new VersionVector();
            _replicas.Clear();
        }
    }

    /// <summary>Validates the keys used so far. Only those added since the last call are looked up.</summary>
    public bool IsAtomic(IReadValidation validation)
    {
        for (; _keysInCut < keys.Count; _keysInCut++)
        {
            context.Transactions.Find(keys[_keysInCut].Partition, keys[_keysInCut].Hash, Vector);
        }

        return Vector.Count == 0 || IsAppliedEverywhere(validation);
    }

    public bool IsAppliedHere() => Vector.Entries.All(write => context.Applied.StreamedOf(write.Key) >= write.Value);

    public bool IsWithin(VersionVector applied) => Vector.Entries.All(write => applied[write.Key] >= write.Value);

    private bool IsAppliedEverywhere(IReadValidation validation)
    {
        IReadOnlyList<Origin> writers = validation.Writers;
        Vector.Forget(write => !writers.Contains(write.Origin));
        for (; _keysInReplicas < keys.Count; _keysInReplicas++)
        {
            KeyIdentity key = keys[_keysInReplicas];
            if (context.Presence.IsHere(key.Partition))
            {
                _hasLocalKey = true;
            }
            else if (validation.ProgressOf(key.Name) is { } progress && !_replicas.Contains(progress.Applied))
            {
                _replicas.Add(progress.Applied);
            }
        }

        return _replicas.TrueForAll(IsWithin) && (!_hasLocalKey || IsAppliedHere());
    }
}
