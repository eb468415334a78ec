using System.IO.Pipelines;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Commands;
using Marekvs.Host.Resp;
using Marekvs.Host.Sockets;
using Marekvs.Storage.Engine;
using Microsoft.AspNetCore.Connections;

namespace Marekvs.Host.Connections;

/// <summary>
/// Serves one connection: reads what has come, runs every whole command in it, sends all replies with one flush,
/// reads again. Nothing else runs its commands; other threads leave pushes in the session's queue and wake the loop
/// by cancelling its read.
/// </summary>
internal sealed class ConnectionLoop
{
    /// <summary>The commands of a pipeline share a reading of the time of day, which is renewed at this rate.</summary>
    private const int ClockReadsPerSecond = 10_000;

    /// <summary>How often a client that is kept from sending looks whether there is room again.</summary>
    private static readonly TimeSpan ReadAheadRetry = TimeSpan.FromSeconds(1);

    private readonly Session _session;
    private readonly Dispatcher _dispatcher;
    private readonly ServerStatistics _statistics;
    private readonly PipeReader _pipe;
    private readonly ClientOutput _output;
    private readonly ReceivedInput _input = new();
    private readonly RespReader _reader;
    private readonly ConnectionBuffers _buffers;
    private readonly Turn _turn;
    private readonly ReadyInput _ready;
    private readonly long _sharedClockTicks;
    private long _syncedPosition;
    private bool _isTrusted;

    // The last pipeline took a glance. If the next does too, its keys are fetched while the owners are at work.
    private bool _hasGlanced;

    // Next: none. Parked, Away, Held, Deferred or AfterSend: the reader's last command has not ended.
    private Step _unfinished = Step.Next;

    /// <summary>Creates the loop of a session.</summary>
    /// <param name="session">The session.</param>
    /// <param name="connection">Its connection.</param>
    /// <param name="dispatcher">Runs the commands.</param>
    public ConnectionLoop(Session session, ConnectionContext connection, Dispatcher dispatcher)
    {
        ArgumentNullException.ThrowIfNull(session);
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentNullException.ThrowIfNull(dispatcher);
        _session = session;
        _dispatcher = dispatcher;
        _statistics = session.Clients.Statistics;
        _pipe = connection.Transport.Input;
        _output = session.Output;
        _reader = new RespReader { MayGrow = () => session.Clients.Memory.Budget.HasRoomForRequest };
        _buffers = new ConnectionBuffers(session, _reader, _input);
        _turn = new Turn(session.Clients.Time);
        _ready = new ReadyInput(this);
        _sharedClockTicks = session.Clients.Time.TimestampFrequency / ClockReadsPerSecond;
        (_pipe as SocketReader)?.LimitSegments(() => session.Clients.Memory.PartBytes);
        session.Ticket.NextKeys = () => PipelineKeys.List(session, _input.Segment.Span, _input.Offset);
        session.Ticket.SocketThread = connection is PolledConnection polled ? polled.Poller.Index + 1 : 0;
        session.Clients.Memory.Room.Pace(Limits.ConnectionBytes);
    }

    private static ReadOnlySpan<byte> Evicted =>
        "-OOM the connection is closed for lack of memory; commands without a reply may have been executed\r\n"u8;

    /// <summary>Whether replies must wait until the connection's writes are on disk.</summary>
    private bool NeedsSync => _session.Ticket.JournalPosition > _syncedPosition && _dispatcher.Keyspace is { } keyspace &&
        (keyspace.SyncBeforeReply || _session.Ticket.RequiresSync);

