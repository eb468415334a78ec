using Marekvs.Abstractions.Hosting;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Extensions;

/// <summary>The lifecycle hooks, listeners and background jobs of the modules, from the start of a node to its stop.</summary>
internal sealed class RunningExtensions(IReadOnlyList<object> extensions, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Stack<INodeLifecycle> _started = [];
    private readonly List<Task> _running = [];

    /// <summary>Runs the hooks first, so that listeners and jobs can rely on them.</summary>
    /// <returns>Null, or which extension has failed and why.</returns>
    public async Task<string?> StartAsync(CancellationToken stopping)
    {
        object? current = null;
        try
        {
            foreach (INodeLifecycle hook in extensions.OfType<INodeLifecycle>())
            {
                current = hook;
                await hook.StartAsync(stopping).ConfigureAwait(false);
                _started.Push(hook);
            }

            foreach (object extension in extensions)
            {
                current = extension;
                Start(extension);
            }

            return null;
        }
#pragma warning disable CA1031 // Whatever a module throws is reported as the reason why the node does not start.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return $"{current!.GetType().FullName} cannot start: {e.Message}";
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (_started.TryPop(out INodeLifecycle? hook))
        {
            try
            {
                await hook.StopAsync().ConfigureAwait(false);
            }
#pragma warning disable CA1031 // The data must still be closed.
            catch (Exception e)
#pragma warning restore CA1031
            {
                logger.LogError(e, "{Extension} failed to stop", hook.GetType().FullName);
            }
        }

        _stop.Dispose();
    }

    private void Start(object extension)
    {
        if (extension is IListener { Address: { } address } listener)
        {
            _running.Add(new ListenerRunner(listener, time, logger).Start(address, _stop.Token));
        }

        if (extension is IBackgroundJob job)
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(job.Interval, TimeSpan.Zero, nameof(job.Interval));
            _running.Add(JobRunner.RunAsync(job, time, logger, _stop.Token));
        }
    }
}
