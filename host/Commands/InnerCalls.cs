using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Connections;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Commands;

/// <summary>Runs commands for the node itself, one after the other. Where a connection would be parked it waits.</summary>
internal sealed class InnerCalls(Keyspace keyspace) : ICallSequence
{
    private readonly CallTicket _ticket = new();
    private readonly RespWriter _writer = new();
    private readonly NodeSession _session = new();

    /// <summary>The database in which they run.</summary>
    public int Database
    {
        get => _session.Database;
        set => _session.Database = value;
    }

    /// <summary>Lets what they wrote count as a client's, whose reply and WAIT then wait for it.</summary>
    public void CreditWritesTo(IClientSession client)
    {
        CallTicket ticket = ((Session)client).Ticket;
        if (_ticket.JournalPosition > ticket.JournalPosition)
        {
            (ticket.JournalPosition, ticket.LastPartition) = (_ticket.JournalPosition, _ticket.LastPartition);
        }
    }

    /// <summary>Runs a command.</summary>
    /// <param name="command">Its row.</param>
    /// <param name="args">Its name and arguments.</param>
    /// <returns>The reply as RESP2.</returns>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public async Task<byte[]> RunAsync(CommandSpec command, params IReadOnlyList<byte[]> args)
    {
        byte[] bytes = [.. args.SelectMany(arg => arg)];
        var ranges = new ArgumentRange[args.Count];
        int offset = 0;
        for (int i = 0; i < args.Count; i++)
        {
            ranges[i] = new ArgumentRange(offset, args[i].Length);
            offset += args[i].Length;
        }

        _writer.Clear();
        while (keyspace.Execute(command, new CommandArgs(bytes, ranges), _session, _writer, _ticket) ==
            ExecuteOutcome.Parked)
        {
            await _ticket.WhenReady().ConfigureAwait(false);
        }

        while (await _ticket.WritePartAsync(_writer).ConfigureAwait(false))
        {
        }

        if (_ticket.RequiresSync)
        {
            _ticket.RequiresSync = false;
            await keyspace.WhenSynced(_ticket.JournalPosition).ConfigureAwait(false);
        }

        return _writer.Written.ToArray();
    }
}
