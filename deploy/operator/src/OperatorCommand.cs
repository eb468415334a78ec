using System.CommandLine;
using k8s;
using k8s.Exceptions;
using Marekvs.Operator.Archives;
using Marekvs.Operator.Control;
using YamlDotNet.Core;

namespace Marekvs.Operator;

/// <summary>The command line. It must name the API server: an operator that guessed could change the wrong cluster.</summary>
internal static class OperatorCommand
{
    public static RootCommand Create(TimeProvider time)
    {
        var kubeconfig = new Option<FileInfo>("--kubeconfig") { Description = "Use the current context of this file." };
        var inCluster = new Option<bool>("--in-cluster") { Description = "Use the service account of this pod." };
        var space = new Option<string>("--namespace") { Description = "The namespace to watch.", Required = true };
        var identity = new Option<string>("--identity") { Description = "A name that no other running operator has.", Required = true };
        var image = new Option<string>("--image")
        {
            Description = "The image of this program, for restoring node backups.",
            DefaultValueFactory = _ => $"marekvs-operator:{typeof(OperatorCommand).Assembly.GetName().Version!.ToString(3)}",
        };
        var transfers = new TransferCommands(time);
        var command = new RootCommand("Runs clusters of Marekvs on Kubernetes.")
        {
            kubeconfig, inCluster, space, identity, image, transfers.Restore(), transfers.Hold(),
        };
        command.Validators.Add(given =>
        {
            if (given.GetValue(inCluster) == (given.GetResult(kubeconfig) is not null))
            {
                given.AddError("Give either --kubeconfig or --in-cluster.");
            }
        });
        command.SetAction(async (given, stopping) =>
        {
            TextWriter log = given.InvocationConfiguration.Output;
            try
            {
                using var api = new Kubernetes(given.GetValue(inCluster)
                    ? KubernetesClientConfiguration.InClusterConfig()
                    : await KubernetesClientConfiguration.BuildConfigFromConfigFileAsync(given.GetRequiredValue(kubeconfig)));
                string name = given.GetRequiredValue(space);
                var lease = new LeaderLease(api, name, given.GetRequiredValue(identity), time);
                var reconciler = new Reconciler(api, NodeClient.Sockets, given.GetRequiredValue(image), time, log);
                log.WriteLine($"Watching namespace {name} at {api.BaseUri}");
                await new ControlLoop(api, name, lease, reconciler, time, log).RunAsync(stopping);
                return 0;
            }
            catch (Exception e) when (e is KubeConfigException or YamlException or IOException or UnauthorizedAccessException)
            {
                given.InvocationConfiguration.Error.WriteLine(e.Message);
                return 1;
            }
        });
        return command;
    }
}
