using k8s;
using k8s.Models;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Control;

/// <summary>Elects one operator of a namespace by a Lease.</summary>
/// <remarks>A lease has run out when it was seen unchanged for its duration, so clocks need not agree. Unlike the client's own
/// elector it is renewed by the loop that does the work: an operator that hangs loses it.</remarks>
internal sealed class LeaderLease(IKubernetes api, string space, string identity, TimeProvider time)
{
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(30);

    private string? _version;
    private long _seenSince;

    /// <summary>Takes or renews the lease; false while another holds it. Of two that try at once, one fails with a conflict.</summary>
    public async Task<bool> TryHoldAsync(CancellationToken cancellation)
    {
        V1Lease? lease = await api.CoordinationV1.ReadNamespacedLeaseAsync(Names.Operator, space, cancellationToken: cancellation).OrNullAsync();
        var own = new V1LeaseSpec
        {
            HolderIdentity = identity,
            LeaseDurationSeconds = (int)Duration.TotalSeconds,
            RenewTime = time.GetUtcNow().UtcDateTime,
        };
        if (lease is null)
        {
            lease = new V1Lease { Metadata = new() { Name = Names.Operator }, Spec = own };
            await api.CoordinationV1.CreateNamespacedLeaseAsync(lease, space, cancellationToken: cancellation);
            return true;
        }

        if (lease.ResourceVersion() != _version)
        {
            (_version, _seenSince) = (lease.ResourceVersion(), time.GetTimestamp());
        }

        if (lease.Spec?.HolderIdentity is { Length: > 0 } holder && holder != identity && time.GetElapsedTime(_seenSince) < Duration)
        {
            return false;
        }

        lease.Spec = own;
        await api.CoordinationV1.ReplaceNamespacedLeaseAsync(lease, Names.Operator, space, cancellationToken: cancellation);
        return true;
    }

    /// <summary>Lets another take over at once; false if this operator does not hold the lease.</summary>
    public async Task<bool> TryReleaseAsync(CancellationToken cancellation)
    {
        V1Lease? lease = await api.CoordinationV1.ReadNamespacedLeaseAsync(Names.Operator, space, cancellationToken: cancellation).OrNullAsync();
        if (lease?.Spec?.HolderIdentity != identity)
        {
            return false;
        }

        lease.Spec.HolderIdentity = null;
        await api.CoordinationV1.ReplaceNamespacedLeaseAsync(lease, Names.Operator, space, cancellationToken: cancellation);
        return true;
    }
}