    /// <summary>Serves until the client leaves or is closed, and has its last replies.</summary>
    public async Task RunAsync()
    {
        try
        {
            Step next;
            do
            {
                Step? ran = await _ready.ServeAsync();
                for (; (next = await _turn.Watch(ServeAsync(ran))) == Step.Rest && !_session.IsKilled; ran = null)
                {
                    if (SocketPoller.Current is { } own && _turn.IsAlone(own.Switches))
                    {
                        await own.WhenOthersHaveRun();
                    }
                    else if (_turn.IsThreadWanted)
                    {
                        // Others get the thread, and the rest waits behind them. That is seen to here, where nobody waits
                        // who would go on at once: further down another thread could be done before this one has left.
                        await Task.Yield();
                        _turn.OwnThread();
                    }

                    _turn.Renew();
                    GoOn();
                }

                if (next == Step.Send)
                {
                    if (SocketPoller.Current is { } poller)
                    {
                        await poller.WhenRepliesGoOut();
                    }

                    next = await _turn.Watch(SendAsync()) && !_input.HasEnded && !_session.IsClosing ? Step.Next : Step.Close;
                    _session.Buffers.RoundTrips += _reader.IsInCommand ? 0 : 1;
                }
            }
            while (next == Step.Next &&
                (!_buffers.IsInLargeRequest || await _turn.Watch(_buffers.QueueRequestAsync())));
        }
        catch (Exception e) when (OutOfMemoryGuard.Matches(e))
        {
            _session.Clients.Memory.Evict(_session);
        }
        catch
        {
            _session.Kill();
            throw;
        }
        finally
        {
            if (_unfinished == Step.Parked)
            {
                _session.Ticket.Abandon();
            }

            _session.Routing.Pending?.Stop(CallStop.Abandon);
            _session.Routing.End();
            _session.Routing.Unlock();
            _session.EndWait();
            _session.Ticket.EndStream();
            _session.Transaction.End();
            _session.Buffers.Close();
            _reader.Close();
        }

        if (_session.IsEvicted && _output.IsIdle)
        {
            _output.Send(Evicted);
        }

        await _output.EndAsync();
    }

    /// <summary>Begins the next read, for <see cref="ReadyInput"/>.</summary>
    public ValueTask<ReadResult> ReadAsync() => _turn.Watch(_pipe.ReadAsync());

    /// <summary>Runs what was read.</summary>
    /// <param name="read">The input.</param>
    /// <param name="ran">How the burst has ended; null if none has run.</param>
    /// <returns>Whether all has run, and only <see cref="TrySendAll"/> is left to do.</returns>
    public bool TryRunAll(in ReadResult read, out Step? ran)
    {
        Begin(read);
        ran = _output.IsFull ? null : RunBurst();
        if (ran != Step.Next || !_input.IsUsedUp || _input.HasEnded || _buffers.IsInLargeRequest || _session.LateReply is not null ||
            !_session.Announced.IsCompleted || _session.Pushes.Bytes > 0 || _session.Ticket.IsStreaming || NeedsSync)
        {
            return false;
        }

        _buffers.CountReleased(_input.Release(_pipe));
        return true;
    }

    /// <returns>False when the connection is to end.</returns>
    public bool TrySendAll()
    {
        bool isOpen = SendReplies() && !_session.IsClosing;
        _session.Buffers.RoundTrips += _reader.IsInCommand ? 0 : 1;
        return isOpen;
    }

    private void Begin(in ReadResult read)
    {
        _input.Take(read);
        _session.Ticket.ForgetGlances();
        _session.Buffers.IsInputStuck = false;
        _session.Traffic.CountRead(_input.Length);
        int before = _session.QueryBytes;
        _session.QueryBytes = (int)Math.Min(_input.Length + _reader.HeldBytes, int.MaxValue);
        if (_session.QueryBytes > Limits.ReplyPartBytes)
        {
            _session.Clients.Memory.NoteGrowth(before, _session.QueryBytes);
        }

        long now = _session.Clients.Time.GetTimestamp();
        _session.LastInteraction = now;
        _session.Tally.Start(now);
        _turn.Resume(now);
        _reader.HeldBytesMax = _session.Clients.Settings.QueryBufferLimit;
        SetLimits();
    }

