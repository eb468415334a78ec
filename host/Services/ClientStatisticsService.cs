using Marekvs.Abstractions.Services;
using Marekvs.Host.Access;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Services;

internal sealed class ClientStatisticsService(ClientRegistry clients, RateSampler sampler) : IClientStatistics
{
    private static readonly (string Name, AclReason Reason)[] Reasons =
    [
        ("auth", AclReason.Password), ("cmd", AclReason.Command), ("key", AclReason.Key), ("channel", AclReason.Channel),
        ("db", AclReason.Database), ("tls_cert", AclReason.Certificate),
    ];

    public (long Input, long Output) LargestBuffers => (
        clients.Unordered.Select(static session => session.QueryBytes).DefaultIfEmpty().Max(),
        clients.Unordered.Select(static session => session.OutputBytes).DefaultIfEmpty().Max());

    public (double Input, double Output) BytesPerSecond => (sampler.Rates.InputBytes, sampler.Rates.OutputBytes);

    public (long Commands, long Count) Pipelines => (clients.Statistics.PipelinedCommands, clients.Statistics.Pipelines);

    public (string Actions, TimeSpan Left) Pause => (clients.Pause.Kind.ToString().ToLowerInvariant(), clients.Pause.Left);

    public int Tracking => clients.Tracking.Count;

    public int Watching => clients.Unordered.Count(static session => session.Transaction.Commands.Watches.Count > 0);

    public long ErrorReplies => clients.Statistics.Errors.Total;

    public IReadOnlyList<(string Reason, long Count)> Denials => [.. Reasons.Select(one => (one.Name, clients.Users.Log.CountOf(one.Reason)))];

    public int CountActive(TimeSpan within) => clients.Unordered.Count(session => clients.Time.GetElapsedTime(session.LastInteraction) < within);
}
