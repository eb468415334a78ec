using System.IO.Pipelines;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Resp;
using Marekvs.Host.Commands;
using Marekvs.Host.Resp;

namespace Marekvs.Host.Connections;

/// <summary>Keeps the buffers of a <see cref="ConnectionLoop"/> within the <see cref="BufferBudget"/>.</summary>
internal sealed class ConnectionBuffers(Session session, RespReader reader, ReceivedInput input)
{
    /// <summary>So much is always received behind a blocked command, so that a client that leaves is noticed.</summary>
    private const int QueuedBytesFree = 4096;

    /// <summary>A request that has a smaller buffer so far never waits.</summary>
    private const int LargeRequestBytesMin = 32 * 1024;

    /// <summary>Whether much of a request has been received. A transaction is one request, up to its EXEC.</summary>
    public bool IsInLargeRequest =>
        (reader.IsInCommand ? reader.BufferBytes : 0) + session.Transaction.OpenBytes >= LargeRequestBytesMin;

    /// <summary>Whether the current request has entered <see cref="BufferBudget.Requests"/>.</summary>
    public bool IsRequestQueued { get; private set; }

    /// <summary>Whether more commands of that request will follow, and no pause has ended its turn.</summary>
    public bool KeepsTurnForTransaction => session.Transaction.OpenBytes > 0 && session.Buffers.AdmittedBytes == 0;

    /// <summary>Whether more than a few commands wait behind the current one.</summary>
    public bool HasQueuedInput => input.Length > QueuedBytesFree;

    /// <summary>Whether more may be received behind what has not been run.</summary>
    public bool HasRoomForInput => input.Length < HeapRoom.AskFrom || HeapRoom.OfProcess.Has(HeapRoom.AskFrom);

    private BufferBudget Budget => session.Clients.Memory.Budget;

    /// <summary>Waits until a large request may take its memory.</summary>
    /// <returns>False if the client was killed meanwhile.</returns>
    public async ValueTask<bool> QueueRequestAsync()
    {
        if (IsRequestQueued || !Budget.IsInputFullFor(session.Buffers))
        {
            return true;
        }

        (IsRequestQueued, session.Buffers.IsInputStuck) = (true, false);
        await WaitForTurnAsync(Budget.Requests);
        session.LastInteraction = session.Clients.Time.GetTimestamp();
        session.Buffers.IsInputStuck = reader.IsInCommand;
        return !session.IsKilled;
    }

    /// <summary>Waits until other clients have read their replies or have been evicted. Nothing is received meanwhile.
    /// </summary>
    /// <returns>False if the client is being closed.</returns>
    public async ValueTask<bool> QueueReplyAsync()
    {
        session.BeginWait(SessionWait.Memory);
        await WaitForTurnAsync(Budget.Replies);
        session.EndWait();
        session.Tally.Start(session.Clients.Time.GetTimestamp());
        return !session.IsKilled && !session.IsClosing;
    }

    /// <summary>Ends the turn of a queued request that has been dispatched.</summary>
    /// <param name="staysAdmitted">Whether its command has not ended, and its buffer still delays others.</param>
    public void NoteRequestReceived(bool staysAdmitted)
    {
        if (session.Buffers.AdmittedBytes == 0)
        {
            Budget.Requests.NoteProgress();
        }

        IsRequestQueued = staysAdmitted;
        session.Buffers.SetAdmitted(staysAdmitted ? reader.BufferBytes + session.Transaction.MemoryBytes : 0);
        Budget.Requests.EndTurn(session.Buffers);
    }

    /// <summary>Ends a read of the pipe while commands wait in it.</summary>
    public void ReleaseBeforeReadAhead(PipeReader pipe)
    {
        long received = input.Length;
        long released = input.Release(pipe);
        CountReleased(released);
        ReportInput(received - released);
    }

    /// <summary>Closes the connection if too much input waits.</summary>
    /// <returns>Whether it is closed.</returns>
    public bool TryKillForInput()
    {
        if (input.Length > session.Clients.Settings.QueryBufferLimit)
        {
            session.Clients.Statistics.CountQueryLimit();
            session.Kill();
        }
        else if (!HasRoomForInput)
        {
            session.Clients.Memory.Evict(session);
        }

        return session.IsKilled;
    }

    /// <summary>Reports what the connection holds, and releases a reply buffer that it may not keep. This precedes every wait, so only
    /// connections that have a thread hold more than the budget knows.</summary>
    /// <param name="unfinished">What the current command waits for; <see cref="Step.Next"/> if there is none.</param>
    public void Count(Step unfinished)
    {
        (RespWriter writer, BufferAccount account, ClientMemory memory) = (session.Writer, session.Buffers, session.Clients.Memory);
        long before = account.Bytes;

        // A command that was rolled back may have left a large buffer with nothing in it.
        int grown = writer.Capacity - Session.WriterBytesMin;
        if (account.TryKeep(grown))
        {
            grown = 0;
        }
        else if (writer.Length == 0)
        {
            writer.Reset(Session.WriterBytesMin);
            memory.Room.Pace(grown);
            grown = 0;
        }

        account.SetReply(grown + session.Ticket.StreamBytes);
        ReportInput(input.Length);
        account.IsInputStuck = reader.IsInCommand || (session.Wait == SessionWait.Keys && HasQueuedInput);
        account.HasReclaimed &= unfinished != Step.Next;
        memory.NoteGrowth(before, account.Bytes);

        // A deferred read keeps its turn while its data is loaded.
        if (unfinished != Step.Parked)
        {
            memory.Budget.Replies.EndTurn(account);
        }
    }

    /// <summary>Counts input that has left the pipe.</summary>
    public void CountReleased(long bytes)
    {
        if (input.IsUsedUp)
        {
            session.QueryBytes = reader.HeldBytes;
        }

        if (bytes > 0)
        {
            session.Traffic.CountReleased(bytes);
            session.Clients.Statistics.CountInput(bytes);
        }
    }

    private void ReportInput(long pipeBytes) => session.Buffers.SetInput(pipeBytes + reader.BufferBytes);

    /// <summary>A client that was closed before it entered the queue has missed the cancellation.</summary>
    private Task WaitForTurnAsync(AdmissionQueue queue)
    {
        Task turn = queue.WaitAsync(session.Buffers);
        return session.IsKilled || session.IsClosing ? Task.CompletedTask : turn;
    }
}
