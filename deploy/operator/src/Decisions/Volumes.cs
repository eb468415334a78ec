using System.Globalization;
using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>Decides about volumes: when they grow, and which of them hold data that counts.</summary>
internal static class Volumes
{
    private const int DefaultForgetHours = 72;

    /// <summary>The highest node whose volume has data and was not retired; 0 if there is none.</summary>
    public static int LastInUse(Observation seen) =>
        seen.Volumes.Where(volume => WasBound(volume.Value) && RetiredAt(volume.Value) is null)
            .Select(volume => volume.Key).DefaultIfEmpty().Max();

    public static bool WasBound(V1PersistentVolumeClaim? volume) => volume?.Status?.Phase is "Bound" or "Lost";

    /// <summary>Waits for no health: a full disk may be what is wrong.</summary>
    public static Decision? Expand(Observation seen) => OfMembers(seen)
        .Where(volume => WasBound(volume) && Requested(volume) < seen.Spec.Storage.Size.ToDecimal())
        .Select(volume => new Decision(
            Phase.Resizing, $"Expanding {volume.Name()} to {seen.Spec.Storage.Size}", new Step.Expand(volume, seen.Spec.Storage.Size)))
        .FirstOrDefault();

    public static Decision? AwaitExpansion(Observation seen) => OfMembers(seen)
        .Where(volume => volume.Status?.Capacity?["storage"].ToDecimal() < Requested(volume))
        .Select(volume => new Decision(Phase.Resizing, $"Waiting for the storage driver to expand {volume.Name()}"))
        .FirstOrDefault();

    /// <summary>Takes the mark off a volume whose node is a member again.</summary>
    public static Decision? Reinstate(Observation seen) => OfMembers(seen)
        .Where(volume => RetiredAt(volume) is not null)
        .Select(volume => new Decision(Phase.ScalingUp, $"{volume.Name()} is in use again", new Step.Mark(volume, null)))
        .FirstOrDefault();

    /// <summary>Marks the volume of a removed node; for a cluster that is healthy without it.</summary>
    public static Decision? Retire(Observation seen) =>
        LastInUse(seen) is int last && last > seen.Last
            ? new Decision(
                Phase.ScalingDown, $"Every partition has all its replicas without node {last}; {seen.Volumes[last].Name()} is kept",
                new Step.Mark(seen.Volumes[last], seen.Now))
            : null;

    /// <summary>Ends the membership of a node that was scaled away, once its volume will not be used again. Until then
    /// the others retain data for it. Its pod is gone, so it cannot be serving.</summary>
    public static Decision? GiveUp(Observation seen) => (
        from node in seen.Nodes
        from member in node.Report?.Cluster.Absent ?? []
        where member > seen.Last && member < seen.First + RegionSpec.NodesMax
        where seen.Volumes.GetValueOrDefault(member) is not { } volume || !WasBound(volume) || IsStale(seen, volume)
        select new Decision(
            Phase.ScalingDown, $"Removing node {member} from the members", new Step.Remove(node, member)))
        .FirstOrDefault();

    /// <summary>Keeps a node from starting on data that the cluster has given up.</summary>
    public static Decision? RefuseStale(Observation seen, int through) =>
        seen.Volumes.Where(volume => volume.Key <= through && IsStale(seen, volume.Value))
            .Select(volume => new Decision(
                Phase.Paused,
                $"{volume.Value.Name()} was retired over {ForgetHours(seen)} hours ago, " +
                "and its data cannot be used again: delete it to continue"))
            .FirstOrDefault();

    private static bool IsStale(Observation seen, V1PersistentVolumeClaim volume) =>
        (seen.Now - RetiredAt(volume))?.TotalHours >= ForgetHours(seen);

    private static int ForgetHours(Observation seen) => int.TryParse(
        seen.Spec.Settings.GetValueOrDefault("MAREKVS_CLUSTER_FORGET_HOURS"),
        CultureInfo.InvariantCulture, out int hours)
        ? hours
        : DefaultForgetHours;

    private static IEnumerable<V1PersistentVolumeClaim> OfMembers(Observation seen) =>
        seen.Volumes.Where(volume => volume.Key <= seen.Last).OrderBy(volume => volume.Key).Select(volume => volume.Value);

    private static decimal Requested(V1PersistentVolumeClaim volume) => volume.Spec.Resources.Requests["storage"].ToDecimal();

    private static DateTime? RetiredAt(V1PersistentVolumeClaim volume) => DateTime.TryParse(
        volume.GetAnnotation(Names.RetiredAt), CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out DateTime at)
        ? at
        : null;
}
