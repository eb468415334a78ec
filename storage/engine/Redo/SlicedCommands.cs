using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Starts, schedules and recovers the commands that run in slices.</summary>
/// <remarks>A simulation has no threads: there a command advances by one slice whenever its client runs, and at every tick.</remarks>
internal sealed class SlicedCommands : IAsyncDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    private readonly SliceServices _services;
    private readonly string _directory;
    private readonly CancellationTokenSource _closing = new();
    private readonly SemaphoreSlim _threads = new(Limits.SlicedHandlersMax);
    private readonly List<SlicedCommand> _recovered = [];
    private readonly List<Task> _tasks = [];
    private readonly OrderedDictionary<SlicedCommand, SliceOutcome> _inline = [];
    private long _lastNumber;

    public SlicedCommands(SliceServices services, string directory) =>
        (_services, _directory) = (services with { Closing = _closing.Token }, directory);

    public CommitGate Commits => _services.Commits;

    /// <summary>Reserves the keys of the commands that were committed and not completed, and discards the others.</summary>
    /// <exception cref="JournalException">A redo file is damaged.</exception>
    public void Recover()
    {
        Array.ForEach(Directory.GetFiles(_directory, "*" + RedoFile.DraftExtension), File.Delete);
        foreach (string path in Directory.GetFiles(_directory, "*" + RedoFile.Extension).Order(StringComparer.Ordinal))
        {
            RedoFile file = OpenCommitted(path);
            var reservation = new Reservation([.. file.Keys.Select(static key => StoredName.ForClients(key).ToArray())]);
            Invariant.That(_services.Data.Reservations.TryAdd(reservation) is null, "committed commands have no key in common");
            _recovered.Add(new SlicedCommand(_services, reservation, client: null));
            _recovered[^1].Recover(file);
        }
    }

    /// <summary>Completes the recovered commands.</summary>
    public void Resume()
    {
        _recovered.ForEach(command => Schedule(command, prepare: null));
        _recovered.Clear();
    }

    /// <summary>Runs a call whose handler has asked for slices.</summary>
    public ExecuteOutcome Execute(CommandSpec command, CommandArgs args, ISession session, RespWriter writer, CallTicket ticket)
    {
        if (ticket.Sliced is not null)
        {
            return Continue(writer, ticket);
        }

        var kept = new KeptArguments(args);
        return command.Has(CommandFlags.RunsCommands)
            ? Stage((call, reply) => call.Run(command, kept, reply), freesSpace: false, session, writer, ticket)
            : Start(command, kept, new Reservation(KeysOf(command, args)), session, writer, ticket);
    }

    /// <summary>Runs a transaction in which a command has asked for slices.</summary>
    public ExecuteOutcome Execute(Transaction transaction, ISession session, RespWriter writer, CallTicket ticket) => ticket.Sliced is null
        ? Stage((call, reply) => call.Run(transaction, reply), transaction.FreesSpace, session, writer, ticket)
        : Continue(writer, ticket);

    public void Tick()
    {
        foreach (SlicedCommand command in _inline.Keys.ToArray())
        {
            TryStepInline(command);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _closing.Cancel();
        Task all;
        lock (_tasks)
        {
            all = Task.WhenAll(_tasks);
        }

        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _recovered.AddRange(_inline.Keys);
        _recovered.ForEach(static command => command.Close());
        _threads.Dispose();
        _closing.Dispose();
    }

    private static RedoFile OpenCommitted(string path)
    {
        try
        {
            return RedoFile.Open(path);
        }
        catch (InvalidDataException e)
        {
            throw new JournalException($"{e.Message} Remove it to start anyway; the key that its command wrote may then be incomplete.", e);
        }
    }

    private static byte[][] KeysOf(CommandSpec command, CommandArgs args)
    {
        List<int> indexes = [];
        command.Keys.TryFind(args, indexes);
        byte[][] names = new byte[indexes.Count][];
        for (int i = 0; i < names.Length; i++)
        {
            names[i] = args[indexes[i]].ToArray();
        }

        return names;
    }

    private ExecuteOutcome Stage(Action<StagedCall, RespWriter> run, bool freesSpace, ISession session, RespWriter writer, CallTicket ticket)
    {
        var command = new CommandSpec("STAGE", 2, CommandFlags.Write, freesSpace ? SliceRunner.RemovedKeys : KeySpec.One, (in CommandCall call) =>
        {
            run(new StagedCall((SlicedCall)call.Keyspace, session), call.Writer);
            return Reply.Written;
        });
        return Start(command, new KeptArguments(default), new Reservation([]) { IsOfTransaction = true }, session, writer, ticket);
    }

    private ExecuteOutcome Start(CommandSpec command, KeptArguments args, Reservation reservation, ISession session, RespWriter writer, CallTicket ticket)
    {
        bool takesLock = ticket.Overflow is { TakesLock: true };
        if (takesLock && !ticket.Peers!.Fence!.TryKeep())
        {
            // Its next run is refused, as for any lock that has timed out.
            ticket.WantsSlices = false;
            ticket.Park();
            ticket.Resume();
            return ExecuteOutcome.Parked;
        }

        if (_services.Data.Reservations.TryAdd(reservation) is { } conflict)
        {
            ticket.WantsSlices = false;
            return ticket.WaitFor(conflict, writer);
        }

        _services.Journal.Room.ReleaseBallastIfShort();
        var running = new SlicedCommand(_services, reservation, ticket);
        reservation.Lock = takesLock ? ticket.Peers!.DetachLock() : null;
        (ticket.Sliced, ticket.Overflow) = (running, null);
        ticket.ReleaseResources();
        var request = new SlicedRequest(
            command, args, session.Database, _services.Data.Databases.Spaces, writer.ProtocolVersion, (int)ticket.Seed!, ticket.Slicing, session.State);
        Action? prepare = () => running.Prepare(request, NextPath());
        if (reservation.IsOfTransaction)
        {
            // Its commands use the client's session, so they run on the caller's thread, as a long script does.
            prepare();
            prepare = null;
        }

        Schedule(running, prepare);
        return Continue(writer, ticket);
    }

    private ExecuteOutcome Continue(RespWriter writer, CallTicket ticket)
    {
        var running = (SlicedCommand)ticket.Sliced!;
        bool hasAdvanced = _services.RunsInline && TryStepInline(running);
        ExecuteOutcome outcome = running.Reply(writer);
        if (hasAdvanced && outcome == ExecuteOutcome.Parked)
        {
            ticket.Resume();
        }

        return outcome;
    }

    private string NextPath()
    {
        string path = Path.Combine(_directory, Interlocked.Increment(ref _lastNumber).ToString(CultureInfo.InvariantCulture));
        return File.Exists(path + RedoFile.Extension) ? NextPath() : path;
    }

    private void Schedule(SlicedCommand command, Action? prepare)
    {
        if (_services.RunsInline)
        {
            prepare?.Invoke();
            _inline.Add(command, SliceOutcome.Applied);
            return;
        }

        lock (_tasks)
        {
            _tasks.RemoveAll(static task => task.IsCompleted);
            _tasks.Add(Task.Run(() => RunAsync(command, prepare, _services.Closing)));
        }
    }

    private async Task RunAsync(SlicedCommand command, Action? prepare, CancellationToken closing)
    {
        try
        {
            if (prepare is not null)
            {
                await _threads.WaitAsync(closing).ConfigureAwait(false);
                await Task.Factory.StartNew(prepare, closing, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
                _threads.Release();
            }

            while (!closing.IsCancellationRequested && command.Step() is not SliceOutcome.Ended and var outcome)
            {
                Task next = outcome switch
                {
                    SliceOutcome.Parked => command.Ticket.WhenReady().AsTask().WaitAsync(closing),
                    SliceOutcome.Stalled => Task.Delay(RetryInterval, _services.Time, closing),
                    _ => Task.CompletedTask,
                };
                await next.ConfigureAwait(false);
                await Task.Yield();
            }
        }
        finally
        {
            command.Close();
        }
    }

    private bool TryStepInline(SlicedCommand command)
    {
        if (!_inline.TryGetValue(command, out SliceOutcome outcome) || (outcome == SliceOutcome.Parked && !command.Ticket.TryEndWait()))
        {
            return false;
        }

        _inline[command] = outcome = command.Step();
        if (outcome == SliceOutcome.Ended)
        {
            _inline.Remove(command);
        }

        return outcome != SliceOutcome.Stalled;
    }
}
