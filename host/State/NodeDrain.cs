using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.State;

/// <summary>Hands the node's work over to others while it runs, once or again after a failure, and tells how far that
/// is.</summary>
/// <param name="lifetime">Refuses new connections meanwhile.</param>
/// <param name="logger">Reports.</param>
internal sealed class NodeDrain(NodeLifetime lifetime, ILogger logger)
{
    private readonly Lock _lock = new();
    private Task<bool>? _leave;
    private Task? _drain;

    /// <summary>How far the wait for the other nodes is: none, running, done or failed.</summary>
    public string Handover => Describe(_leave);

    /// <summary>Whether that wait ended with this node's writes on another node's disk.</summary>
    public bool IsConfirmed => _leave is { IsCompletedSuccessfully: true, Result: true };

    /// <summary>Whether the store has everything: none, running, done or failed.</summary>
    public string Checkpoint => Describe(_drain);

    /// <summary>Begins, unless it is under way or has succeeded.</summary>
    /// <param name="leave">Hands over to the other nodes, and says whether they took over.</param>
    /// <param name="checkpoint">Brings the store up to date.</param>
    public void Begin(Func<Task<bool>> leave, Func<Task> checkpoint)
    {
        lock (_lock)
        {
            if (_drain is null or { IsFaulted: true } || (_drain.IsCompleted && !IsConfirmed))
            {
                logger.LogInformation("Draining: refusing new connections, handing off to the other nodes, then writing a checkpoint");
                lifetime.BeginDraining();
                _leave = leave();
                _drain = CheckpointAfterAsync(_leave, checkpoint);
            }
        }
    }

    private async Task CheckpointAfterAsync(Task leave, Func<Task> checkpoint)
    {
        try
        {
            await leave;
            await checkpoint();
            logger.LogInformation("Drained: all changes are in the store");
        }
        catch (StorageException e)
        {
            logger.LogError(e, "The checkpoint after draining failed; all changes are still in the journal");
            throw;
        }
    }

    private static string Describe(Task? work) => work switch
    {
        null => "none",
        { IsCompletedSuccessfully: true } => "done",
        { IsCompleted: true } => "failed",
        _ => "running",
    };
}
