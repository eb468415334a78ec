using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Marekvs.Host.Plugins;

/// <summary>A plugin that is a part of the program, and stands for the folder <c>plugins/kind/name</c>. There is one for each
/// type that the plugin exports.</summary>
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
internal sealed class CompiledInAttribute(
    string kind, string name,
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.Interfaces)]
    Type type) : Attribute
{
    /// <summary>Only the native program has any.</summary>
    public static IReadOnlyList<CompiledInAttribute> OfProgram =>
        [.. Assembly.GetEntryAssembly()?.GetCustomAttributes<CompiledInAttribute>() ?? []];

    public string Kind => kind;

    public string Name => name;

    public Type Type => type;
}
