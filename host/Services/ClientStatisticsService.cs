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

    public (double Input, double Output) BytesPerSecond => (sampler.Rates.InputBytes, sampler.Rates.OutputBytes);

    public (long Commands, long Count) Pipelines => (clients.Statistics.PipelinedCommands, clients.Statistics.Pipelines);

    public (string Actions, TimeSpan Left) Pause => (clients.Pause.Kind.ToString().ToLowerInvariant(), clients.Pause.Left);

    public int Tracking => clients.Tracking.Count;

    public long ErrorReplies => clients.Statistics.Errors.Total;

    public IReadOnlyList<(string Reason, long Count)> Denials => [.. Reasons.Select(one => (one.Name, clients.Users.Log.CountOf(one.Reason)))];

    public ClientCensus TakeCensus(TimeSpan activeWithin)
    {
        long activeSince = clients.Time.GetTimestamp() - (long)(activeWithin.TotalSeconds * clients.Time.TimestampFrequency);
        (long input, long output, int subscribed, int watching, int active) = (0, 0, 0, 0, 0);
        foreach (Session session in clients.Unordered)
        {
            (input, output) = (Math.Max(input, session.QueryBytes), Math.Max(output, session.OutputBytes));
            subscribed += session.IsSubscribed ? 1 : 0;
            watching += session.Transaction.Commands.Watches.Count > 0 ? 1 : 0;
            active += session.LastInteraction > activeSince ? 1 : 0;
        }

        return new ClientCensus { LargestInput = input, LargestOutput = output, Subscribed = subscribed, Watching = watching, Active = active };
    }
}
