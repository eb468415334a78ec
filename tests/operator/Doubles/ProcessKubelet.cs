using System.Text;
using k8s.Models;
using Marekvs.Operator.Control;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>Runs pods as real nodes with the variables of their template, but with directories for volumes and ports of
/// loopback for addresses and names.</summary>
internal sealed class ProcessKubelet(V1Secret tls) : IKubelet, IDisposable
{
    private readonly TemporaryDirectory _volumes = new();
    private readonly ReservedPorts _ports = new();
    private readonly Dictionary<string, string> _addresses = [];
    private readonly HttpClient _probes = new(NodeClient.Sockets(tls));

    public Dictionary<int, NodeProcess> Nodes { get; } = [];

    public async Task StartAsync(int id, V1Pod pod, ObjectStore store)
    {
        V1Container container = pod.Spec.Containers[0];
        Dictionary<string, string> variables = container.Env.Select(variable => (variable.Name, Value: Resolve(variable, pod, store)))
            .Where(variable => variable.Value is not null).ToDictionary(variable => variable.Name, variable => variable.Value!);
        foreach (string name in variables.Keys.Where(name => name.EndsWith("_ADDR", StringComparison.Ordinal)).ToArray())
        {
            variables[name] = Address(name, id);
        }

        // The first seed is the headless Service.
        V1StatefulSetSpec set = store.All<V1StatefulSet>().Single().Spec;
        IEnumerable<string> pods = Enumerable.Range(set.Ordinals.Start!.Value, set.Replicas!.Value).Select(GossipAddress);
        variables["MAREKVS_SEEDS"] = string.Join(',', pods.Concat(variables["MAREKVS_SEEDS"].Split(',').Skip(1)));
        variables["MAREKVS_ADVERTISE"] = "127.0.0.1";
        variables["MAREKVS_PORT_TLS"] = TlsPort(id);
        variables["MAREKVS_PORT_STANDALONE"] = "auto";
        variables["MAREKVS_PLAIN"] = "true";

        Nodes[id] = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = pod.Name(), Environment = variables });
        container.Ports.Single(port => port.Name == "http").ContainerPort = Nodes[id].Http.Port;
    }

    public async Task StopAsync(int id, bool isForGood)
    {
        using NodeProcess node = Nodes[id];
        Nodes.Remove(id);
        if (isForGood)
        {
            // SIGTERM would hand over too, and hide an operator that had not waited.
            node.Kill();
        }
        else
        {
            await node.StopAsync();
        }
    }

    public async Task<bool> ProbeAsync(int id)
    {
        try
        {
            using HttpResponseMessage answer = await _probes.GetAsync($"https://{Nodes[id].Http}/ready");
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    public async Task<string?> RunAsync(int id, V1Pod pod, ObjectStore store)
    {
        V1Container tool = pod.Spec.Containers[0];
        string[] arguments = [.. tool.Args.Select(argument => argument.Split('=') switch
        {
            [("--from" or "--to") and string option, _] => $"{option}=rediss://127.0.0.1:{TlsPort(id)}",
            ["--warning-file", _] => $"--warning-file={_volumes.Combine("termination-log")}",
            [string option, ['/', ..] path] => $"{option}={Mount(path, pod, store)}",
            _ => argument,
        })];
        Dictionary<string, string> variables = tool.Env.ToDictionary(variable => variable.Name, variable => Resolve(variable, pod, store)!);
        NodeExit exit = await NodeProcess.RunToExitAsync(new NodeSettings { DataDirectory = null, Arguments = arguments, Environment = variables });
        return exit.ExitCode == 0 ? null : exit.Output;
    }

    public string GossipAddress(int id) => Address("MAREKVS_GOSSIP_ADDR", id);

    public HttpMessageHandler Connect(V1Secret? tls) => NodeClient.Sockets(tls);

    public void Dispose()
    {
        Nodes.Values.ToList().ForEach(node => node.Dispose());
        _probes.Dispose();
        _ports.Dispose();
        _volumes.Dispose();
    }

    private string TlsPort(int id) => Address("TLS", id).Split(':')[1];

    private string Address(string name, int id) =>
        _addresses.GetValueOrDefault(name + id) ?? (_addresses[name + id] = $"127.0.0.1:{_ports.Next()}");

    /// <summary>The folder that stands for a path in a pod.</summary>
    private string Mount(string path, V1Pod pod, ObjectStore store)
    {
        V1VolumeMount mount = pod.Spec.Containers[0].VolumeMounts.Single(found => $"/{path.Split('/')[1]}" == found.MountPath);
        V1Volume? volume = pod.Spec.Volumes.SingleOrDefault(found => found.Name == mount.Name);
        string folder = _volumes.Combine(volume?.Secret?.SecretName ?? volume?.PersistentVolumeClaim?.ClaimName ?? $"{mount.Name}-{pod.Name()}");
        if (!Directory.Exists(folder))
        {
            Directory.CreateDirectory(Path.Combine(folder, "lost+found"));
            store.All<V1Secret>().Where(secret => secret.Name() == volume?.Secret?.SecretName).SelectMany(secret => secret.Data).ToList()
                .ForEach(file => File.WriteAllBytes(Path.Combine(folder, file.Key), file.Value));
        }

        return folder + path[mount.MountPath.Length..];
    }

    private string? Resolve(V1EnvVar variable, V1Pod pod, ObjectStore store) => variable switch
    {
        { Value: ['/', ..] } => Mount(variable.Value, pod, store),
        { ValueFrom.FieldRef: { } field } when field.FieldPath.Split('\'') is [_, string label, _] => pod.GetLabel(label) ?? "",
        { ValueFrom.SecretKeyRef: { } key } => store.All<V1Secret>().Single(secret => secret.Name() == key.Name).Data
            .TryGetValue(key.Key, out byte[]? value) ? Encoding.UTF8.GetString(value) : null,
        _ => variable.Value,
    };
}
