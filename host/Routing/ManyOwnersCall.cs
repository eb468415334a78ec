using Marekvs.Abstractions.Cluster;
using Marekvs.Host.Commands;

namespace Marekvs.Host.Routing;

/// <summary>
/// A command that takes from the first of many keys that has something (BLPOP and its like), when the keys have
/// different soft owners. Each is asked for its own keys, in the order of the command, and gives what it has or
/// nothing. When none has any, this node waits until one of the keys changes here, and asks again.
/// </summary>
internal sealed class ManyOwnersCall : IRoutedCall
{
    private const int Goes = -1;

    private readonly ManyOwners _owners;
    private readonly ManyKeysCommand _command;
    private readonly RoutedCommand _form;
    private readonly long _began;
    private readonly TaskCompletionSource<RoutedReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IExecution? _watch;
    private int _stop = Goes;

    /// <summary>Begins the call.</summary>
    /// <param name="owners">Where keys are, and what runs here.</param>
    /// <param name="command">The command.</param>
    /// <param name="form">How its parts are sent.</param>
    public ManyOwnersCall(ManyOwners owners, ManyKeysCommand command, RoutedCommand form)
    {
        (_owners, _command, _form, _began) = (owners, command, form, owners.Time.GetTimestamp());
        _ = RunAsync();
    }

    /// <summary>The node that gave the answer; 0 for this one.</summary>
    public ushort Node { get; private set; }

    public Task<RoutedReply> Reply => _reply.Task;

    public void Stop(CallStop how)
    {
        Volatile.Write(ref _stop, (int)how);
        Volatile.Read(ref _watch)?.Stop(CallStop.Abandon);
    }

    private async Task RunAsync()
    {
        while (true)
        {
            if (await AskAllAsync().ConfigureAwait(false) is { } reply)
            {
                _reply.SetResult(reply);
                return;
            }

            if (Volatile.Read(ref _stop) != Goes || !_command.Waits || !await WaitAsync().ConfigureAwait(false))
            {
                Node = 0;
                _reply.SetResult(new RoutedReply(RoutedEnd.Answered, Ending(), 0));
                return;
            }
        }
    }

    /// <summary>Asks the owners in turn, and anew when they have changed. What one of them will not run runs here.</summary>
    /// <param name="tries">How often they were asked in vain.</param>
    /// <returns>Null when none has anything.</returns>
    private async Task<RoutedReply?> AskAllAsync(int tries = 0)
    {
        foreach ((ushort node, ushort keys, byte[] arguments) in _command.Parts(_owners.OwnerOf))
        {
            ushort partition = _owners.For(keys);
            var command = _form with { Arguments = arguments, Partition = partition, NeverWaits = true };
            RoutedReply reply = await (node == 0 ? RunHere(command, asOwner: true) : SendAsync(node, command))
                .ConfigureAwait(false);
            if (reply.End == RoutedEnd.NotRun)
            {
                if (tries < CommandRoutes.TriesMax && _owners.Here.Succession is { } succession &&
                    await succession.AgreeAsync(node == 0 ? _owners.Self : node, partition).ConfigureAwait(false))
                {
                    return await AskAllAsync(tries + 1).ConfigureAwait(false);
                }

                _owners.Router.CountLocal();
                reply = await RunHere(command, asOwner: false).ConfigureAwait(false);
            }

            if (reply.End != RoutedEnd.Answered || !IsNothing(reply.Bytes))
            {
                return reply;
            }
        }

        return null;
    }

    private async Task<RoutedReply> SendAsync(ushort node, RoutedCommand command)
    {
        IRoutedCall call = _owners.Send(node, command);
        RoutedReply reply = await call.Reply.ConfigureAwait(false);
        Node = call.Node;
        return reply;
    }

    private Task<RoutedReply> RunHere(RoutedCommand command, bool asOwner)
    {
        Node = 0;
        var listener = new ExecutionEnd();
        _owners.Here.Start(command, listener, asOwner);
        return listener.WhenEnded;
    }

    /// <summary>Waits until one of the keys may have something.</summary>
    /// <returns>False when time is up or the call is to end.</returns>
    private async Task<bool> WaitAsync()
    {
        long waited = _form.WaitedMilliseconds + (long)_owners.Time.GetElapsedTime(_began).TotalMilliseconds;
        if (!_command.TryReadTimeout(out long timeout) || (timeout > 0 && timeout <= waited))
        {
            return false;
        }

        var listener = new ExecutionEnd();
        IExecution watch = _owners.Here.Watch(
            _command.Keys, _command.Database, timeout == 0 ? 0 : timeout - waited, listener);
        Volatile.Write(ref _watch, watch);
        if (Volatile.Read(ref _stop) != Goes)
        {
            watch.Stop(CallStop.Abandon);
        }

        RoutedReply reply = await listener.WhenEnded.ConfigureAwait(false);
        return Volatile.Read(ref _stop) == Goes && !IsNothing(reply.Bytes);
    }

    private byte[] Ending() => Volatile.Read(ref _stop) == (int)CallStop.Unblock
        ? CommandErrors.AsReply(CommandErrors.Unblocked)
        : _form.ProtocolVersion == 3 ? "_\r\n"u8.ToArray()
        : "*-1\r\n"u8.ToArray();

    private static bool IsNothing(ReadOnlySpan<byte> reply) => reply is [(byte)'*', (byte)'-', ..] or [(byte)'_', ..];
}

/// <summary>What calls to many owners need of the node.</summary>
/// <param name="Router">The way to other nodes.</param>
/// <param name="Self">This node's number.</param>
/// <param name="Here">Runs what runs here.</param>
/// <param name="Time">The clock.</param>
internal sealed record ManyOwners(ICommandRouter Router, ushort Self, RoutedExecutor Here, TimeProvider Time)
{
    /// <summary>The partition whose soft owner runs what looks at another.</summary>
    public ushort For(ushort partition) => Here.Lead?.For(partition) ?? partition;

    /// <summary>Sends a command to the soft owner of its partition.</summary>
    public IRoutedCall Send(ushort node, RoutedCommand command) =>
        command.Partition != OneLead.Partition && Here.Lead is { } lead
            ? new UnledCall(Router.Send(node, command), lead)
            : Router.Send(node, command);

    /// <summary>The soft owner of a partition; 0 when that is this node, or nobody.</summary>
    public ushort OwnerOf(ushort partition) =>
        Router.SoftOwnerOf(For(partition)) is var node && node != Self ? node : (ushort)0;
}
