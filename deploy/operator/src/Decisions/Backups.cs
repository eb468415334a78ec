using System.Globalization;
using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>Decides when a backup begins. That is one Job, unless a node predates <c>marekvs backup</c>: then the volumes are copied
/// in turn. No node is added, removed or restarted meanwhile.</summary>
internal static class Backups
{
    /// <summary>After a failure, scaling and rolling have their turn for so long.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(15);

    public static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(10);

    /// <summary>The request that a deletion makes. The schema lets no user make it.</summary>
    private const string Deletion = "(deletion)";

    /// <summary>The node copies its store on its own volume, which must not get full by that.</summary>
    private const int StorePercentMax = 45;

    /// <summary>Keeps the finalizer on a resource for as long as a last backup is wanted and can be made.</summary>
    public static Decision? GuardDeletion(Observation seen)
    {
        bool isWanted = seen.Spec.Backups?.BeforeDeletion == true;
        bool isGuarded = seen.Cluster.HasFinalizer(Names.Finalizer);
        if (seen.Cluster.DeletionTimestamp() is null)
        {
            return isWanted == isGuarded ? null : new(
                Phase.BackingUp, $"Deletion will {(isWanted ? "" : "not ")}wait for a backup", new Step.SetFinalizer(isWanted));
        }

        bool hasNodes = seen.OwnsSet && seen.Set.DeletionTimestamp() is null && !Restores.IsUnderWay(seen) && !NetworkRestores.IsUnderWay(seen);
        return Status(seen).Last is { Request: Deletion } last ? LetGo($"after the backup {last.Name}")
            : isWanted && hasNodes ? null
            : LetGo("without a last backup");

        static Decision LetGo(string how) => new(Phase.Deleting, $"Deleting {how}; the volumes stay", new Step.SetFinalizer(false));
    }

    public static V1Job? WantedJob(Observation seen) =>
        (seen.Spec.Backups, Status(seen).Running) is not ({ } backups, { } running) ? null
        : ToolJob.Handles(running.Name) ? ToolJob.Backup(seen.Cluster, backups, running.Name)
        : TransferJob.Backup(seen, backups, running);

    /// <summary>Notes how a Job has ended, however the cluster is.</summary>
    public static Decision? Conclude(Observation seen) => Status(seen).Running switch
    {
        null => null,
        _ when seen.Spec.Backups is null => Fail(seen, "spec.backups was removed"),
        var running when !ToolJob.Handles(running.Name) && running.Nodes != seen.NodesWithAllData => Fail(seen, "the size of the cluster has changed"),
        var running => seen.Job switch
        {
            { HasSucceeded: true } when running.Done + 1 == running.Nodes =>
                Complete(running with { Done = running.Nodes, Warning = seen.Job.Warning }),
            { HasSucceeded: true } => Proceed(seen, running with { Done = running.Done + 1 }),
            { Failure: string why } => Fail(seen, why),
            { Obstacle: string why, Job: var job } when seen.Now - job.CreationTimestamp() >= StartWithin =>
                Fail(seen, $"its Job did not start: {why}"),
            _ => null,
        },
    };

    /// <summary>For a cluster that is healthy: goes on with a backup, or begins one that is requested.</summary>
    public static Decision? Advance(Observation seen) => Status(seen).Running switch
    {
        null => Request(seen) is string request && request != Status(seen).Last?.Request ? Begin(seen) : null,
        var running when seen.Job is not null => new(Phase.BackingUp, Doing(seen, running)),
        var running when Unmet(seen, running) is string why => Fail(seen, why),
        var running => new(Phase.BackingUp, Doing(seen, running), new Step.Create(WantedJob(seen)!)),
    };

    /// <summary>For a cluster with nothing else to do, as a backup may take longer than the time between two.</summary>
    public static Decision? BeginScheduled(Observation seen) =>
        (seen.Now - (Status(seen).Last?.StartedAt ?? DateTime.MinValue)).TotalHours >= seen.Spec.Backups?.EveryHours ? Begin(seen) : null;

    /// <summary>What is added to the message of a cluster that is otherwise well.</summary>
    public static string Remark(Observation seen) =>
        seen.Spec.Backups is not null && Status(seen).Failure is { } failure ? $", but the last backup failed: {failure.Reason}" : "";

    private static Decision? Begin(Observation seen)
    {
        (_, Transfer? last, BackupFailure? failure) = Status(seen);
        bool isResting = seen.Now - failure?.At < RetryAfter && failure?.Generation == seen.Cluster.Generation();
        bool hasTool = seen.Nodes.All(node => node.Report?.Backup is not null);
        string name = $"{Names.Series(seen.Cluster)}/{seen.Now.ToString(hasTool ? "yyyyMMdd'T'HHmmss'Z'" : "yyyyMMdd-HHmmss", CultureInfo.InvariantCulture)}";
        return isResting || name == last?.Name ? null : Proceed(seen, new(name, seen.Now, hasTool ? 1 : seen.NodesWithAllData, Request: Request(seen)));
    }

    private static string? Unmet(Observation seen, Transfer running)
    {
        int node = seen.NextNode(running);
        decimal capacity = (seen.Volumes.GetValueOrDefault(node)?.Status?.Capacity?["storage"] ?? seen.Spec.Storage.Size).ToDecimal();
        return !ToolJob.Handles(running.Name) && seen.Node(node)!.Report!.Store.Bytes > capacity * StorePercentMax / 100
            ? $"node {node} has no room for a backup: its store uses over {StorePercentMax}% of its volume"
            : Preconditions.OfStore(seen, seen.Spec.Backups!.To);
    }

    private static string? Request(Observation seen) => seen.Cluster.DeletionTimestamp() is null ? seen.Spec.Backups?.Request : Deletion;

    private static BackupsStatus Status(Observation seen) => seen.Cluster.Status?.Backups ?? new();

    private static string Doing(Observation seen, Transfer running) =>
        $"Backing up {(ToolJob.Handles(running.Name) ? "" : $"node {seen.NextNode(running)} ")}to {running.Name}";

    private static Decision Proceed(Observation seen, Transfer running) => Note(Doing(seen, running), Status(seen) with { Running = running });

    private static Decision Complete(Transfer backup) => backup.Warning is null
        ? Note($"The backup {backup.Name} is complete", new(Last: backup))
        : Note($"The backup {backup.Name} is complete, but {backup.Warning}", new(Last: backup)) with { IsWarning = true };

    private static Decision Note(string message, BackupsStatus status) => new(Phase.BackingUp, message, new Step.NoteBackups(status));

    private static Decision Fail(Observation seen, string why) => new(
        Phase.BackupFailed, $"The backup failed: {why}",
        new Step.NoteBackups(new(Last: Status(seen).Last, Failure: new(seen.Now, why, seen.Cluster.Generation()))));
}
