using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Keeps snapshots and half-applied commands apart: a backup or an RDB file has no redo file to complete one from.</summary>
internal sealed class CommitGate
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly List<Reservation> _committed = [];
    private int _snapshots;

    /// <summary>Waits for running snapshots before a command commits.</summary>
    public void Enter(Reservation command, CancellationToken cancellation)
    {
        lock (_committed)
        {
            while (_snapshots > 0)
            {
                Wait(cancellation);
            }

            _committed.Add(command);
        }
    }

    public void Leave(Reservation command)
    {
        lock (_committed)
        {
            _committed.Remove(command);
            Monitor.PulseAll(_committed);
        }
    }

    /// <summary>Takes a snapshot once the committed commands have ended. The caller must not hold up calls or checkpoints.</summary>
    /// <exception cref="IOException">One of the commands is stalled.</exception>
    public void Between(Action snapshot, CancellationToken cancellation)
    {
        BeginSnapshot(cancellation);
        try
        {
            snapshot();
        }
        finally
        {
            EndSnapshot();
        }
    }

    /// <summary>The same for a snapshot that lasts until <see cref="EndSnapshot"/>, unless this throws.</summary>
    public void BeginSnapshot(CancellationToken cancellation)
    {
        try
        {
            lock (_committed)
            {
                for (_snapshots++; _committed.Count > 0; Wait(cancellation))
                {
                    if (_committed.Exists(static command => command.Refusal is not null))
                    {
                        throw new IOException("a command on a large key is stalled; see the log");
                    }
                }
            }
        }
        catch
        {
            EndSnapshot();
            throw;
        }
    }

    public void EndSnapshot()
    {
        lock (_committed)
        {
            _snapshots--;
            Monitor.PulseAll(_committed);
        }
    }

    private void Wait(CancellationToken cancellation)
    {
        Monitor.Wait(_committed, PollInterval);
        cancellation.ThrowIfCancellationRequested();
    }
}
