using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>Nodes as a model without sockets, which fails the test when one is stopped at a time that could cost data.</summary>
/// <remarks>After each start or stop partitions lack copies for some rounds. A hand-over takes longer than one drain waits.</remarks>
internal sealed class ModelKubelet : IKubelet
{
    public const string BrokenVersion = "broken";
    public const string HangingVersion = "hanging";
    public const string LonelyVersion = "lonely";

    /// <summary>A version with this prefix has cluster protocol 14. The others have 13, and cannot open a volume that it has opened.</summary>
    public const string NewProtocol = "14-";

    private const int RoundsToCopy = 2;

    private readonly Dictionary<int, Node> _nodes = [];
    private readonly HashSet<int> _migrated = [];

    /// <summary>Nodes whose machine is gone.</summary>
    public HashSet<int> Lost { get; } = [];

    /// <summary>Members that were scaled away, and have not been removed from the cluster.</summary>
    public HashSet<int> Absent { get; } = [];

    /// <summary>What was done to nodes, such as "start 4" or "remove 4".</summary>
    public List<string> History { get; } = [];

    /// <summary>The environment of each start.</summary>
    public List<IList<V1EnvVar>> Starts { get; } = [];

    /// <summary>Changes what nodes report.</summary>
    public Func<NodeReport, NodeReport> Distort { get; set; } = report => report;

    /// <summary>Whether somebody else stops nodes, of whom no care is expected.</summary>
    public bool IsCareless { get; set; }

    /// <summary>What Jobs fail with.</summary>
    public string? JobFailure { get; set; }

    /// <summary>Whether nodes of different protocols serve clients.</summary>
    public bool IsSplit => _nodes.Where(node => IsServing(node.Key)).DistinctBy(node => node.Value.Protocol).Count() > 1;

    public Task StartAsync(int id, V1Pod pod, ObjectStore store)
    {
        V1Container container = pod.Spec.Containers[0];
        container.Ports.Single(port => port.Name == "http").ContainerPort = id;
        string tag = container.Image.Split(':')[1];
        Node node = _nodes[id] = tag.StartsWith(NewProtocol, StringComparison.Ordinal)
            ? new Node { Version = tag[NewProtocol.Length..], Protocol = 14 }
            : new Node { Version = _migrated.Contains(id) ? BrokenVersion : tag, Protocol = 13 };
        if (node is { Protocol: 14, Version: not (BrokenVersion or HangingVersion) })
        {
            _migrated.Add(id);
        }

        Absent.Remove(id);
        Starts.Add(container.Env);
        return Changed($"start {id}");
    }

    public Task StopAsync(int id, bool isForGood)
    {
        bool wasServing = IsServing(id);
        _nodes.Remove(id, out Node? node);
        bool isSuperseded = !isForGood && node!.Protocol == 13 && _nodes.Keys.Any(other => IsServing(other) && _nodes[other].Protocol == 14);
        if (!IsCareless && !isSuperseded)
        {
            Assert.IsTrue(!isForGood || node!.IsHandedOver, $"node {id} was removed before the others had taken over");
            Assert.IsTrue(
                !(isForGood || wasServing) || _nodes.All(other => IsServing(other.Key) && other.Value.Copying == 0),
                $"node {id} was stopped while copies were missing");
        }

        Absent.UnionWith(isForGood ? [id] : []);
        return Changed($"{(isForGood ? "remove" : "stop")} {id}");
    }

    public Task<bool> ProbeAsync(int id)
    {
        _nodes[id].Copying = Lost.Count > 0 ? RoundsToCopy : Math.Max(0, _nodes[id].Copying - 1);
        return Task.FromResult(IsServing(id));
    }

    public Task<string?> RunAsync(int id, V1Pod pod, ObjectStore store)
    {
        IList<string> arguments = pod.Spec.Containers[0].Args;
        Assert.IsTrue(pod.Spec.Affinity is null ? IsServing(id) : _nodes.Count == 0, $"{arguments[0]} {id} at the wrong time");
        History.Add($"{arguments[0]} {id}{(arguments[^1].Split('=') is ["--keep", string keep] ? $" and keep {keep}" : "")}");
        return Task.FromResult(JobFailure);
    }

    public HttpMessageHandler Connect(V1Secret? tls) => new Handler(this);

    private bool IsUp(int id) => _nodes.GetValueOrDefault(id) is { Version: not BrokenVersion } && !Lost.Contains(id);

    private bool IsServing(int id) => IsUp(id) && _nodes[id] is { Drains: 0, Version: not HangingVersion };

    private bool AreConnected(int id, int peer) =>
        IsUp(peer) && _nodes[id].Protocol == _nodes[peer].Protocol && _nodes[id].Version != LonelyVersion && _nodes[peer].Version != LonelyVersion;

    private Task Changed(string what)
    {
        History.Add(what);
        foreach (Node node in _nodes.Values)
        {
            node.Copying = RoundsToCopy;
        }

        return Task.CompletedTask;
    }

    private JsonObject Answer(int id, bool isDrain)
    {
        Node node = IsUp(id) ? _nodes[id] : throw new HttpRequestException("Connection refused");
        node.Drains += isDrain ? 1 : 0;
        MemberFacts[] members =
            [.. _nodes.Keys.Select(peer => new MemberFacts(peer, IsServing(peer) ? "active" : "leaving", AreConnected(id, peer) ? 1 : 0))];
        NodeReport report = Distort(new NodeReport(
            new(id, IsServing(id) ? "serving" : node.Drains > 0 ? "draining" : "loading", UptimeSeconds: 100_000, Open: node.Version != HangingVersion),
            new(node.Copying, 2, members, [.. Absent]),
            new(IsServing(id) ? "none" : "done", node.IsHandedOver), new(Writable: 1), new(0, MaxBytes: 100), new(0), new(0), node.Protocol));
        JsonObject status = JsonSerializer.SerializeToNode(report, JsonSerializerOptions.Web)!.AsObject();
        if (node.Protocol == 13)
        {
            status.Remove("protocol");
            status["node"]!.AsObject().Remove("open");
        }

        return status;
    }

    private sealed class Node
    {
        public required string Version { get; init; }

        public required int Protocol { get; init; }

        public int Copying { get; set; }

        public int Drains { get; set; }

        public bool IsHandedOver => Drains > 1;
    }

    private sealed class Handler(ModelKubelet nodes) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Uri uri = request.RequestUri!;
            if (request.Method == HttpMethod.Post && uri.PathAndQuery.Split('=') is ["/remove?node", string member])
            {
                Assert.IsTrue(nodes.Absent.Remove(int.Parse(member, provider: null)), $"node {member} is not absent");
            }

            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK)
            {
                Content = JsonContent.Create(
                    nodes.Answer(uri.Port, request.Method == HttpMethod.Post && uri.AbsolutePath == "/drain")),
            });
        }
    }
}
