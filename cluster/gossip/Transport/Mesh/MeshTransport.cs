using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Transport.Mesh;

/// <summary>What the mesh tells.</summary>
internal interface IMeshSink
{
    /// <summary>Why a node is not let in, or null.</summary>
    string? WhyNot(MeshHello hello);

    /// <summary>All lanes to a node are open.</summary>
    void Up(MeshLink link);

    /// <summary>No longer.</summary>
    void Down(ushort node);

    /// <summary>A part of a long message came.</summary>
    void Expect(ushort node);

    /// <summary>Offers a message ahead of its turn, while no lock is held and the link may be down.</summary>
    /// <returns>False when it is one for <see cref="TryReceive"/>.</returns>
    bool TryTakeAtOnce(MeshLink link, byte[] message) => false;

    /// <summary>A message came.</summary>
    /// <returns>False when there is no room for it, which ends the link.</returns>
    bool TryReceive(ushort node, byte[] message);
}

/// <summary>
/// Connections to all other nodes, one for each lane, so that bulk never delays the rest. Of two nodes the one with the
/// lower number connects, and the other one when the first does not come: it may know no address of a node whose name is
/// yet to be published. A lane that breaks takes the others with it, and both start anew.
/// </summary>
internal sealed class MeshTransport : IAsyncDisposable
{
    /// <summary>How many lanes there are.</summary>
    public const int Lanes = 2;

    private static readonly TimeSpan TroubleAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AcceptAgainAfter = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan BackOffMin = TimeSpan.FromMilliseconds(100);

    // How long a link that is whole again may go unnoticed: so much of one attempt, and then of one pause.
    private static readonly TimeSpan ConnectedWithin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BackOffMax = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan HeldLong = TimeSpan.FromSeconds(5);

    // So long the node with the higher number leaves it to the other one to connect.
    private static readonly TimeSpan LeftToOther = TimeSpan.FromSeconds(3);

    private readonly Func<byte, MeshHello> _hello;
    private readonly ushort _self;
    private readonly MeshHandshake _handshake;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly IMeshSink _sink;
    private readonly Socket _listener;
    private readonly Lock _lock = new();

    // Timer callbacks overlap when the thread pool was starved.
    private readonly Lock _watching = new();
    private readonly Dictionary<ushort, MeshLink> _open = [];
    private readonly Dictionary<ushort, Dialer> _dialers = [];
    private readonly MeshTraffic[] _traffic = [.. Enumerable.Range(0, Lanes).Select(_ => new MeshTraffic())];
    private readonly List<Task> _tasks = [];
    private readonly CancellationTokenSource _end = new();
    private readonly Introductions _introductions = new();
    private readonly Complaints _complaints;
    private readonly ITimer _watch;
    private long _refused;

