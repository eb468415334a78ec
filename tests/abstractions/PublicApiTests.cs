using System.Reflection;

namespace Marekvs.Abstractions.Tests;

/// <summary>The analyzer reports what is gone from the public API; that types which modules implement ask for more, it
/// does not. The contracts of providers may change.</summary>
[TestClass]
public sealed class PublicApiTests
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance |
        BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly string[] ProviderNamespaces = ["Marekvs.Abstractions.Cluster", "Marekvs.Abstractions.Storage"];

    [TestMethod]
    public void ShippedTypes_AskImplementersForNothingNew()
    {
        string[] shipped = ReadShipped();
        int count(string start) => shipped.Count(line => line.StartsWith(start, StringComparison.Ordinal));
        IEnumerable<string> added = typeof(Limits).Assembly.GetExportedTypes()
            .Where(type => type.IsAbstract && shipped.Contains(type.FullName) && !ProviderNamespaces.Contains(type.Namespace))
            .SelectMany(type => type.GetMethods(Declared))
            .Where(method => method.IsAbstract)
            .GroupBy(NameOf)
            .Where(overloads => count(overloads.Key) < overloads.Count())
            .Select(overloads => overloads.Key);

        Assert.AreEqual("", string.Join(", ", added), "A module that was built before lacks these: give them a body.");
    }

    /// <summary>How the list of the analyzer begins the line of a member.</summary>
    private static string NameOf(MethodInfo method)
    {
        string type = method.DeclaringType!.FullName!;
        if (!method.IsSpecialName)
        {
            return $"{type}.{method.Name}(";
        }

        string[] accessor = method.Name.Split('_', 2);
        return accessor[1] == "Item" ? $"{type}.this[" : $"{type}.{accessor[1]}.{accessor[0]} ";
    }

    private static string[] ReadShipped()
    {
        using Stream list = typeof(PublicApiTests).Assembly.GetManifestResourceStream("PublicAPI.Shipped.txt")!;
        using var reader = new StreamReader(list);
        return [.. reader.ReadToEnd().Replace("abstract ", "", StringComparison.Ordinal).Split('\n')];
    }
}