    private void SetLimits()
    {
        _isTrusted = _session.IsAuthenticated || !_session.Clients.Users.NeedsPassword;
        _reader.SetLimits(_session.Clients.Settings.ProtoMaxBulkLength, _isTrusted);
    }

    /// <summary>The loop was away, but not for more input.</summary>
    private void GoOn()
    {
        long now = _session.Clients.Time.GetTimestamp();
        _turn.Resume(now);
        if (_unfinished == Step.Next)
        {
            // The client's pace is not the next command's time.
            _session.Tally.Start(now);
        }
    }

    /// <summary>Serves what was read, and what came meanwhile.</summary>
    /// <param name="ran">How its first burst has ended, if that has run.</param>
    /// <returns>Send when all has run and its last replies are due, Rest when others are due before what is left, Close
    /// when the connection is to end.</returns>
    private async ValueTask<Step> ServeAsync(Step? ran)
    {
        for (; ; ran = null)
        {
            // A command that has waited for its turn runs whatever its client does: others wait behind it.
            if (ran is null && _output.IsFull && _unfinished == Step.Next)
            {
                _session.Routing.Unlock();
                if (!await WaitForClientAsync())
                {
                    return Step.Close;
                }
            }

            Step step = ran ?? RunBurst();
            if (step == Step.Close)
            {
                _session.Leave();
            }

            if (step == Step.Next && _input.IsUsedUp)
            {
                _buffers.CountReleased(_input.Release(_pipe));
                return Step.Send;
            }

            if (MayHoldReplies(step))
            {
                _buffers.Count(_unfinished);
            }
            else if (!await SendAsync() || step == Step.Close)
            {
                return Step.Close;
            }

            if (step == Step.Rest)
            {
                return step;
            }

            if (!await WaitAsync(step))
            {
                return Step.Close;
            }

            if (step == Step.Parked && _session.Ticket.TakesLong && !Thread.CurrentThread.IsThreadPoolThread)
            {
                // This thread has the sockets of others to serve. A method that yielded could end before this one awaits it.
                await Task.Yield();
            }

            GoOn();
        }
    }

    /// <summary>A read of the store is short, and a send for each command of a pipeline would cost as much.</summary>
    private bool MayHoldReplies(Step step) =>
        step == Step.Parked && _session.Ticket.AwaitsStore && _session.Pushes.Bytes == 0 && _session.Writer.Length < _session.Clients.Memory.PartBytes;

    /// <summary>Runs commands until what was read is used up or the loop has to do something else first.</summary>
    /// <returns>Next when all is used up.</returns>
    private Step RunBurst()
    {
        Step step = Step.Next;
        if (_unfinished != Step.Next)
        {
            ReadOnlySpan<byte> span = _input.Segment.Span;
            step = _unfinished switch
            {
                Step.Parked => _dispatcher.Resume(_session, _reader.Args(span)),
                Step.Away => _dispatcher.Return(_session, _reader.Args(span)),
                _ => _dispatcher.Release(_session, _reader.Args(span)),
            };
            _unfinished = Step.Next;
            EndQueuedRequest(step);
        }

        while (step == Step.Next)
        {
            if (_input.Offset == _input.Segment.Length)
            {
                if (!_input.MoveNext())
                {
                    break;
                }

                if (_turn.Spend(Turn.Receipt, _session.Tally.LastAt))
                {
                    step = Step.Rest;
                    break;
                }
            }

            step = RunSegment(_input.Segment.Span);
        }

        if (step is Step.Parked or Step.Away or Step.Held or Step.Deferred or Step.AfterSend)
        {
            _unfinished = step;
        }

        EndBurst();
        return step;
    }

