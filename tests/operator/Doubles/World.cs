using System.Text;
using k8s;
using k8s.Models;
using Marekvs.Operator.Control;
using Marekvs.Operator.Model;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>A namespace with one cluster, in which Kubernetes and the operator take turns in virtual time. The operator is a
/// new one in every round, as if it had been killed after the last.</summary>
internal sealed class World(ApiServer server, Kubernetes api, IKubelet kubelet, FakeTimeProvider time) : IAsyncDisposable
{
    public const string Name = "marekvs";
    public const string Password = "open sesame";

    private const int RoundsMax = 400;

    public static ClusterSpec Usual { get; } = new() { Version = "0.1.0", SecretName = Name, Storage = new(new("10Gi")) };

    public ApiServer Server => server;

    public ObjectStore Store => server.Store;

    public Controllers Controllers { get; } = new(server.Store, kubelet);

    public JobController Jobs { get; } = new(server.Store, kubelet);

    public Kubernetes Api => api;

    public FakeTimeProvider Time => time;

    public StringWriter Log { get; } = new();

    public MarekvsCluster Cluster => KubernetesJson.Deserialize<MarekvsCluster>(Store.Get(MarekvsCluster.Plural, Name).ToJsonString());

    /// <summary>What the operator says of the newest spec.</summary>
    public string Message => Cluster is { Status: { } status } cluster && status.ObservedGeneration == cluster.Generation() ? status.Message : "";

    public bool IsReady => Message == "Every partition has all its replicas";

    public static async Task<World> CreateAsync(IKubelet kubelet, ClusterSpec spec)
    {
        var time = new FakeTimeProvider();
        var server = new ApiServer(new ObjectStore(time));
        server.Store.Add(Secret(Name, ("password", Password), ("cluster-secret", "long and random")));
        server.Store.Add(new MarekvsCluster { Metadata = new() { Name = Name }, Spec = spec });
        return new World(server, await server.StartAsync(), kubelet, time);
    }

    public static V1Secret Secret(string name, params (string Key, string Value)[] data) =>
        new() { Metadata = new() { Name = name }, Data = data.ToDictionary(entry => entry.Key, entry => Encoding.UTF8.GetBytes(entry.Value)) };

    public ControlLoop Operator(string identity)
    {
        var log = TextWriter.Synchronized(Log);
        var lease = new LeaderLease(api, ObjectStore.Namespace, identity, Time);
        return new ControlLoop(api, ObjectStore.Namespace, lease, new Reconciler(api, kubelet.Connect, "operator", Time, log), Time, log);
    }

    public void Ask(Func<ClusterSpec, ClusterSpec> change)
    {
        lock (Store.Lock)
        {
            Store.Put(Cluster with { Spec = change(Cluster.Spec) });
        }
    }

    /// <summary>Lets some requests fail before they take effect, and some after.</summary>
    public void FailAtRandom(int seed)
    {
        var random = new Random(seed);
        server.Before = server.After = _ =>
        {
            if (random.Next(30) == 0)
            {
                throw new ApiException(503, "away");
            }
        };
    }

    public async Task RunAsync(int rounds = 1)
    {
        for (int round = 0; round < rounds; round++)
        {
            await Controllers.StepAsync();
            await Jobs.StepAsync();
            await Operator("first").RunRoundAsync(CancellationToken.None);
            Time.Advance(ControlLoop.Interval);
        }
    }

    public Task SettleAsync() => RunUntilAsync(() => IsReady);

    public Task SettleAsync(Func<ClusterSpec, ClusterSpec> change)
    {
        Ask(change);
        return SettleAsync();
    }

    public Task RunUntilAsync(string said) => RunUntilAsync(() => Message.Contains(said, StringComparison.Ordinal));

    public async Task RunUntilAsync(Func<bool> holds)
    {
        int rounds = 0;
        do
        {
            Assert.IsLessThan(RoundsMax, rounds++, $"Stuck at: {Message}");
            await RunAsync();
        }
        while (!holds());
    }

    public ValueTask DisposeAsync()
    {
        Console.Write(Log);
        api.Dispose();
        return server.DisposeAsync();
    }
}
