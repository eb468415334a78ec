using Marekvs.Abstractions.Cluster;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Routing;

/// <summary>
/// One place for calls that look at keys of several soft owners before they write, such as a script that moves a job,
/// or that do not say which keys they will use.
/// <para>As long as every call has one soft owner, those are spread over the nodes. The first call that has several
/// makes all nodes agree, for good, that the soft owner of one partition leads for all: from then on whatever looks
/// before it writes meets there, also what has one key only. So nobody pays for this who has no such calls.</para>
/// <para>A node begins to lead, whether after the agreement or because nodes came or went, when every connected node
/// has said that it takes this one for the lead, that nothing is under way there any more which looks and writes, and
/// that its journal has arrived, behind which the answer comes. Until then calls wait, and are refused when that takes
/// long: silence is never taken for consent. All know of the lead before one is asked to yield, for that gives calls
/// back, and a sender that knew of none would run them itself. <code>
/// "can"                          -> 1   this version knows how
/// "agree"                        -> 1   what it is sent from now on goes to the lead
/// "yield" number of the lead u16 -> 1   done, or 0 and the number u16 of the node that leads instead
/// </code></para>
/// </summary>
internal sealed class OneLead : IPeerQuestions
{
    /// <summary>The partition whose soft owner leads for all.</summary>
    public const ushort Partition = 0;

    private const string Name = "@lead";

    private static readonly byte[] Yes = [1];
    private static readonly byte[] Mark = "lead"u8.ToArray();

    // Calls are refused before the nodes that sent them give up, and would be in doubt.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);

    private readonly ICommandRouter _router;
    private readonly ushort _self;
    private readonly ISharedMap _map;
    private readonly RunsHere _runs;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _beginning = new();
    private Task<LeadClaim> _preparing = Task.FromResult(LeadClaim.Lost);
    private volatile bool _isAgreed;
    private int _round;
    private int _readyRound = -1;

    /// <param name="router">The way to the others.</param>
    /// <param name="self">This node's number.</param>
    /// <param name="map">Keeps what was agreed on.</param>
    /// <param name="runs">What is under way on this node.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Where the agreement is told.</param>
    public OneLead(
        ICommandRouter router, ushort self, ISharedMap map, RunsHere runs, TimeProvider time, ILogger logger)
    {
        (_router, _self, _map, _runs, _time, _logger) = (router, self, map, runs, time, logger);
        map.OnChange(ReadMap);
        ReadMap();
    }

    /// <summary>What a node says to one that wants to lead, the least first.</summary>
    private enum Consent
    {
        /// <summary>It is silent, or follows another that is connected.</summary>
        Withheld,

        /// <summary>It follows one that is out of reach, or knows nothing of leads.</summary>
        Apart,

        Given,
    }

    string IPeerQuestions.Name => Name;

    /// <summary>Whether one node leads for all partitions.</summary>
    public bool IsAgreed => _isAgreed && !IsSuspended();

    /// <summary>Tells whether a node is connected that keeps a part. It follows no lead, so all use fences instead.
    /// </summary>
    public Func<bool> IsSuspended { get; init; } = static () => false;

    /// <summary>Whether this node has heard from all others since nodes came or went.</summary>
    public bool IsReady => Volatile.Read(ref _readyRound) == Volatile.Read(ref _round);

    /// <summary>The partition whose soft owner runs what looks at another one.</summary>
    public ushort For(ushort partition) => IsAgreed ? Partition : partition;

    /// <summary>Soft owners may have changed.</summary>
    public void Reconsider() => Interlocked.Increment(ref _round);

    /// <summary>A node that does not know of the lead has sent a command here: brings it there.</summary>
    /// <param name="command">The command.</param>
    /// <param name="mayWait">Whether it may wait for keys.</param>
    /// <param name="listener">Who waits for the answer.</param>
    /// <returns>Null when it runs here.</returns>
    public IExecution? TrySendOn(RoutedCommand command, bool mayWait, IExecutionListener listener)
    {
        ushort lead = _router.SoftOwnerOf(Partition);
        if (lead == _self || lead == 0)
        {
            return null;
        }

        if (mayWait)
        {
            listener.Waits();
        }

        return new SentOn(_router.Send(lead, command with { Partition = Partition, After = 0 }), listener);
    }

    /// <summary>Asks the lead something, since the answer comes behind its journal.</summary>
    /// <returns>Null when no other node leads.</returns>
    public IRoutedCall? TryCatchUp() => IsAgreed && _router.SoftOwnerOf(Partition) is > 0 and var lead && lead != _self
        ? _router.Send(lead, PeerQuestion.Of(Name, "can"u8.ToArray()))
        : null;

