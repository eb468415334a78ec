namespace Marekvs.Abstractions.Services;

/// <summary>Makes the node behave as the replica of a Redis master.</summary>
public interface IReplicaMode
{
    /// <summary>With a master, expired keys are hidden but kept until it deletes them.</summary>
    /// <param name="hasMaster">Whether the data is a copy of a master's.</param>
    /// <param name="isReadOnly">Whether clients may then only read.</param>
    void SetMaster(bool hasMaster, bool isReadOnly);

    /// <summary>Applies the current <see cref="Hosting.IRedisReplication.Bans"/>.</summary>
    void RefreshBans();
}
