namespace Marekvs.Storage.Engine;

/// <summary>Private copies of the keys of a read that failed validation, brought up to its <see cref="ReadCut"/>.</summary>
internal interface IReadSnapshot
{
    /// <summary>Asks the lagging replicas for the missing writes.</summary>
    /// <param name="done">Called on any thread when all have answered.</param>
    void Repair(Action done);

    /// <summary>Applies the missing writes. The shards of the keys are locked.</summary>
    /// <returns>False if the read has to start again on the live keys.</returns>
    bool TryComplete();

    /// <returns>Null if the key is not part of the snapshot.</returns>
    KeyEntry? Find(scoped in KeyIdentity key);
}
