using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine.Execution;

namespace Marekvs.Storage.Engine.Builds;

/// <summary>The work of one step, on its first key. Like a handler, it may run several times.</summary>
internal delegate void StepWork(EngineCall call, Key key);

/// <summary>A step was refused, with an error for clients. It has written nothing.</summary>
internal sealed class StepRefusedException(ReadOnlySpan<byte> error) : Exception(Encoding.UTF8.GetString(error))
{
    public byte[] Error { get; } = error.ToArray();
}

/// <summary>Runs the steps of a <see cref="Worker"/>, each as an ordinary call, so that disk reads, leases and backpressure work
/// as for any client. All methods block, and may throw <see cref="StepRefusedException"/>.</summary>
internal sealed class KeySteps
{
    private readonly BuildServices _services;
    private readonly Worker _worker;
    private readonly CommandSpec _read;
    private readonly CommandSpec _write;
    private readonly CommandSpec _remove;
    private readonly NodeSession _session = new();
    private readonly RespWriter _reply = new(capacity: 256);
    private (byte[][] Keys, StepWork Work) _step;

    public KeySteps(BuildServices services, Worker worker, CallTicket ticket)
    {
        (_services, _worker, Ticket) = (services, worker, ticket);
        ticket.LoadsItself = true;
        _write = new CommandSpec("STEP", -2, CommandFlags.Write, KeySpec.All, Handle);
        _remove = new CommandSpec("STEP", -2, CommandFlags.Write, KeySpec.All.Used(KeyUse.RW | KeyUse.Delete), Handle);

        // Only a master's writes see keys that are past their expiry time.
        _read = ticket.IsOfMaster ? _write : new CommandSpec("STEP", -2, CommandFlags.None, KeySpec.All, Handle);
    }

    public CallTicket Ticket { get; }

    public void Read(byte[] key, StepWork work) => Run(_read, [key], work);

    /// <inheritdoc cref="Worker.Delay"/>
    public void Delay() => _worker.Delay();

    /// <summary>Commits one journal entry.</summary>
    /// <param name="keys">The stored names of all keys that the step opens.</param>
    /// <param name="work">The step.</param>
    /// <param name="freesSpace">Whether it may run on a full disk.</param>
    public void Write(byte[][] keys, StepWork work, bool freesSpace = false)
    {
        _worker.Pause();
        if (_services.Backlog.Hold(Ticket))
        {
            _worker.WaitFor(Ticket);
        }

        Run(freesSpace ? _remove : _write, keys, work);
    }

    private void Run(CommandSpec command, byte[][] keys, StepWork work)
    {
        _worker.Closing.ThrowIfCancellationRequested();
        _step = (keys, work);
        var names = new RecordWriter(capacity: 64);
        var ranges = new ArgumentRange[1 + keys.Length];
        for (int i = 0; i < keys.Length; i++)
        {
            ranges[1 + i] = new ArgumentRange(names.Length, StoredName.ForClients(keys[i]).Length);
            names.WriteBytes(StoredName.ForClients(keys[i]));
        }

        _reply.Clear();
        while (_services.Runner.Execute(command, new CommandArgs(names.Written, ranges), _session, _reply, Ticket) == ExecuteOutcome.Parked)
        {
            (Action? load, Ticket.PendingLoad) = (Ticket.PendingLoad, null);
            load?.Invoke();
            _worker.WaitFor(Ticket);
        }

        Array.ForEach(keys, key => _services.Data.ShardOf(key).Queue.GiveWay());
        if (_reply.Written is [(byte)'-', .. var error, _, _])
        {
            throw new StepRefusedException(error);
        }
    }

    private Reply Handle(in CommandCall command)
    {
        var call = (EngineCall)command.Keyspace;
        Key key = call.OpenStored(_step.Keys[0]);
        for (int i = 1; i < _step.Keys.Length; i++)
        {
            call.OpenStored(_step.Keys[i]);
        }

        if (call.Needs.IsEmpty)
        {
            _step.Work(call, key);
        }

        return Reply.None;
    }
}
