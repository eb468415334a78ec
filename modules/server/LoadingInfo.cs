using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>What INFO tells while commands are refused with LOADING: client libraries wait for it to end.</summary>
internal static class LoadingInfo
{
    /// <summary>Redis's fields. How much other nodes still send is not known in bytes.</summary>
    public static void Write(INodeState state, InfoText text)
    {
        (long total, long done) = state.Recovery;
        double seconds = state.Uptime.TotalSeconds;
        text.Add("loading_start_time", state.StartedAt.ToUnixTimeSeconds());
        text.Add("loading_total_bytes", total);
        text.Add("loading_loaded_bytes", done);
        text.Add("loading_loaded_perc", total == 0 ? 0 : 100.0 * done / total, 2);
        text.Add("loading_eta_seconds", done == 0 ? 1 : Math.Max(1, (long)(seconds * (total - done) / done)));
    }
}
