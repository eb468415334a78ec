using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Coordination;

/// <summary>A pop from the first non-empty of several keys (BLPOP and similar) that have different coordinators. It tries each in order
/// without blocking. If all are empty, it waits on this node until one exists, and tries again.</summary>
internal sealed class DividedPop : IRoutedCall
{
    private const int NotStopped = -1;

    private readonly Coordinators _coordinators;
    private readonly PeerExecutor _executor;
    private readonly ManyKeysCommand _command;
    private readonly RoutedCommand _header;
    private readonly long _began;
    private IExecution? _watch;
    private int _stop = NotStopped;

    public DividedPop(Coordinators coordinators, PeerExecutor executor, ManyKeysCommand command, RoutedCommand header)
    {
        (_coordinators, _executor, _command, _header) = (coordinators, executor, command, header);
        _began = executor.Context.Time.GetTimestamp();
        Reply = RunAsync();
    }

    /// <summary>The node that replied; 0 for this one.</summary>
    public ushort Node { get; private set; }

    /// <summary>The role in which it did.</summary>
    public Destination Destination { get; private set; }

    public Task<RoutedReply> Reply { get; }

    private bool IsStopped => Volatile.Read(ref _stop) != NotStopped;

    public void Stop(CallStop how)
    {
        Interlocked.Exchange(ref _stop, (int)how);
        Volatile.Read(ref _watch)?.Stop(CallStop.Abandon);
    }

    private static bool IsNil(ReadOnlySpan<byte> reply) => reply is [(byte)'*', (byte)'-', ..] or [(byte)'_', ..];

    private async Task<RoutedReply> RunAsync()
    {
        do
        {
            if (await TryPopAsync(new Refusals()) is { } reply)
            {
                return reply;
            }
        }
        while (!IsStopped && _command.Waits && await WaitAsync());

        Node = 0;
        byte[] nothing = _stop == (int)CallStop.Unblock ? RoutingErrors.AsReply(RoutingErrors.Unblocked)
            : _header.ProtocolVersion == 3 ? [.. "_\r\n"u8]
            : [.. "*-1\r\n"u8];
        return new RoutedReply(RoutedEnd.Answered, nothing, 0);
    }

    /// <returns>Null if all keys are empty.</returns>
    private async Task<RoutedReply?> TryPopAsync(Refusals refusals)
    {
        foreach (PopPart part in _command.Divide(_coordinators, _executor.Context.Rules))
        {
            RoutedCommand request = _header with { Arguments = part.Arguments, Partition = part.Destination.RegionalPartition, NeverWaits = true };
            (Node, Destination) = (part.Node == _coordinators.Self ? (ushort)0 : part.Node, part.Destination);
            RoutedReply reply = await (Node == 0 ? RunHere(request, needsRole: true) : _coordinators.Router.Send(Node, request).Reply);
            if (reply.End == RoutedEnd.NotRun)
            {
                if (Node != 0)
                {
                    await _coordinators.AgreeAsync(Node, part.Destination, part.ReadSet);
                }

                refusals.Add(excluded: 0, _coordinators.Epoch);
                if (!refusals.AreExhausted)
                {
                    return await TryPopAsync(refusals);
                }

                _coordinators.Router.CountLocal();
                (Node, reply) = (0, await RunHere(request, needsRole: false));
            }

            if (reply.End != RoutedEnd.Answered || !IsNil(reply.Bytes))
            {
                return reply;
            }
        }

        return null;
    }

    private Task<RoutedReply> RunHere(RoutedCommand request, bool needsRole)
    {
        var end = new ExecutionEnd();
        _executor.Start(request, end, needsRole);
        return end.WhenEnded;
    }

    /// <returns>False if the call timed out or was stopped before a key existed.</returns>
    private async Task<bool> WaitAsync()
    {
        long waited = _header.WaitedMilliseconds + (long)_executor.Context.Time.GetElapsedTime(_began).TotalMilliseconds;
        if (!_command.TryReadTimeout(out long timeout) || (timeout > 0 && timeout <= waited))
        {
            return false;
        }

        var end = new ExecutionEnd();
        IExecution watch = _executor.Watch(_command.Keys, _command.Database, timeout == 0 ? 0 : timeout - waited, end);
        Interlocked.Exchange(ref _watch, watch);
        if (IsStopped)
        {
            watch.Stop(CallStop.Abandon);
        }

        RoutedReply reply = await end.WhenEnded;
        return !IsStopped && !IsNil(reply.Bytes);
    }
}
