using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// Keeps the shared maps of connected nodes alike. Who has changed one tells the others and waits for their answers;
/// who meets another node tells it how its maps are. Whoever learns of a state that is not its own asks for it.
/// <code>
/// "tell" map | number of the sender u16 | hash of its state u64 | the changes -> hash of the receiver's state, u64
/// "read" map                                                                -> the whole state
/// </code>
/// </summary>
internal sealed class MapExchange : IDisposable
{
    /// <summary>What the questions begin with.</summary>
    public const string Name = "@map";

    private const int ChangeBytesMax = 1024 * 1024;

    private static readonly TimeSpan AgainAfter = TimeSpan.FromSeconds(10);

    private readonly SharedMaps _maps;
    private readonly ICommandRouter _router;
    private readonly ushort _self;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    // What others last said of their states.
    private readonly ConcurrentDictionary<(ushort Node, string Map), ulong> _theirs = new();
    private volatile bool _hasEnded;
    private ITimer? _again;
    private int _isWanted;
    private int _isComparing;

    public MapExchange(SharedMaps maps, ICommandRouter router, ushort self, TimeProvider time, ILogger logger) =>
        (_maps, _router, _self, _time, _logger) = (maps, router, self, time, logger);

    /// <summary>Sends a change to all connected nodes, and waits for those of this region.</summary>
    public Task SpreadAsync(SharedMap map, MapState changes)
    {
        var sent = _router.Peers.Where(peer => !IsAlike(peer, map)).ToDictionary(static peer => peer, peer => TellAsync(peer, map, changes));
        return Task.WhenAll(_router.RegionPeers.Where(sent.ContainsKey).Select(peer => sent[peer]));
    }

    /// <summary>Takes in what all connected nodes have of a map. One that is slow to answer is waited for as long as it is
    /// connected.</summary>
    public Task CatchUpAsync(SharedMap map) => Task.WhenAll(_router.Peers.Select(peer => ReadAsync(peer, map, insists: true)));

    /// <summary>Compares all maps with the nodes that are connected, if it is not known that they are alike. Others may
    /// have been connected meanwhile; from any thread.</summary>
    public void Compare()
    {
        Interlocked.Exchange(ref _isWanted, 1);
        if (Interlocked.Exchange(ref _isComparing, 1) == 0)
        {
            _ = CompareAsync();
        }
    }

    /// <summary>Answers another node.</summary>
    /// <exception cref="RecordFormatException">It sent what is no state.</exception>
    public async Task<byte[]?> AnswerAsync(IReadOnlyList<byte[]> arguments)
    {
        if (arguments.Count < 2 || _maps.TryFind(arguments[1]) is not { } map)
        {
            return null;
        }

        if (arguments[0].AsSpan().SequenceEqual("read"u8))
        {
            return StateOf(map.State);
        }

        if (!arguments[0].AsSpan().SequenceEqual("tell"u8) || arguments is not [_, _, { Length: 2 }, { Length: 8 }, _])
        {
            return null;
        }

        ushort sender = BinaryPrimitives.ReadUInt16LittleEndian(arguments[2]);
        ulong theirs = BinaryPrimitives.ReadUInt64LittleEndian(arguments[3]);
        _theirs[(sender, map.Name)] = theirs;
        map.Join(MapState.Read(arguments[4]));
        if (map.State.Hash != theirs)
        {
            await ReadAsync(sender, map).ConfigureAwait(false);
        }

        Compare();
        return HashOf(map.State);
    }

    public void Dispose()
    {
        _hasEnded = true;
        _again?.Dispose();
    }

    private async Task CompareAsync()
    {
        do
        {
            while (Interlocked.Exchange(ref _isWanted, 0) == 1 && !_hasEnded)
            {
                bool[] areAlike = await Task.WhenAll(
                    from map in _maps.All
                    from peer in _router.Peers
                    where !IsAlike(peer, map)
                    select TellAsync(peer, map, MapState.Empty)).ConfigureAwait(false);
                if (areAlike.Contains(false) && !_hasEnded)
                {
                    // A peer is busy.
                    _again ??= _time.CreateTimer(
                        _ => Compare(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                    _again.Change(AgainAfter, Timeout.InfiniteTimeSpan);
                }
            }

            Interlocked.Exchange(ref _isComparing, 0);
        }
        while (Volatile.Read(ref _isWanted) == 1 && Interlocked.Exchange(ref _isComparing, 1) == 0);
    }

    /// <summary>Tells a node how a map is here, and takes what it has beyond that.</summary>
    /// <returns>Whether both are alike now.</returns>
    private async Task<bool> TellAsync(ushort peer, SharedMap map, MapState changes)
    {
        byte[] news = StateOf(changes);
        byte[] node = new byte[2];
        BinaryPrimitives.WriteUInt16LittleEndian(node, _self);
        RoutedReply reply = await Ask(
            peer, "tell"u8.ToArray(), Encoding.ASCII.GetBytes(map.Name), node, HashOf(map.State),
            news.Length > ChangeBytesMax ? StateOf(MapState.Empty) : news).ConfigureAwait(false);
        if (reply is not { End: RoutedEnd.Answered, Bytes.Length: 8 })
        {
            return false;
        }

        _theirs[(peer, map.Name)] = BinaryPrimitives.ReadUInt64LittleEndian(reply.Bytes);
        return IsAlike(peer, map) || await ReadAsync(peer, map).ConfigureAwait(false);
    }

    /// <summary>Takes in all that a node has of a map.</summary>
    /// <returns>Whether both are alike now.</returns>
    private async Task<bool> ReadAsync(ushort peer, SharedMap map, bool insists = false)
    {
        RoutedReply reply;
        do
        {
            reply = await Ask(peer, "read"u8.ToArray(), Encoding.ASCII.GetBytes(map.Name)).ConfigureAwait(false);
        }
        while (insists && reply.End == RoutedEnd.InDoubt && !_hasEnded);

        if (reply.End != RoutedEnd.Answered)
        {
            return false;
        }

        try
        {
            MapState theirs = MapState.Read(reply.Bytes);
            map.Join(theirs);
            _theirs[(peer, map.Name)] = theirs.Hash;
        }
        catch (RecordFormatException e)
        {
            _logger.LogError("Node {Node} sent an invalid state of {Map}: {Reason}", peer, map.Name, e.Message);
        }

        return IsAlike(peer, map);
    }

    private bool IsAlike(ushort peer, SharedMap map) =>
        _theirs.TryGetValue((peer, map.Name), out ulong theirs) && theirs == map.State.Hash;

    private Task<RoutedReply> Ask(ushort peer, params byte[][] question) =>
        _router.Send(
            peer, new RoutedCommand(RoutedArguments.Write([Encoding.ASCII.GetBytes(Name), .. question]))).Reply;

    private static byte[] HashOf(MapState state)
    {
        byte[] hash = new byte[8];
        BinaryPrimitives.WriteUInt64LittleEndian(hash, state.Hash);
        return hash;
    }

    private static byte[] StateOf(MapState state)
    {
        var writer = new RecordWriter();
        state.Write(writer);
        return writer.ToArray();
    }
}
