using System.Reflection;
using k8s;
using k8s.Models;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>The files of <c>deploy/</c>.</summary>
internal static class Deploy
{
    public static V1Role Role { get; } = Load("operator/operator.yaml").OfType<V1Role>().Single();

    public static V1JSONSchemaProps Schema { get; } =
        Load("operator/crd.yaml").OfType<V1CustomResourceDefinition>().Single().Spec.Versions[0].Schema.OpenAPIV3Schema;

    public static string PathOf(string file) => Path.GetFullPath(Path.Combine(
        typeof(Deploy).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(data => data.Key == "Deploy").Value!, file));

    public static string Read(string file) => File.ReadAllText(PathOf(file));

    public static List<object> Load(string file) => Parse(Read(file));

    /// <summary>Throws at a field that Kubernetes does not have, or that has another type.</summary>
    public static List<object> Parse(string yaml) => KubernetesYaml.LoadAllFromString(yaml, strict: true);
}