    private Step RunSegment(ReadOnlySpan<byte> span)
    {
        int offset = _input.Offset;
        int partBytes = _session.Clients.Memory.PartBytes;
        (CallTicket ticket, long sharedUntil) = (_session.Ticket, long.MinValue);
        PipelineLookahead lookahead = default;
        Step step = Step.Next;
        while (step == Step.Next && offset < span.Length)
        {
            int start = offset;
            ReadStatus status = _reader.Read(span, ref offset);
            if (status is ReadStatus.Command or ReadStatus.Dropped)
            {
                if (status == ReadStatus.Command && !_hasGlanced && !ticket.HasGlances && _dispatcher.Keyspace is { } keyspace)
                {
                    _session.HashedKey = lookahead.Advance(keyspace, _session, span, _reader.IsHeld ? -1 : start, offset);
                }

                if (_session.Tally.LastAt > sharedUntil)
                {
                    ticket.ShareClock();
                    sharedUntil = _session.Tally.LastAt + _sharedClockTicks;
                }

                _hasGlanced = ticket.HasGlances;
                _input.Offset = offset;
                step = status == ReadStatus.Command
                    ? _dispatcher.Dispatch(_session, _reader.Args(span), span[offset..])
                    : _dispatcher.RejectUnread(_session);
                _session.HashedKey = default;
                EndQueuedRequest(step);
                if (!_isTrusted)
                {
                    SetLimits();
                }

                if (step == Step.Next)
                {
                    step = _turn.Spend(1, _session.Tally.LastAt) ? Step.Rest
                        : _session.Writer.Length >= partBytes ? Step.Send
                        : Step.Next;
                }
            }
            else if (status != ReadStatus.NeedMore)
            {
                step = Refuse(status);
            }
        }

        ticket.EndSharedClock();
        _input.Offset = offset;
        return step;
    }

    private void EndBurst()
    {
        CommandTally tally = _session.Tally;
        _turn.Pause(tally.LastAt);
        tally.Publish();
        if (tally.TakeCommands() is > 0 and long commands)
        {
            _session.Traffic.CountPipeline(commands);
            _statistics.CountPipeline(commands);
        }

        if (_unfinished == Step.Next)
        {
            _reader.Release();
        }
    }

    private Step Refuse(ReadStatus status)
    {
        if (status == ReadStatus.TooLarge)
        {
            _statistics.CountQueryLimit();
        }
        else
        {
            _statistics.CountProtocolError();
            _statistics.Errors.Count(_reader.Error);
            _session.Writer.Error(_reader.Error);
        }

        return Step.Close;
    }

    /// <summary>Whether a command waits for the disk or for another node, and not for other clients.</summary>
    private bool EndsSoon(Step step) => step == Step.Parked
        ? !_session.Ticket.IsBlocked
        : step == Step.Away && !_session.LastCommand!.Spec.Has(CommandFlags.Blocking) && _session.Routing.Acknowledgements is null;

    private ValueTask<bool> WaitAsync(Step step) => step switch
    {
        Step.Parked or Step.Away when !EndsSoon(step) => WaitWatchingAsync(SessionWait.Keys),
        Step.Parked => WaitForDiskAsync(),
        Step.Away => WaitForNodeAsync(),
        Step.Held => WaitWatchingAsync(SessionWait.Pause),
        Step.Deferred => _buffers.QueueReplyAsync(),
        _ => ValueTask.FromResult(true),
    };

    /// <summary>A wait for the disk is short: what was read stays where it is.</summary>
    private async ValueTask<bool> WaitForDiskAsync()
    {
        if (_session.Ticket.IsAboutToGlance)
        {
            PipelineKeys.Glance(_dispatcher, _session, _input.Segment.Span, _input.Offset);
        }

        Task ahead = _session.Ticket.HasMissedCopies
            ? PipelineKeys.CopyAsync(_dispatcher, _session, _input.Segment.Span, _input.Offset)
            : Task.CompletedTask;
        _session.Buffers.IsThrottled = _session.Ticket.IsThrottled;
        await _session.Ticket.WhenReady();
        _session.Buffers.IsThrottled = false;
        await ahead;
        return !_session.IsKilled;
    }

    /// <summary>A node that is there answers soon, and one that is lost is soon known to be.</summary>
    private async ValueTask<bool> WaitForNodeAsync()
    {
        await _session.Routing.Pending!.Reply;
        return !_session.IsKilled;
    }

