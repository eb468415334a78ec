using k8s;
using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>Creates, adopts and updates the StatefulSet and its companions.</summary>
internal static class OwnedObjects
{
    /// <summary>Adopts what <c>--cascade=orphan</c> left. The StatefulSet goes last, since it marks the others as an operator's.</summary>
    public static Decision? Adopt(Observation seen)
    {
        if (seen.Set is null || seen.OwnsSet)
        {
            return null;
        }

        if (seen.Set.GetController() is not null || seen.Set.GetAnnotation(Names.Size) is null)
        {
            return new(Phase.Paused, $"The StatefulSet {seen.Set.Name()} is not owned by this resource");
        }

        IKubernetesObject<V1ObjectMeta> orphan = ClusterObjects.Companions(seen.Cluster).Select(wanted => Find(seen, wanted))
            .Append(Bootstrap.Find(seen)).FirstOrDefault(found => found is not null && found.GetController() is null) ?? seen.Set;
        return new(Phase.Creating, "Adopting the objects of an earlier resource", new Step.Adopt(orphan));
    }

    public static Decision? CreateCompanion(Observation seen) => ClusterObjects.Companions(seen.Cluster)
        .Where(wanted => Find(seen, wanted) is null && !(wanted is V1Service { Spec.ClusterIP: null } && NetworkRestores.IsUnderWay(seen)))
        .Select(wanted => new Decision(Phase.Creating, $"Creating the {wanted.Kind} {wanted.Name()}", new Step.Create(wanted)))
        .FirstOrDefault();

    /// <summary>Volumes of an earlier cluster all get their nodes, whatever size is wanted: each may hold an only copy.</summary>
    public static Decision? CreateSet(Observation seen)
    {
        if (seen.Set is not null)
        {
            return null;
        }

        int size = Volumes.LastInUse(seen) is > 0 and int earlier ? Math.Max(seen.SizeThrough(earlier), seen.Spec.Replicas) : seen.Spec.Size;
        V1StatefulSet set = ClusterObjects.StatefulSet(seen.Cluster, size, Template(seen));
        return Restores.RefuseVolumes(seen) ?? Volumes.RefuseStale(seen, seen.First + size - 1) ??
            new(Phase.Creating, $"Creating a StatefulSet of size {size}", new Step.Create(set));
    }

    /// <summary>Keeps the pod template as the spec says, also against edits such as <c>kubectl set image</c>.</summary>
    /// <remarks>Defaults and admission webhooks change what is stored, so edits show only against a hash of the stored template.
    /// The patch that records the hash writes the template again; thus an edit between the two rounds does not survive.</remarks>
    public static Decision? UpdateTemplate(Observation seen)
    {
        const string Updating = "Updating the pod template";
        (V1PodTemplateSpec wanted, V1PodTemplateSpec stored) = (Template(seen), seen.Set!.Spec.Template);
        string hash = Revision.For(stored.Spec);
        return seen.Set.GetAnnotation(Names.StoredTemplate) switch
        {
            _ when !Revision.IsSame(wanted.Metadata, stored.Metadata) => new(Phase.Rolling, Updating, new Step.SetTemplate(wanted)),
            null => new(Phase.Rolling, Updating, new Step.SetTemplate(wanted, hash)),
            string recorded when recorded == hash => null,
            _ => new(Phase.Rolling, "The pod template was edited externally: reverting it to the spec", new Step.SetTemplate(wanted))
            {
                IsWarning = true,
            },
        };
    }

    private static IKubernetesObject<V1ObjectMeta>? Find(Observation seen, IKubernetesObject<V1ObjectMeta> wanted) =>
        seen.Companions.FirstOrDefault(found => found.GetType() == wanted.GetType() && found.Name() == wanted.Name());

    private static V1PodTemplateSpec Template(Observation seen) => NodePod.Template(
        seen.Cluster with { Spec = seen.Spec with { ClusterSecret = SecretRotation.Current(seen) } },
        heldBy: Restores.IsUnderWay(seen) ? seen.OperatorImage : null);
}
