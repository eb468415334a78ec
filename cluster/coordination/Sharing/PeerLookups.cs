using System.Collections.Concurrent;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Coordination;

/// <summary>Lets modules ask each other across nodes: <c>"@find" name | key -> value</c>, or no answer.</summary>
internal sealed class PeerLookups : IPeerLookups, IPeerQuestions
{
    private readonly ConcurrentDictionary<byte[], Func<byte[], byte[]?>> _answers = new(BytesComparer.Instance);
    private ICommandRouter? _router;

    string IPeerQuestions.Name => "@find";

    /// <summary>There are other nodes.</summary>
    /// <param name="router">The way to them.</param>
    public void Connect(ICommandRouter router) => Volatile.Write(ref _router, router);

    public IPeerLookup Open(string name, Func<byte[], byte[]?> find)
    {
        byte[] subject = Encoding.UTF8.GetBytes(name);
        return _answers.TryAdd(subject, find)
            ? new Lookup(this, subject)
            : throw new ArgumentException("somebody else answers to this name", nameof(name));
    }

    Task<byte[]?> IPeerQuestions.AnswerAsync(IReadOnlyList<byte[]> arguments) => Task.FromResult(
        arguments is [var subject, var key] && _answers.TryGetValue(subject, out Func<byte[], byte[]?>? find)
            ? find(key)
            : null);

    private async Task<byte[]?> FindAsync(byte[] subject, byte[] key)
    {
        if (Volatile.Read(ref _router) is not { } router || PeerScope.PeersOf(router) is not { Count: > 0 } peers)
        {
            return null;
        }

        var question = new RoutedCommand(RoutedArguments.Write(["@find"u8.ToArray(), subject, key]));
        List<Task<RoutedReply>> replies = [.. peers.Select(peer => router.Send(peer, question).Reply)];
        while (replies.Count > 0)
        {
            Task<RoutedReply> first = await Task.WhenAny(replies).ConfigureAwait(false);
            replies.Remove(first);
            if (await first.ConfigureAwait(false) is { End: RoutedEnd.Answered } reply)
            {
                return reply.Bytes;
            }
        }

        return null;
    }

    private sealed class Lookup(PeerLookups owner, byte[] subject) : IPeerLookup
    {
        public Task<byte[]?> FindAsync(byte[] key) => owner.FindAsync(subject, key);
    }
}
