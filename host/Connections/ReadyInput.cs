using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Marekvs.Host.Commands;
using Marekvs.Host.Sockets;

namespace Marekvs.Host.Connections;

/// <summary>
/// Serves a connection by callbacks for as long as nothing but its input has to be waited for: it reads, runs the commands, sends
/// their replies and reads again. No asynchronous method is resumed for that.
/// </summary>
internal sealed class ReadyInput
{
    private readonly ConnectionLoop _loop;
    private readonly Action _onRead;
    private readonly Action _onSendTurn;
    private ConfiguredValueTaskAwaitable<ReadResult>.ConfiguredValueTaskAwaiter _read;
    private TaskCompletionSource<Step?> _result = null!;

    public ReadyInput(ConnectionLoop loop) => (_loop, _onRead, _onSendTurn) = (loop, () => Continue(Stage.Run), () => Continue(Stage.Send));

    private enum Stage
    {
        Read,
        Run,
        Send,
    }

    /// <summary>Completes when the connection has to wait for something else.</summary>
    /// <returns>How the last burst has ended; null if the input that was read last has not been run.</returns>
    public Task<Step?> ServeAsync()
    {
        TaskCompletionSource<Step?> result = _result = new();
        Continue(Stage.Read);
        return result.Task;
    }

    private void Continue(Stage stage)
    {
        Step? step;
        try
        {
            if (!TryServe(stage, out step))
            {
                return;
            }
        }
#pragma warning disable CA1031 // It is thrown again where the result is awaited.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _result.SetException(failure);
            return;
        }

        _result.SetResult(step);
    }

    /// <returns>False if a callback will continue, perhaps on another thread and at once.</returns>
    private bool TryServe(Stage stage, out Step? step)
    {
        for (step = null; ; stage = Stage.Read)
        {
#pragma warning disable CA2012 // Its result is taken once, when it has completed.
            if (stage == Stage.Read && !(_read = _loop.ReadAsync().ConfigureAwait(false).GetAwaiter()).IsCompleted)
#pragma warning restore CA2012
            {
                _read.UnsafeOnCompleted(_onRead);
                return false;
            }

            if (stage != Stage.Send && !_loop.TryRunAll(_read.GetResult(), out step))
            {
                return true;
            }

            if (stage != Stage.Send && SocketPoller.Current?.WhenRepliesGoOut() is { IsCompleted: false } turn)
            {
                turn.OnCompleted(_onSendTurn);
                return false;
            }

            if (!_loop.TrySendAll())
            {
                step = Step.Close;
                return true;
            }
        }
    }
}
