using Marekvs.Abstractions.Services;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Builtins;

/// <summary>What INFO tells while commands are refused with LOADING: client libraries wait for it to end.</summary>
internal static class LoadingInfo
{
    /// <summary>Whether data is being opened, or brought from other nodes.</summary>
    public static bool IsLoading(ServerContext server) => server.Clients.Refusal.StartsWith("LOADING"u8);

    /// <summary>Redis's fields. How much other nodes still send is not known in bytes.</summary>
    public static void Write(ServerContext server, InfoText text)
    {
        KeyspaceOpening opening = server.Opening;
        (long total, long done) = server.IsOpen ? (0, 0) : (opening.TotalBytes, opening.DoneBytes);
        double seconds = server.Uptime.TotalSeconds;
        text.Add("loading_start_time", server.StartedAt.ToUnixTimeSeconds());
        text.Add("loading_total_bytes", total);
        text.Add("loading_loaded_bytes", done);
        text.Add("loading_loaded_perc", total == 0 ? 0 : 100.0 * done / total, 2);
        text.Add("loading_eta_seconds", done == 0 ? 1 : Math.Max(1, (long)(seconds * (total - done) / done)));
    }
}