    /// <param name="listen">Where others connect.</param>
    /// <param name="hello">This node's hello for a lane.</param>
    /// <param name="secret">The secret derived for the mesh.</param>
    /// <param name="sink">Is told of everything; its methods return at once.</param>
    /// <param name="complaints">Is told of those that cannot be talked to.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Reports.</param>
    /// <exception cref="ClusterException">The address cannot be bound.</exception>
    public MeshTransport(
        PeerAddress listen, Func<byte, MeshHello> hello, ClusterSecret secret, IMeshSink sink, Complaints complaints,
        TimeProvider time, ILogger logger)
    {
        (_hello, _sink, _complaints, _time, _logger) = (hello, sink, complaints, time, logger);
        _self = hello(0).Node;
        _handshake = new MeshHandshake(new SecretProof(secret));
        try
        {
            _listener = ListenSocket.Open(listen, SocketType.Stream, ProtocolType.Tcp);
            _listener.Listen(128);
        }
        catch (SocketException e)
        {
            throw new ClusterException($"the mesh cannot listen on {listen}: {e.Message}", e);
        }

        Port = (ushort)((IPEndPoint)_listener.LocalEndPoint!).Port;
        _watch = time.CreateTimer(
            static mesh => ((MeshTransport)mesh!).WatchConnections(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>How connections are to be encrypted now; gives null while they are not.</summary>
    public Func<PeerTls?> Tls { get; init; } = static () => null;

    /// <summary>How long a handshake may take.</summary>
    public TimeSpan IntroducedWithin { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long the other end of a connection may be silent.</summary>
    public required TimeSpan DeadAfter { get; init; }

    /// <summary>Whether frames that may be compressed are so only while their link does not keep up.</summary>
    public bool CompressesOnDemand { get; init; }

    /// <summary>Whether all lanes to other regions are compressed.</summary>
    public bool CompressesBetweenRegions { get; init; }

    /// <summary>Whether a node is in another region now; called from any thread.</summary>
    public Func<ushort, bool> IsInOtherRegion { get; init; } = static _ => false;

    /// <summary>Where it listens.</summary>
    public ushort Port { get; }

    /// <summary>Connections that were refused, by either end, or that brought what does not decode.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>Connections that had to go before they were introduced, since too many came.</summary>
    public long Displaced => _introductions.Displaced;

    /// <summary>What was sent on each lane.</summary>
    public IReadOnlyList<MeshTraffic> Traffic => _traffic;

    public IReadOnlyList<ClusterLink> Links
    {
        get
        {
            lock (_lock)
            {
                return [.. Connections.Select(c =>
                    new ClusterLink(c.Node, c.IsOutgoing, c.CreatedAt, c.QueuedBytes) { IsEncrypted = c.IsEncrypted })];
            }
        }
    }

    private IEnumerable<MeshConnection> Connections => _open.Values.SelectMany(link => link.Connections);

    /// <summary>Begins to listen.</summary>
    public void Start()
    {
        _watch.Change(SilenceWatch.IntervalFor(DeadAfter), SilenceWatch.IntervalFor(DeadAfter));
        Watch(AcceptAsync());
    }

    /// <summary>Sets which nodes to be connected with, and where they are.</summary>
    public void SetPeers(IReadOnlyDictionary<ushort, PeerAddress> peers)
    {
        lock (_lock)
        {
            foreach ((ushort node, Dialer dialer) in _dialers)
            {
                if (!peers.TryGetValue(node, out PeerAddress place) || place != dialer.Place)
                {
                    dialer.End.Cancel();
                    _dialers.Remove(node);
                }
            }

            foreach ((ushort node, PeerAddress place) in peers)
            {
                if (!_dialers.ContainsKey(node) && !_end.IsCancellationRequested)
                {
                    var dialer = new Dialer(place, CancellationTokenSource.CreateLinkedTokenSource(_end.Token));
                    _dialers[node] = dialer;
                    for (byte lane = 0; lane < Lanes; lane++)
                    {
                        Watch(DialAsync(node, lane, dialer));
                    }
                }
            }
        }
    }

    /// <summary>Bytes that wait to be sent to a node.</summary>
    public long QueuedBytes(ushort node, byte lane)
    {
        lock (_lock)
        {
            return _open.GetValueOrDefault(node)?[lane]?.QueuedBytes ?? 0;
        }
    }

    /// <summary>Ends the connections to a node; those that connect will do so again.</summary>
    public void Drop(ushort node)
    {
        lock (_lock)
        {
            foreach (MeshConnection connection in _open.GetValueOrDefault(node)?.Connections ?? [])
            {
                connection.Close();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _watch.DisposeAsync();
        _listener.Dispose();
        Task[] tasks;
        lock (_lock)
        {
            foreach (MeshConnection connection in Connections)
            {
                connection.Close();
            }

            tasks = [.. _tasks];
        }

        await Task.WhenAll(tasks);

        // Who disposes of this waits for the thread that sends next, which may have ended the last of them.
        await Task.Yield();
        _end.Dispose();
    }

    private void WatchConnections()
    {
        MeshConnection[] connections;
        lock (_lock)
        {
            connections = [.. Connections];
        }

        PeerTls? tls = Tls();
        lock (_watching)
        {
            foreach (MeshConnection connection in connections)
            {
                bool isInOtherRegion = IsInOtherRegion(connection.Node);
                connection.CompressAlways(CompressesBetweenRegions && isInOtherRegion);
                connection.Watch(tls, DeadAfter, isInOtherRegion);
            }
        }
    }

    private void Watch(Task task)
    {
        lock (_lock)
        {
            _tasks.RemoveAll(t => t.IsCompletedSuccessfully);
            _tasks.Add(task);
        }
    }

    private async Task AcceptAsync()
    {
        while (!_end.IsCancellationRequested)
        {
            try
            {
                Socket socket = await _listener.AcceptAsync(_end.Token);
                Watch(AnswerAsync(socket));
            }
            catch (SocketException e)
            {
                // As when there are no more files; whoever wants to connect waits.
                _complaints.Tell("Cannot accept connections on the mesh port", e.Message);
                await Task.Delay(AcceptAgainAfter, _time);
            }
            catch (OutOfMemoryException)
            {
                // The peer connects again.
                Thread.Yield();
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private async Task AnswerAsync(Socket socket)
    {
        using var within = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
        if (!_introductions.Add(within))
        {
            _complaints.Tell("Too many pending connections on the mesh port", "dropping those idle the longest");
        }

        // The work of a connection never holds up the one that accepts.
        await Task.Yield();
        string place = "somebody";
        try
        {
            using Socket held = socket;
            within.CancelAfter(IntroducedWithin);
            socket.NoDelay = true;
            place = (socket.RemoteEndPoint as IPEndPoint)?.Address.ToString() ?? place;
            using var stream = new MeshStream(new NetworkStream(socket, ownsSocket: false), Tls());
            await stream.AnswerAsync(within.Token);
            MeshHello other = await _handshake.AnswerAsync(
                stream.Stream, _hello, hello => stream.Refusal ?? WhyNot(hello), within.Token);
            _introductions.Remove(within);
            await ServeAsync(new MeshConnection(stream, other, isOutgoing: false, CompressesOnDemand, _traffic[other.Lane], _time));
        }
        catch (Exception e) when (IsFailure(e))
        {
            Tell(place, e);
        }
        finally
        {
            _introductions.Remove(within);
        }
    }

    private string? WhyNot(MeshHello hello) =>
        hello.Lane >= Lanes ? "unknown connection type" : _sink.WhyNot(hello);

    private async Task DialAsync(ushort node, byte lane, Dialer dialer)
    {
        await Task.Yield();
        TimeSpan backOff = BackOffMin;
        while (await HasTurnAsync(node, lane, dialer))
        {
            long began = _time.GetTimestamp();
            try
            {
                await CallAsync(node, lane, dialer);
            }
            catch (Exception e) when (IsFailure(e))
            {
                Tell($"node {node} at {dialer.Place}", e);
            }

            bool wasLong = _time.GetElapsedTime(began) > HeldLong;
            backOff = wasLong ? BackOffMin : backOff * 2 > BackOffMax ? BackOffMax : backOff * 2;
            await PauseAsync(backOff, dialer);
        }
    }

    /// <summary>Waits until it is for this node to connect.</summary>
    /// <returns>False when it never will be.</returns>
    private async Task<bool> HasTurnAsync(ushort node, byte lane, Dialer dialer)
    {
        bool hasWaited = _self < node;
        while (!dialer.End.IsCancellationRequested)
        {
            if (WhenShut(node, lane) is { } shut)
            {
                await shut.WaitAsync(dialer.End.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                hasWaited = _self < node;
            }
            else if (hasWaited)
            {
                return true;
            }
            else
            {
                await PauseAsync(LeftToOther, dialer);
                hasWaited = true;
            }
        }

        return false;
    }

    /// <summary>Completes when a lane is free again; null when it is.</summary>
    private Task? WhenShut(ushort node, byte lane)
    {
        lock (_lock)
        {
            return _open.GetValueOrDefault(node)?[lane]?.WhenShut;
        }
    }

    private Task PauseAsync(TimeSpan length, Dialer dialer) => Task.Delay(length, _time, dialer.End.Token).ContinueWith(
        static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private async Task CallAsync(ushort node, byte lane, Dialer dialer)
    {
        PeerTls? tls = Tls();
        long began = _time.GetTimestamp();
        try
        {
            await CallAsync(node, lane, dialer, tls, encrypts: tls is not null);
        }
        catch (Exception e) when (tls is not null && e is IOException or AuthenticationException)
        {
            string reason = $"TLS handshake failed: {e.GetBaseException().Message}";
            if (tls.IsRequired)
            {
                throw new MeshRefusedException(reason);
            }

            // Who has only lost patience may well speak TLS, and is asked again.
            if (_time.GetElapsedTime(began) > IntroducedWithin / 2)
            {
                throw;
            }

            _complaints.Tell($"Connecting to node {node} without TLS", reason);
            await CallAsync(node, lane, dialer, tls, encrypts: false);
        }
    }

    private async Task CallAsync(ushort node, byte lane, Dialer dialer, PeerTls? tls, bool encrypts)
    {
        using var within = CancellationTokenSource.CreateLinkedTokenSource(dialer.End.Token);

        // TCP, TLS and the handshake take five round trips.
        int slack = IsInOtherRegion(node) ? 2 : 1;
        within.CancelAfter(slack * IntroducedWithin);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var connected = CancellationTokenSource.CreateLinkedTokenSource(within.Token);
        connected.CancelAfter(slack * ConnectedWithin);
        try
        {
            await socket.ConnectAsync(dialer.Place.Host, dialer.Place.Port, connected.Token);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        using var stream = new MeshStream(new NetworkStream(socket, ownsSocket: true), tls);
        if (encrypts)
        {
            await stream.CallAsync(dialer.Place.Host, within.Token);
        }

        MeshHello other = await _handshake.CallAsync(stream.Stream, _hello(lane), node, within.Token);
        var connection = new MeshConnection(stream, other, isOutgoing: true, CompressesOnDemand, _traffic[lane], _time);
        await using CancellationTokenRegistration end = dialer.End.Token.Register(connection.Close);
        await ServeAsync(connection);
    }

    private async Task ServeAsync(MeshConnection connection)
    {
        connection.CompressAlways(CompressesBetweenRegions && IsInOtherRegion(connection.Node));
        if (TryOpen(connection) is not { } link)
        {
            connection.Dispose();
            return;
        }

        string reason = await link.RunAsync(connection);
        Shut(link);
        _logger.LogDebug("The connection to node {Node} has ended: {Reason}", connection.Node, reason);
        connection.Dispose();
        if (connection.IsDamaged)
        {
            Interlocked.Increment(ref _refused);
            _complaints.Tell($"The connection to node {connection.Node} was dropped", reason);
        }
    }

    /// <returns>Null when another one stays in its place.</returns>
    private MeshLink? TryOpen(MeshConnection connection)
    {
        lock (_lock)
        {
            // A newer connection in a lane means that the other end has given up the older one. When both nodes connect at
            // a time, both keep the connection that the lower number made.
            if (_open.GetValueOrDefault(connection.Node)?[connection.Lane] is MeshConnection older)
            {
                if (older.IsOutgoing != connection.IsOutgoing && connection.IsOutgoing == _self > connection.Node)
                {
                    return null;
                }

                Shut(_open[connection.Node]);
            }

            if (!_open.TryGetValue(connection.Node, out MeshLink? link))
            {
                _open[connection.Node] = link = new MeshLink(connection.Node, _sink);
            }

            link.Add(connection);
            if (_end.IsCancellationRequested)
            {
                connection.Close();
            }

            if (link.IsWhole)
            {
                _logger.LogInformation("Connected with node {Node}", link.Node);
            }

            return link;
        }
    }

    private void Shut(MeshLink link)
    {
        lock (_lock)
        {
            if (_open.GetValueOrDefault(link.Node) != link)
            {
                return;
            }

            _open.Remove(link.Node);
            link.Close();
            if (link.IsWhole)
            {
                _logger.LogInformation("No longer connected with node {Node}", link.Node);
            }
        }
    }

    /// <summary>Nodes that have just met may still refuse each other; that is not worth a warning, and that one is not
    /// there is known from gossip.</summary>
    private void Tell(string place, Exception e)
    {
        bool isRefusal = e is MeshRefusedException or RecordFormatException or AuthenticationException;
        if (isRefusal)
        {
            Interlocked.Increment(ref _refused);
        }

        if (isRefusal && !_end.IsCancellationRequested)
        {
            _complaints.Tell($"No connection with {place}", e.Message, TroubleAfter);
        }
        else
        {
            _logger.LogDebug("No connection with {Place}: {Reason}", place, e.Message);
        }
    }

    private static bool IsFailure(Exception e) =>
        e is MeshRefusedException or RecordFormatException or IOException or SocketException or OutOfMemoryException
            or OperationCanceledException or ObjectDisposedException or AuthenticationException or CryptographicException;

    private sealed record Dialer(PeerAddress Place, CancellationTokenSource End);
}
