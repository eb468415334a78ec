using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine.Execution;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The work of one slice. Like a handler, it may run several times.</summary>
internal delegate void SliceWork(EngineCall call, Key key);

/// <summary>A slice was refused, with an error for clients.</summary>
internal sealed class SliceRefusedException(ReadOnlySpan<byte> error) : Exception(Encoding.UTF8.GetString(error))
{
    public byte[] Error { get; } = error.ToArray();
}

/// <summary>Runs each slice as an ordinary call on one key, so disk reads, leases and backpressure work as for any client.</summary>
internal sealed class SliceRunner
{
    private readonly SliceServices _services;
    private readonly CommandSpec _read;
    private readonly CommandSpec _readKeyspace;
    private readonly NodeSession _session = new();
    private readonly RespWriter _reply = new(capacity: 256);
    private (byte[] Key, SliceWork Work) _slice;
    private CommandSpec _write;
    private EngineCall? _running;

    public SliceRunner(SliceServices services, CallTicket ticket)
    {
        (_services, Ticket) = (services, ticket);
        _write = new CommandSpec("SLICE", 2, CommandFlags.Write, KeySpec.One, Handle);

        // Only a master's writes see keys that are past their deadline.
        _read = ticket.IsOfMaster ? _write : new CommandSpec("SLICE", 2, CommandFlags.None, KeySpec.One, Handle);
        _readKeyspace = new CommandSpec("SLICE", 2, CommandFlags.ReadOnly | CommandFlags.WholeKeyspace, KeySpec.None, (in CommandCall call) =>
        {
            _slice.Work((EngineCall)call.Keyspace, default);
            return Reply.None;
        });
    }

    public CallTicket Ticket { get; }

    /// <summary>The keys of a command that may run on a full disk: see <see cref="WriteRefusals.FreesSpace"/>.</summary>
    public static KeySpec RemovedKeys { get; } = KeySpec.One.Used(KeyUse.RW | KeyUse.Delete);

    /// <summary>Lets the writes run on a full disk.</summary>
    public void NoteFreesSpace() => _write = new CommandSpec("SLICE", 2, CommandFlags.Write, RemovedKeys, Handle);

    /// <returns>False if the ticket is parked.</returns>
    /// <exception cref="SliceRefusedException">Nothing was written.</exception>
    public bool TryWrite(byte[] key, SliceWork work) => !_services.Backlog.Hold(Ticket) && TryRun(_write, key, work, blocks: false);

    /// <summary>Blocks until the slice has run. Within another slice on that key, it becomes a part of that one.</summary>
    public void Read(byte[] key, SliceWork work)
    {
        if (_running is not null)
        {
            work(_running, _running.OpenStored(key));
            return;
        }

        RunBlocking(_read, key, work);
    }

    /// <summary>The same with all shards locked. The work gets no key.</summary>
    public void ReadKeyspace(int database, SliceWork work)
    {
        _session.Database = database;
        RunBlocking(_readKeyspace, key: [], work);
    }

    /// <summary>Adds a key to the reservation, and blocks while another command has it.</summary>
    /// <param name="name">The key, as clients name it; null for all keys.</param>
    public void Reserve(byte[]? name)
    {
        while (_services.Data.Reservations.TryExtend(Ticket.Reservation!, name) is { } conflict)
        {
            if (conflict.Refusal is { } refusal)
            {
                throw new SliceRefusedException(refusal);
            }

            conflict.Park(Ticket);
            WaitUntilReady();
        }
    }

    private void RunBlocking(CommandSpec command, byte[] key, SliceWork work)
    {
        _services.Closing.ThrowIfCancellationRequested();
        while (!TryRun(command, key, work, blocks: true))
        {
            (Action? load, Ticket.PendingLoad) = (Ticket.PendingLoad, null);
            load?.Invoke();
            WaitUntilReady();
        }
    }

    private void WaitUntilReady()
    {
        Task ready = Ticket.WhenReady().AsTask();
        if (_services.RunsInline && !ready.IsCompleted)
        {
            throw new SliceRefusedException("TRYAGAIN a key of this command is not available: it was not executed"u8);
        }

        ready.Wait(_services.Closing);
    }

    private bool TryRun(CommandSpec command, byte[] key, SliceWork work, bool blocks)
    {
        (_slice, Ticket.LoadsItself) = ((key, work), blocks);
        _reply.Clear();
        ReadOnlySpan<byte> name = StoredName.ForClients(key);
        var args = new CommandArgs(name, [default, new ArgumentRange(0, name.Length)]);
        bool isDone = _services.Runner.Execute(command, args, _session, _reply, Ticket) != ExecuteOutcome.Parked;
        _services.Data.ShardOf(key).Queue.GiveWay();
        return _reply.Written is [(byte)'-', .. var error, _, _] ? throw new SliceRefusedException(error) : isDone;
    }

    private Reply Handle(in CommandCall command)
    {
        var call = (EngineCall)command.Keyspace;
        Key key = call.OpenStored(_slice.Key);
        if (!call.Needs.IsEmpty)
        {
            return Reply.None;
        }

        try
        {
            _slice.Work(_running = call, key);
        }
        finally
        {
            _running = null;
        }

        return Reply.None;
    }
}
