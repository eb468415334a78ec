using System.Text;
using Marekvs.Abstractions.Resp;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A command on a connection of its own, whose runs a test interleaves with those of others.</summary>
internal sealed class SteppedCall(KeyspaceRunner runner, string line)
{
    private readonly KeyspaceConnection _connection = runner.Connect();
    private readonly string[] _args = line.Split(' ');
    private readonly RespWriter _writer = new();

    public string Reply => Encoding.Latin1.GetString(_writer.Written);

    public long LoadedBytes => _connection.Ticket.Supplies.Bytes;

    public int Database
    {
        init => _connection.Database = value;
    }

    public CallTicket Ticket => _connection.Ticket;

    /// <returns>False if it is parked.</returns>
    public bool TryRun() => runner.Keyspace.Execute(
        runner.Modules.Find(_args)!, CommandLine.ToArgs(CommandLine.ToBytes(_args)), _connection, _writer, _connection.Ticket) == ExecuteOutcome.Done;

    /// <summary>Runs it to its end. As in a node, the reader thread runs it again after a miss.</summary>
    public async Task RunAsync()
    {
        while (!TryRun())
        {
            await _connection.Ticket.WhenReady();
        }

        await Task.Yield();
    }

    /// <summary>Completes on the thread pool, not on a thread of the keyspace.</summary>
    public async Task WhenReady()
    {
        await _connection.Ticket.WhenReady();
        await Task.Yield();
    }
}
