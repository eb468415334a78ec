using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>Counters of the engine and of modules, which only ever grow, as INFO shows them: since CONFIG RESETSTAT.
/// </summary>
internal sealed class ResetCounters(INodeStatistics statistics, ScriptStatus scripts)
{
    public const string EvictedScripts = "evicted_scripts";

    private static readonly string[] Facts = ["keyspace_hits", "keyspace_misses", "expired_keys", "evicted_keys"];

    private volatile Dictionary<string, long> _atReset = [];

    public void Reset() => _atReset = statistics.ReadAll()
        .Where(value => Facts.Contains(value.Name))
        .Select(value => (value.Name, (long)value.Value))
        .Append((EvictedScripts, scripts.Figures().Evicted))
        .ToDictionary();

    /// <summary>Writes a figure; one that is never reset, as it is.</summary>
    public void Write(InfoText text, string name, long value) => text.Add(name, value - _atReset.GetValueOrDefault(name));
}
