using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.RedisReplication.Following;
using Marekvs.Modules.RedisReplication.RdbReading;

namespace Marekvs.Modules.RedisReplication.Import;

/// <summary>Sends commands in batches, and reads the replies to each some batches later: the node never waits for work.
/// </summary>
/// <param name="connection">The way to the node.</param>
/// <param name="refused">Is told the start of each command that is answered with an error, and the error.</param>
internal sealed class CommandPipeline(ServerConnection connection, Action<string, string> refused)
{
    private const int BytesAhead = 16 * Limits.ImportedBytes;

    private readonly Queue<(RespWriter Batch, int Commands)> _unanswered = [];
    private readonly Stack<RespWriter> _idle = [];
    private RespWriter _batch = new();
    private int _commands;
    private long _bytesAhead;

    /// <returns>Whether a batch went with it.</returns>
    public bool Add(CommandArgs args)
    {
        _batch.Array(args.Count);
        for (int i = 0; i < args.Count; i++)
        {
            _batch.Bulk(args[i]);
        }

        _commands++;
        bool isFull = _batch.Length >= Limits.ImportedBytes;
        if (isFull)
        {
            Send(BytesAhead);
        }

        return isFull;
    }

    /// <summary>Returns when all are answered.</summary>
    public void Drain() => Send(bytesAhead: 0);

    private void Send(int bytesAhead)
    {
        connection.Write(_batch.Written);
        _unanswered.Enqueue((_batch, _commands));
        _bytesAhead += _batch.Length;
        while (_bytesAhead > bytesAhead)
        {
            (RespWriter batch, int commands) = _unanswered.Dequeue();
            ReadReplies(batch.Written, commands);
            _bytesAhead -= batch.Length;
            batch.Clear();
            _idle.Push(batch);
        }

        (_batch, _commands) = (_idle.TryPop(out RespWriter? idle) ? idle : new RespWriter(), 0);
    }

    private void ReadReplies(ReadOnlySpan<byte> batch, int commands)
    {
        for (int answered = 0, passed = 0, at = 0; answered < commands; answered++)
        {
            if (connection.ReadError() is not { } error)
            {
                continue;
            }

            for (; passed < answered; passed++)
            {
                CommandPeek.TryPeek(batch, ref at, out _);
            }

            refused($"{ArgumentOf(batch, at, 0)} {ArgumentOf(batch, at, 1)}", error);
        }
    }

    private static string ArgumentOf(ReadOnlySpan<byte> batch, int command, int index)
    {
        CommandPeek.TryPeek(batch, ref command, out ReadOnlySpan<byte> argument, index);
        return RdbFileReader.Shown(argument);
    }
}
