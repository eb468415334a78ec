using Marekvs.Abstractions.Records;
using Marekvs.Host.Settings;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.State;

/// <summary>Holds the keyspace once it is open, and until then the settings that it will start with.</summary>
internal sealed class NodeKeyspace(NodeSettings settings, LiveSettings live, MemoryGovernor governor, DateTimeOffset startedAt)
{
    private readonly Lock _opening = new();
    private volatile Keyspace? _keyspace;
    private long? _memoryMax;
    private KeyspaceEvents? _events;
    private SyncMode? _sync;

    /// <summary>The data, once it is open.</summary>
    public Keyspace Keyspace => _keyspace ?? throw new InvalidOperationException("the keyspace is not open yet");

    /// <summary>Whether the data is open.</summary>
    public bool IsOpen => _keyspace is not null;

    /// <summary>How far the data is on its way to being open.</summary>
    public required KeyspaceOpening Opening { get; init; }

    /// <summary>The figures of the data, as far as there are any.</summary>
    public KeyspaceStatistics Figures => _keyspace?.Statistics ?? new KeyspaceStatistics
    {
        MemoryMax = MemoryMax,
        IsWritable = true,
        LastCheckpointAt = startedAt.ToUnixTimeMilliseconds(),
    };

    /// <summary>Bytes that data may take in memory.</summary>
    public long MemoryMax
    {
        get => _keyspace?.MemoryMax ?? _memoryMax ?? settings.MemoryMax;
        set => Change(keyspace => keyspace.MemoryMax = value, () => _memoryMax = value);
    }

    /// <summary>Classes of notifications raised.</summary>
    public KeyspaceEvents EnabledEvents
    {
        get => _keyspace?.EnabledEvents ?? _events ?? settings.Get(SettingTable.Events);
        set => Change(keyspace => keyspace.EnabledEvents = value, () => _events = value);
    }

    /// <summary>When writes are made safe against power loss.</summary>
    public SyncMode Sync
    {
        get => _keyspace?.Sync ?? _sync ?? settings.Get(SettingTable.Sync);
        set => Change(keyspace => keyspace.Sync = value, () => _sync = value);
    }

    /// <summary>Lets bound and policy hold as they are set now: together, for either alone might evict what both would
    /// keep.</summary>
    public void FollowEviction() => Change(keyspace => keyspace.Eviction = live.EvictionInForce, static () => { });

    /// <summary>Applies the settings, and makes the keyspace available.</summary>
    public void Open(Keyspace keyspace)
    {
        ArgumentNullException.ThrowIfNull(keyspace);
        lock (_opening)
        {
            keyspace.MemoryMax = MemoryMax;
            governor.Attach(keyspace);
            keyspace.Eviction = live.EvictionInForce;
            keyspace.EnabledEvents = EnabledEvents;
            keyspace.Sync = Sync;
            _keyspace = keyspace;
        }
    }

    /// <summary>Changes the data's own setting, or what it is to begin with.</summary>
    private void Change(Action<Keyspace> ofKeyspace, Action before)
    {
        lock (_opening)
        {
            if (_keyspace is { } keyspace)
            {
                ofKeyspace(keyspace);
            }
            else
            {
                before();
            }
        }
    }
}
