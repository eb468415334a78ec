using System.Collections.Concurrent;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Coordination;

/// <summary>Carries the requests of modules to one node each: <c>"@ask" name | request -> answer</c>.</summary>
/// <param name="view">Reads the members.</param>
/// <param name="journalEnd">Reads where this node's journal ends.</param>
/// <param name="time">The clock.</param>
internal sealed class PeerRequests(Func<ClusterView> view, Func<long> journalEnd, TimeProvider time) : IPeerRequests, IPeerQuestions
{
    private const string Question = "@ask";

    private readonly ConcurrentDictionary<byte[], Func<byte[], Task<byte[]?>>> _answers = new(BytesComparer.Instance);
    private volatile ICommandRouter? _router;

    string IPeerQuestions.Name => Question;

    private ClusterView View => view();

    /// <summary>Lets requests reach other nodes.</summary>
    public void Connect(ICommandRouter router) => _router = router;

    public IPeerChannel Open(string name, Func<byte[], Task<byte[]?>> answer)
    {
        byte[] subject = Encoding.UTF8.GetBytes(name);
        return _answers.TryAdd(subject, answer) ? new Channel(this, subject) : throw new ArgumentException("the name is in use", nameof(name));
    }

    Task<byte[]?> IPeerQuestions.AnswerAsync(IReadOnlyList<byte[]> arguments) =>
        arguments is [var subject, var request] && _answers.TryGetValue(subject, out Func<byte[], Task<byte[]?>>? answer)
            ? answer(request)
            : Task.FromResult<byte[]?>(null);

    private async Task<PeerAnswer> SendAsync(ushort node, byte[] subject, byte[] request, TimeSpan timeout)
    {
        if (_router is not { } router)
        {
            return default;
        }

        IRoutedCall call = router.Send(node, PeerQuestion.Of(Question, subject, request) with { After = journalEnd() });
        using ITimer timer = time.CreateTimer(_ => call.Stop(CallStop.Abandon), null, timeout, Timeout.InfiniteTimeSpan);
        RoutedReply reply = await call.Reply;
        return new PeerAnswer(reply.End == RoutedEnd.Answered ? reply.Bytes : null, reply.End == RoutedEnd.InDoubt);
    }

    private sealed class Channel(PeerRequests owner, byte[] subject) : IPeerChannel
    {
        public ushort Self => owner.View.Self.Origin.Node;

        public IReadOnlyList<ushort> Members
        {
            get
            {
                ClusterView view = owner.View;
                return [.. view.Members.Where(static member => !member.IsSelf && member.State != MemberState.Left).Select(static member => member.Origin.Node).Union(view.Unmet)];
            }
        }

        public bool IsConnected(ushort node) => owner._router?.Peers.Contains(node) == true;

        public Task<PeerAnswer> SendAsync(ushort node, byte[] request, TimeSpan timeout) => owner.SendAsync(node, subject, request, timeout);
    }
}
