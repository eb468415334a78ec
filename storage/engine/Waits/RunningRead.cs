using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>A <see cref="LongRead"/> whose client is blocked until it ends.</summary>
internal sealed class RunningRead : IDisposable
{
    private readonly CancellationTokenSource _cancel = new();
    private readonly RespWriter _reply;
    private readonly Task _task;

    /// <param name="read">The work.</param>
    /// <param name="protocolVersion">The client's.</param>
    /// <param name="ended">Called once <see cref="HasEnded"/>.</param>
    public RunningRead(LongRead read, int protocolVersion, Action ended)
    {
        _reply = new RespWriter { ProtocolVersion = protocolVersion };
        _task = Task.Run(() => read(_reply, _cancel.Token));
        _task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(ended);
    }

    public bool HasEnded => _task.IsCompleted;

    /// <summary>Writes the reply, or rethrows what a handler would have thrown.</summary>
    public void WriteReply(RespWriter writer)
    {
        try
        {
            _task.GetAwaiter().GetResult();
            writer.Raw(_reply.Written);
        }
        catch (QueryException e)
        {
            writer.Write(Reply.Error(e.Message));
        }
    }

    /// <summary>Cancels the read. The module's callbacks run on the thread pool.</summary>
    public void Dispose() => _ = _cancel.CancelAsync();
}