    /// <summary>A request counts in the queue for as long as it keeps its buffer, unless it blocks.</summary>
    private void EndQueuedRequest(Step step)
    {
        if (_buffers.IsRequestQueued && !(step == Step.Next && _buffers.KeepsTurnForTransaction))
        {
            _buffers.NoteRequestReceived(staysAdmitted: step is Step.Held or Step.AfterSend || EndsSoon(step));
        }
    }

    /// <summary>Waits for keys or for the end of a pause, while the socket is read so that a client that leaves is
    /// noticed and pushes go out.</summary>
    private async ValueTask<bool> WaitWatchingAsync(SessionWait wait)
    {
        _session.Buffers.IsThrottled = wait == SessionWait.Pause;
        _session.BeginWait(wait);
        Task? woken = null;
        Task? ready = wait != SessionWait.Keys ? null
            : _session.Routing.Pending is { } call ? call.Reply
            : _session.Ticket.WhenReady().AsTask();
        ready?.GetAwaiter().UnsafeOnCompleted(_session.Wake);
        if (wait == SessionWait.Pause && !_dispatcher.IsHeld(_session, _session.LastCommand!))
        {
            // The pause has ended since the command was held, and woke only those who waited by then.
            _session.Wake();
        }

        while (true)
        {
            if (woken is not null)
            {
                await WaitBrieflyAsync(woken);
            }
            else if (await ReadOnAsync())
            {
                await Task.Yield();
                _turn.Renew();
            }

            // Before the reasons for a wake are checked, so that none is missed.
            woken = _buffers.HasQueuedInput && !_session.Clients.Memory.MayReadAhead(_session) ? _session.WhenWoken() : null;
            if (_input.HasEnded || _session.IsClosing || _buffers.TryKillForInput() || !await SendAsync())
            {
                return false;
            }

            if (_unfinished == Step.Away && Dispatcher.IsForbidden(_session, _reader.Args(_input.Segment.Span)))
            {
                _session.Routing.Pending!.Stop(CallStop.Unblock);
            }

            bool isOver = ready?.IsCompleted ?? !_dispatcher.IsHeld(_session, _session.LastCommand!);
            if (isOver || _session.Wait == SessionWait.Unblocked)
            {
                _session.Buffers.IsThrottled = false;
                if (_session.EndWait() == SessionWait.Unblocked)
                {
                    await GiveUpAsync(ready!);
                }

                return true;
            }
        }
    }

    private async ValueTask GiveUpAsync(Task ready)
    {
        _session.Ticket.Abandon();
        await ready;
        _unfinished = Step.Next;
        _dispatcher.GiveUp(_session, RoutingErrors.Unblocked);
    }

    /// <summary>Receives more behind what has not been run yet, or is woken.</summary>
    /// <returns>Whether others are due.</returns>
    private async ValueTask<bool> ReadOnAsync()
    {
        if (_unfinished != Step.Next)
        {
            _reader.Keep(_input.Segment.Span);
        }

        _buffers.ReleaseBeforeReadAhead(_pipe);
        Begin(await _pipe.ReadAsync());
        return _turn.Spend(Turn.Receipt, _session.LastInteraction);
    }

    /// <summary>Sends the replies and then the pushes, once they may be sent.</summary>
    /// <returns>False when the client takes nothing any more.</returns>
    private async ValueTask<bool> SendAsync()
    {
        if (_session.TakeLateReply() is { } late)
        {
            _buffers.Count(_unfinished);
            byte[] reply = await late;
            _session.Writer.Raw(reply);
        }

        if (!_session.Announced.IsCompleted)
        {
            _buffers.Count(_unfinished);
            await _session.Announced;
        }

        if (_session.Writer.Length == 0 && _session.Pushes.Bytes == 0)
        {
            _buffers.Count(_unfinished);
            return !_session.IsKilled;
        }

        bool isSafe = !NeedsSync || await TrySyncAsync(_dispatcher.Keyspace!);
        do
        {
            if (!SendReplies() || (_session.Ticket.IsStreaming && _output.IsFull && !await WaitForClientAsync()))
            {
                return false;
            }
        }
        while (isSafe && await WritePartAsync());

        if (!isSafe || _session.Pushes.Bytes == 0)
        {
            return isSafe && !_session.IsKilled;
        }

        _session.Pushes.Drain(_output, static (bytes, output) => output.Send(bytes));
        return _output.IsOpen && KeepsHardLimit();
    }