    /// <summary>Prepares this node to lead.</summary>
    public Task<LeadClaim> PrepareAsync()
    {
        lock (_beginning)
        {
            return IsAgreed && IsReady && _router.SoftOwnerOf(Partition) == _self ? Task.FromResult(LeadClaim.Won)
                : _preparing.IsCompleted ? (_preparing = Task.Run(BeginAsync))
                : _preparing;
        }
    }

    public async Task<byte[]?> AnswerAsync(IReadOnlyList<byte[]> arguments)
    {
        switch (arguments)
        {
            case [var word] when word.AsSpan().SequenceEqual("can"u8):
                return Yes;
            case [var word] when word.AsSpan().SequenceEqual("agree"u8):
                Agree();
                return Yes;
            case [var word, { Length: 2 } lead] when word.AsSpan().SequenceEqual("yield"u8):
                Agree();
                byte[] followed = PeerQuestion.ToBytes(_router.SoftOwnerOf(Partition));
                if (!followed.AsSpan().SequenceEqual(lead))
                {
                    return [0, .. followed];
                }

                await _runs.WhenOverAsync().ConfigureAwait(false);
                return Yes;
            default:
                return null;
        }
    }

    private async Task<LeadClaim> BeginAsync()
    {
        using var patience = new CancellationTokenSource(Patience, _time);
        try
        {
            return await ClaimAsync(patience.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _logger.LogWarning(
                "Global coordinator handoff timed out: a connected node has not released its keys; waiting commands are refused");
            return LeadClaim.Open;
        }
    }

    private async Task<LeadClaim> ClaimAsync(CancellationToken patience)
    {
        long began = _time.GetTimestamp();
        while (_router.SoftOwnerOf(Partition) == _self && !IsSuspended())
        {
            int round = Volatile.Read(ref _round);
            Consent consent = _isAgreed
                ? Consent.Given
                : await AskAllAsync(["can"u8.ToArray()], patience).ConfigureAwait(false);
            if (consent == Consent.Apart)
            {
                break;
            }

            if (consent == Consent.Given)
            {
                await KeepAsync().WaitAsync(patience).ConfigureAwait(false);
                consent = await AskAllAsync(["agree"u8.ToArray()], patience).ConfigureAwait(false);
            }

            if (consent != Consent.Withheld)
            {
                consent = await AskAllAsync(["yield"u8.ToArray(), PeerQuestion.ToBytes(_self)], patience).ConfigureAwait(false);
            }

            bool isCut = consent == Consent.Apart && _time.GetElapsedTime(began) >= PeerQuestion.CutAfter;
            if ((consent == Consent.Given || isCut) && round == Volatile.Read(ref _round))
            {
                if (isCut)
                {
                    _logger.LogWarning("This node is now the global coordinator, although other nodes use an unreachable one or none");
                }

                Volatile.Write(ref _readyRound, round);
                return LeadClaim.Won;
            }

            await Task.Delay(Pause, _time, patience).ConfigureAwait(false);
        }

        return LeadClaim.Lost;
    }

    /// <returns>The least that a connected node grants.</returns>
    private async Task<Consent> AskAllAsync(byte[][] question, CancellationToken patience)
    {
        RoutedCommand command = PeerQuestion.Of(Name, question);
        Consent[] all = await Task.WhenAll(_router.Peers.Select(peer => AskAsync(peer, command)))
            .WaitAsync(patience).ConfigureAwait(false);
        return all.Append(Consent.Given).Min();
    }

    private async Task<Consent> AskAsync(ushort peer, RoutedCommand question)
    {
        RoutedReply reply = await _router.Send(peer, question).Reply.ConfigureAwait(false);
        return (reply.End, reply.Bytes) switch
        {
            (RoutedEnd.Answered, [1]) => Consent.Given,
            (RoutedEnd.Answered, [0, .. var word])
                when PeerQuestion.ToNumber(word) is { } lead && !_router.Peers.Contains(lead) => Consent.Apart,
            (RoutedEnd.NotRun, _) when _router.Peers.Contains(peer) => Consent.Apart,
            _ => Consent.Withheld,
        };
    }

    /// <summary>Lets nodes know that are away, and this one after a restart.</summary>
    private async Task KeepAsync()
    {
        Agree();
        if (!_map.Entries.ContainsKey(Mark))
        {
            try
            {
                await _map.Change(new Dictionary<byte[], byte[]?> { [Mark] = Yes }).ConfigureAwait(false);
            }
            catch (SharedMapException e)
            {
                _logger.LogWarning("Cannot persist the switch to a global coordinator: {Reason}", e.Message);
            }
        }
    }

    private void ReadMap()
    {
        if (_map.Entries.ContainsKey(Mark))
        {
            Agree();
        }
    }

    private void Agree()
    {
        if (!_isAgreed)
        {
            _isAgreed = true;
            _logger.LogInformation(
                "A command used keys of several coordinators: all read-modify-write commands now run on one global coordinator");
        }
    }
}
