using Marekvs.Host.Settings;
using Marekvs.Host.State;
using Marekvs.Storage.Engine;
using static Marekvs.Host.Parameters.ConfigParameter;

namespace Marekvs.Host.Parameters;

/// <summary>The parameters that say how much data there may be, and what goes first.</summary>
internal static class EvictionParameters
{
    public static IEnumerable<ConfigParameter> Create(LiveSettings live, NodeMemory memory, NodeKeyspace data)
    {
        return
        [
            Bytes("maxmemory", () => live.MaxMemory, v => SetMemory(live, memory, data, v), 0) with { Kept = SettingTable.MemoryMax },
            Bytes("maxdata", () => live.Eviction.BytesMax, v => live.Eviction = live.Eviction with { BytesMax = v }, 0)
                with { Kept = SettingTable.DataMax },
            Choice("maxmemory-policy", [.. EvictionPolicy.All.Select(policy => policy.Name)],
                () => live.Eviction.Policy.Name, v => live.Eviction = live.Eviction with { Policy = EvictionPolicy.Named(v) })
                with { Kept = SettingTable.Policy },
            Number("maxmemory-samples",
                () => live.Eviction.Samples, v => live.Eviction = live.Eviction with { Samples = (int)v }, 1, int.MaxValue)
                with { Kept = SettingTable.Samples },
            Number("lfu-log-factor",
                () => live.Eviction.LogFactor, v => live.Eviction = live.Eviction with { LogFactor = (int)v }, 0, int.MaxValue)
                with { Kept = SettingTable.LogFactor },
            Number("lfu-decay-time",
                () => live.Eviction.DecayMinutes, v => live.Eviction = live.Eviction with { DecayMinutes = (int)v }, 0, int.MaxValue)
                with { Kept = SettingTable.DecayMinutes },
        ];
    }

    /// <summary>0 is no bound for the data, and leaves that of memory to the settings.</summary>
    private static void SetMemory(LiveSettings live, NodeMemory memory, NodeKeyspace data, long bytes)
    {
        live.MaxMemory = bytes;
        memory.SetKeyBytes(bytes);
        data.MemoryMax = memory.Budget.KeyBytes;
    }
}
