using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>The sections of INFO about the keys and their persistence.</summary>
internal sealed class DataInfo(INodeState state, IKeyspaceStatistics keyspace, ICheckpoints checkpoints, IRedisReplication replication)
{
    /// <summary>The keys that clients are blocked on or watch.</summary>
    public (int Awaited, int AwaitedToGo, int Watched) CountKeysOfClients()
    {
        (int awaited, int awaitedToGo) = state.IsOpen ? keyspace.CountAwaitedKeys() : default;
        return (awaited, awaitedToGo, state.IsOpen ? keyspace.CountWatchedKeys() : 0);
    }

    public void WritePersistence(InfoText text, Dictionary<string, long> values)
    {
        SaveStatus own = checkpoints.Status;
        bool isLoading = state.IsLoading;
        text.Add("loading", isLoading);
        text.Add("async_loading", 0);
        text.Add("rdb_changes_since_last_save", values["dirty_keys"]);
        SaveStatus saves = replication.Saver?.Status ?? own;
        text.Add("rdb_bgsave_in_progress", saves.IsRunning);
        text.Add("rdb_last_save_time", saves.SavedAt);
        text.Add("rdb_last_bgsave_status", own.FailuresInRow > 0 || saves.FailuresInRow > 0 ? "err" : "ok");
        text.Add("rdb_last_bgsave_time_sec", saves.Seconds);
        text.Add("rdb_saves", saves.Saves);
        text.Add("rdb_saves_consecutive_failures", saves.FailuresInRow);
        text.Add("aof_enabled", 1);
        text.Add("aof_rewrite_in_progress", own.IsRunning);
        text.Add("aof_rewrite_scheduled", 0);
        text.Add("aof_last_bgrewrite_status", "ok");
        text.Add("aof_last_write_status", values["journal_writable"] == 1 ? "ok" : "err");
        text.Add("last_checkpoint_ms", checkpoints.LastMilliseconds);
        text.Add("store_failures", values["store_read_failures"]);
        if (isLoading)
        {
            LoadingInfo.Write(state, text);
        }
    }

    public void WriteKeyspace(InfoText text)
    {
        if (!state.IsOpen)
        {
            return;
        }

        foreach ((int database, long keys, long expires) in keyspace.CountKeys())
        {
            if (keys > 0)
            {
                new DatabaseCount(database, keys, expires, expires == 0 ? 0 : keyspace.EstimateTimeToLive(database)).Write(text);
            }
        }
    }
}