    /// <summary>Waits until what the connection wrote is on disk. When the disk refuses, an error goes out instead of
    /// all replies that waited, and the connection ends: nobody can say what of the commands will last.</summary>
    private async ValueTask<bool> TrySyncAsync(Keyspace keyspace)
    {
        long position = _session.Ticket.JournalPosition;
        _buffers.Count(_unfinished);
        try
        {
            await keyspace.WhenSynced(position);
            (_syncedPosition, _session.Ticket.RequiresSync) = (position, false);
            return true;
        }
        catch (IOException)
        {
            _session.Writer.Clear();
            _session.Writer.Error(RespErrors.SyncFailed);
            return false;
        }
    }

    private bool SendReplies()
    {
        RespWriter writer = _session.Writer;
        int length = writer.Length;
        bool isTaken = (length <= Limits.ReplyPartBytes || _session.Clients.KeepsHardLimit(_session, length)) &&
            _output.Send(writer.Written, writer);
        writer.Clear();
        _buffers.Count(_unfinished);
        return isTaken && KeepsHardLimit();
    }

    private bool KeepsHardLimit() => _output.WaitingBytes == 0 || _session.Clients.KeepsHardLimit(_session, 0);

    /// <summary>Gets the next part of a reply that comes in parts. When the store fails the reply cannot be completed, and
    /// the connection ends.</summary>
    private async ValueTask<bool> WritePartAsync()
    {
        try
        {
            if (!await _session.Ticket.WritePartAsync(_session.Writer, _session.Clients.Memory.PartBytes))
            {
                return false;
            }

            _session.LastInteraction = _session.Clients.Time.GetTimestamp();
            _session.Streamed?.ReplyBytes += _session.Writer.Length;
            if (!_session.Ticket.IsStreaming)
            {
                _session.Streamed?.BookIn(_session.Clients.Accounts);
                _session.Streamed = null;
            }

            return true;
        }
        catch (StorageException)
        {
            _statistics.CountStorageFailure();
            _session.Kill();
            return false;
        }
    }

    /// <summary>
    /// So many replies wait that commands have to, until the client takes them. It may be about to write all it has
    /// before it reads, so its commands are received meanwhile. When there are too many of them as well it is kept
    /// from sending.
    /// </summary>
    private async ValueTask<bool> WaitForClientAsync()
    {
        ClientMemory memory = _session.Clients.Memory;
        Task taken = _output.WhenTaken();
        taken.GetAwaiter().UnsafeOnCompleted(_session.Wake);
        while (!taken.IsCompleted)
        {
            _buffers.Count(_unfinished);
            _session.IsHeldBack = !_input.HasEnded &&
                !(_isTrusted && _input.Length < Limits.CommandBytesAheadMax && memory.MayReadAhead(_session) && _buffers.HasRoomForInput);
            if (_session.IsHeldBack || _input.HasEnded)
            {
                await WaitBrieflyAsync(taken);
            }
            else if (await ReadOnAsync())
            {
                await Task.Yield();
                _turn.Renew();
            }
        }

        _session.IsHeldBack = false;
        return !_session.IsKilled;
    }

#pragma warning disable CA2027 // The timer is short, and WaitAsync would create an exception for every poll.
    private Task<Task> WaitBrieflyAsync(Task task) => Task.WhenAny(task, Task.Delay(ReadAheadRetry, _session.Clients.Time));
#pragma warning restore CA2027
}
