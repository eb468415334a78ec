using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Host.Tests.Sharing;

/// <summary>Some nodes that share maps, and the connections between them.</summary>
internal sealed class SharingNodes : IDisposable
{
    private readonly Dictionary<ushort, SharingNode> _nodes = [];

    public FakeTimeProvider Time { get; } = new(DateTimeOffset.UnixEpoch.AddYears(50));

    /// <summary>Nodes that are cut off.</summary>
    public HashSet<ushort> Away { get; } = [];

    /// <summary>Nodes that refuse all questions.</summary>
    public HashSet<ushort> Busy { get; } = [];

    /// <summary>Starts a node; one that was started before goes on with its files.</summary>
    public SharedMap Start(ushort number)
    {
        TemporaryDirectory directory = _nodes.TryGetValue(number, out SharingNode? former)
            ? former.Directory
            : new TemporaryDirectory();
        former?.Maps.Dispose();
        var maps = new SharedMaps(Time, NullLogger.Instance);
        var map = (SharedMap)maps.Open("documents");
        maps.Load(directory.Path, number);
        _nodes[number] = new SharingNode(maps, directory);
        maps.Connect(new Router(this, number));
        return map;
    }

    public string FileOf(ushort number) => _nodes[number].Directory.Combine("documents");

    /// <summary>Nodes come and go; each notices.</summary>
    public void Notice()
    {
        foreach (SharingNode node in _nodes.Values)
        {
            node.Maps.Compare();
        }
    }

    public void Dispose()
    {
        foreach (SharingNode node in _nodes.Values)
        {
            node.Maps.Dispose();
            node.Directory.Dispose();
        }
    }

    private bool AreConnected(ushort one, ushort other) =>
        one != other && _nodes.ContainsKey(other) && !Away.Contains(one) && !Away.Contains(other);

    private sealed record SharingNode(SharedMaps Maps, TemporaryDirectory Directory);

    private sealed class Router(SharingNodes nodes, ushort self) : ICommandRouter
    {
        public IReadOnlyList<ushort> Peers => [.. nodes._nodes.Keys.Where(node => nodes.AreConnected(self, node))];

        public IReadOnlyList<ushort> RegionPeers => Peers;

        public ushort SoftOwnerOf(ushort partition, ushort except = 0) => self;

        public ushort CrossRegionCoordinatorOf(ushort partition, ushort except, string? home) => self;

        public IRoutedCall Send(ushort node, RoutedCommand command) => new Call(node, AskAsync(node, command.Arguments));

        public void OnOwnersChange(Action changed)
        {
        }

        public void CountLocal()
        {
        }

        /// <summary>On the thread that asks: no question is still under way when a test cuts a node off.</summary>
        private async Task<RoutedReply> AskAsync(ushort node, byte[] question)
        {
            IPeerQuestions maps = nodes._nodes[node].Maps;
            byte[][] words = [.. RoutedArguments.Read(question)[0].Select(word => question.AsSpan(word.Offset, word.Length).ToArray())];
            return nodes.AreConnected(self, node) && !nodes.Busy.Contains(node) && await maps.AnswerAsync(words[1..]) is { } answer
                ? new RoutedReply(RoutedEnd.Answered, answer, 0)
                : new RoutedReply(RoutedEnd.NotRun, [], 0);
        }
    }

    private sealed record Call(ushort Node, Task<RoutedReply> Reply) : IRoutedCall
    {
        public void Stop(CallStop how)
        {
        }
    }
}

internal static class SharedMapWords
{
    private static readonly TimeSpan Patience = Eventually.Patience;

    /// <summary>Sets a key, or removes it, and waits until the others know.</summary>
    public static Task SetAsync(this ISharedMap map, string key, string? value) => map.Change(
        new Dictionary<byte[], byte[]?>
        {
            [Encoding.UTF8.GetBytes(key)] = value is null ? null : Encoding.UTF8.GetBytes(value),
        }).WaitAsync(Patience);

    public static string Show(this ISharedMap map) => string.Join(
        ' ', map.Entries.Select(e => $"{Encoding.UTF8.GetString(e.Key)}={Encoding.UTF8.GetString(e.Value)}").Order());
}
