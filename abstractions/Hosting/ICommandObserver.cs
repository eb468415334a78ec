using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;

namespace Marekvs.Abstractions.Hosting;

/// <summary>Receives the calls that exceed the thresholds of the settings <c>diagnostics.*</c>; other calls cost it nothing. The
/// client's own thread calls it, so it must be fast and must not throw.</summary>
public interface ICommandObserver
{
    /// <summary>A call took at least <c>slowlog-log-slower-than</c>.</summary>
    void OnSlowCall(Caller caller, CommandArgs args, long microseconds)
    {
    }

    /// <summary>A request had at least <c>commandlog-request-larger-than</c> bytes.</summary>
    void OnLargeRequest(Caller caller, CommandArgs args, long bytes)
    {
    }

    /// <summary>A reply had at least <c>commandlog-reply-larger-than</c> bytes.</summary>
    void OnLargeReply(Caller caller, CommandArgs args, long bytes)
    {
    }

    /// <summary>A <c>command</c>, <c>fast-command</c> or <c>checkpoint</c> took at least <c>latency-monitor-threshold</c>.</summary>
    void OnLatencyEvent(string name, long milliseconds)
    {
    }
}
