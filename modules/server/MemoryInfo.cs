using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>The memory section of INFO.</summary>
internal sealed class MemoryInfo(
    INodeStatistics statistics, IMemoryBudget budget, IRuntimeConfig config, IClusterTopology cluster, ScriptStatus scriptStatus,
    ILoadedExtensions extensions)
{
    public void WriteMemory(InfoText text, Dictionary<string, long> values)
    {
        long dataset = values["resident_bytes"];
        (long ofClients, long unsent) = statistics.ReadClientMemory();
        long used = HeapRoom.OfProcess.Used;
        long resident = Environment.WorkingSet;
        long peak = statistics.MemoryPeak;
        GCMemoryInfo collector = GC.GetGCMemoryInfo();
        text.AddBytes("used_memory", used);
        text.AddBytes("used_memory_rss", resident);
        text.AddBytes("used_memory_peak", peak);
        text.Add("used_memory_peak_time", statistics.MemoryPeakAt.ToUnixTimeSeconds());
        text.Add("used_memory_peak_perc", Percent(used, peak));
        text.Add("used_memory_overhead", Math.Max(0, used - dataset));
        text.Add("used_memory_dataset", dataset);
        text.Add("used_memory_dataset_perc", Percent(dataset, used));
        text.Add("allocator_allocated", collector.HeapSizeBytes);
        text.Add("allocator_active", collector.TotalCommittedBytes);
        text.Add("allocator_resident", resident);
        text.AddBytes("total_system_memory", collector.TotalAvailableMemoryBytes);
        text.AddBytes("maxmemory", values["memory_max_bytes"]);
        text.Add("maxmemory_policy", config.Read("maxmemory-policy"));
        text.AddBytes("maxdata", budget.EvictionBytes);
        WriteScripts(text);
        text.Add("mem_fragmentation_ratio", (double)resident / Math.Max(1, used), 2);
        text.Add("mem_fragmentation_bytes", resident - used);
        text.Add("mem_clients_normal", ofClients);
        text.Add("mem_clients_normal_shared", 0);
        text.Add("mem_clients_normal_unshared", unsent);
        text.Add("mem_cluster_links", cluster.Links.Sum(link => link.QueuedBytes));
        text.Add("mem_clients_slaves", 0);
        text.Add("mem_replication_backlog", extensions.ReadField("mem_replication_backlog") ?? 0);
        text.Add("mem_allocator", "dotnet");
        text.Add("active_defrag_running", 0);
        text.Add("lazyfree_pending_objects", 0);
        text.Add("gc_heap_bytes", collector.HeapSizeBytes);
        text.Add("gc_pause_seconds", GC.GetTotalPauseDuration().TotalSeconds, 3);
        WriteBudget(text);
    }

    private void WriteScripts(InfoText text)
    {
        ScriptFigures scripts = scriptStatus.Figures();
        text.AddBytes("used_memory_lua", scripts.InterpreterBytes);
        text.Add("used_memory_vm_eval", scripts.InterpreterBytes);
        text.Add("used_memory_scripts_eval", scripts.ScriptBytes);
        text.Add("number_of_cached_scripts", scripts.Scripts);
        text.Add("number_of_functions", scripts.Functions);
        text.Add("number_of_libraries", scripts.Libraries);
        text.Add("used_memory_vm_functions", scripts.FunctionInterpreterBytes);
        text.AddBytes("used_memory_vm_total", scripts.InterpreterBytes + scripts.FunctionInterpreterBytes);
        text.Add("used_memory_functions", scripts.FunctionBytes);
        text.AddBytes("used_memory_scripts", scripts.ScriptBytes + scripts.FunctionBytes);
    }

    private void WriteBudget(InfoText text)
    {
        text.AddBytes("memory_limit", budget.LimitBytes);
        text.Add("budget_process", budget.ProcessBytes);
        text.Add("budget_runtime", budget.RuntimeBytes);
        text.Add("budget_block_cache", budget.CacheBytes);
        text.Add("budget_write_buffers", budget.WriteBufferBytes);
        text.Add("budget_heap", budget.HeapBytes);
        text.Add("budget_keys", budget.KeyBytes);
        text.Add("budget_collections", budget.Collections);
    }

    private static string Percent(long part, long whole) =>
        $"{(100.0 * part / Math.Max(1, whole)).ToString("F2", CultureInfo.InvariantCulture)}%";
}
