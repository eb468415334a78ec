using System.Globalization;
using k8s.Models;
using Marekvs.Operator.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Decisions;

/// <summary>Decides when a backup begins, and follows its Job. No node is added, removed or restarted meanwhile.</summary>
internal static class Backups
{
    /// <summary>After a failure, scaling and rolling have their turn for so long.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(15);

    public static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(10);

    /// <summary>The request that a deletion makes. The schema lets no user make it.</summary>
    private const string Deletion = "(deletion)";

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

    public static V1Job? WantedJob(Observation seen) => (seen.Spec.Backups, Status(seen).Running) is ({ } backups, { } running)
        ? ToolJob.Backup(seen, backups, running.Name)
        : null;

    /// <summary>Notes how a Job has ended, however the cluster is.</summary>
    public static Decision? Conclude(Observation seen) => Status(seen).Running switch
    {
        null => null,
        _ when seen.Spec.Backups is null => Fail(seen, "spec.backups was removed"),
        var running => seen.Job switch
        {
            { HasSucceeded: true } => Complete(running with { Done = running.Nodes, Warning = seen.Job.Warning }),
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
        var running when seen.Job is not null => new(Phase.BackingUp, Doing(running)),
        _ when Preconditions.OfStore(seen, seen.Spec.Backups!.To) is string why => Fail(seen, why),
        var running => new(Phase.BackingUp, Doing(running), new Step.Create(WantedJob(seen)!)),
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
        string name = $"{Names.Series(seen.Cluster)}/{seen.Now.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture)}";
        var running = new Transfer(name, seen.Now, Nodes: 1, Request: Request(seen));
        return isResting || name == last?.Name ? null : Note(Doing(running), Status(seen) with { Running = running });
    }

    private static string? Request(Observation seen) => seen.Cluster.DeletionTimestamp() is null ? seen.Spec.Backups?.Request : Deletion;

    private static BackupsStatus Status(Observation seen) => seen.Cluster.Status?.Backups ?? new();

    private static string Doing(Transfer running) => $"Backing up to {running.Name}";

    private static Decision Complete(Transfer backup) => backup.Warning is null
        ? Note($"The backup {backup.Name} is complete", new(Last: backup))
        : Note($"The backup {backup.Name} is complete, but {backup.Warning}", new(Last: backup)) with { IsWarning = true };

    private static Decision Note(string message, BackupsStatus status) => new(Phase.BackingUp, message, new Step.NoteBackups(status));

    private static Decision Fail(Observation seen, string why) => new(
        Phase.BackupFailed, $"The backup failed: {why}",
        new Step.NoteBackups(new(Last: Status(seen).Last, Failure: new(seen.Now, why, seen.Cluster.Generation()))));
}
