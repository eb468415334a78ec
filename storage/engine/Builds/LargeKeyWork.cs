using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Starts and stops the <see cref="Worker"/>s: one for each build, and one for the cleanup of hidden keys.</summary>
/// <remarks>In a simulation a worker advances by one step at every tick, and whenever its client runs.</remarks>
internal sealed class LargeKeyWork(BuildServices services, TimeProvider time) : IAsyncDisposable
{
    /// <summary>The steps of the cleanup at each tick of a simulation.</summary>
    private const int SimulatedCleanupSteps = 8;

    private readonly CancellationTokenSource _closing = new();
    private readonly SemaphoreSlim _builds = new(Limits.BuildsMax);
    private readonly HiddenKeyCleanup _cleanup = new(services);
    private readonly List<Worker> _workers = [];
    private Worker? _cleaner;
    private bool _hasCleanupFailed;

    private bool IsInline => services.Data.Jobs.IsInline;

    /// <summary>Runs a command whose result is large, or continues to wait for it.</summary>
    public ExecuteOutcome Execute(CommandSpec command, CommandArgs args, ISession session, RespWriter writer, CallTicket ticket)
    {
        if (ticket.Build is not Build build)
        {
            var reservation = new Reservation(KeysOf(command, args));
            if (services.Data.Reservations.TryAdd(reservation) is { } conflict)
            {
                ticket.WantsBuild = false;
                return ticket.WaitFor(conflict, writer);
            }

            var request = new BuildRequest(command, new KeptArguments(args), session, writer.ProtocolVersion);
            ticket.Build = build = new Build(services, reservation, request, ticket);
            ticket.ReleaseResources();
            build.Worker = Start(worker => build.Run(worker, IsInline ? null : _builds));
        }

        if (build.Worker!.TryAdvance())
        {
            build.WakeClient();
        }

        return build.Reply(writer);
    }

    public Worker Start(Action<Worker> work)
    {
        var worker = new Worker(IsInline, time, _closing.Token);
        lock (_workers)
        {
            _workers.RemoveAll(static other => other.HasEnded);
            _workers.Add(worker);
            worker.Start(work);
        }

        return worker;
    }

    /// <summary>Completes when the running workers have ended, and fails if one of them has.</summary>
    public Task WhenIdle()
    {
        Worker[] workers;
        lock (_workers)
        {
            workers = [.. _workers];
        }

        while (IsInline && Array.Find(workers, static worker => !worker.HasEnded) is { } next)
        {
            next.TryAdvance();
        }

        return Task.WhenAll(workers.Select(static worker => worker.Completion));
    }

    /// <summary>Starts the cleanup if it is due. One thread calls it at a time.</summary>
    public void Tick()
    {
        if (_cleaner is not { HasEnded: false } && !_closing.IsCancellationRequested && services.Context.Cluster.IsServing() &&
            _cleanup.FindDue() is [_, ..] due)
        {
            _cleaner = Start(worker => CleanUp(worker, due));
        }

        Array.ForEach(IsInline ? _workers.ToArray() : [], static worker => worker.TryAdvance());
        for (int step = 1; step < SimulatedCleanupSteps && _cleaner?.TryAdvance() == true; step++)
        {
        }
    }

    public async ValueTask DisposeAsync()
    {
        _closing.Cancel();
        Task ended = WhenIdle();
        await (IsInline ? Task.CompletedTask : ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        _builds.Dispose();
    }

    private static List<byte[]> KeysOf(CommandSpec command, CommandArgs args)
    {
        List<int> indexes = [];
        command.Keys.TryFind(args, indexes);
        List<byte[]> names = [];
        foreach (int index in indexes)
        {
            names.Add(args[index].ToArray());
        }

        return names;
    }

    private void CleanUp(Worker worker, List<KeyEntry> due)
    {
        // A reservation, though of no key, exempts it from the write limit and from a replica's read-only mode.
        var ticket = new CallTicket { Reservation = new Reservation([]) };
        try
        {
            _cleanup.Run(new KeySteps(services, worker, ticket), due);
            _hasCleanupFailed = false;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            if (!_hasCleanupFailed)
            {
                services.Logger.LogWarning(e, "The cleanup after a command on a large key has failed, and will be retried.");
            }

            _hasCleanupFailed = true;
            worker.Delay();
        }
        finally
        {
            ticket.Abandon();
        }
    }
}
