using System.Reflection;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Host.Plugins;
using Marekvs.Host.Tests.Budget;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Tests.Plugins;

/// <summary>The compiler accepts a decorator that leaves out an interface's default member, which then silently replaces the wrapped one.</summary>
[TestClass]
public sealed class DecoratorTests
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    [TestMethod]
    public void Decorators_ImplementEveryMemberOfTheirInterface()
    {
        (Type Decorator, Type Contract)[] decorators =
        [
            .. from file in Directory.EnumerateFiles(PluginRoot.HostDirectory, "Marekvs.*.dll", SearchOption.AllDirectories).DistinctBy(Path.GetFileName)
               from type in Assembly.LoadFrom(file).GetTypes()
               from contract in type.GetInterfaces()
               where type.GetConstructors(Instance).Any(constructor => constructor.GetParameters().Any(parameter => parameter.ParameterType == contract))
               select (type, contract),
        ];
        string[] missing =
        [
            .. from one in decorators
               from method in one.Decorator.GetInterfaceMap(one.Contract).TargetMethods
               where method.DeclaringType!.IsInterface
               select $"{one.Decorator.Name} lacks {method.Name}",
        ];

        Assert.Contains(typeof(IStoreScan), decorators.Select(one => one.Contract));
        Assert.IsEmpty(missing, string.Join('\n', missing));
    }

    [TestMethod]
    public async Task StoreOfANode_ReportsTheDeletedRowsThatAScanPasses()
    {
        using var directory = new TemporaryDirectory();
        await using TestNode node = BudgetNode.Draw(("MAREKVS_STORAGE", "rocksdb"));
        MeteredStorageProvider provider = Assert.IsInstanceOfType<MeteredStorageProvider>(node.Blueprint.Plugins.Storage);
        using IStore store = provider.Open(new StorageContext(directory.Path, new ProviderSettings(provider.Settings, new Dictionary<string, string>()), NullLogger.Instance));
        var batch = new WriteBatch();
        for (byte row = 0; row < 100; row++)
        {
            batch.Delete([9, row]);
        }

        store.Commit(batch);
        using IStoreScan scan = store.Scan([9], [10]);
        long before = scan.Skipped;

        Assert.IsFalse(scan.MoveNext());
        Assert.AreEqual(100, scan.Skipped - before);
    }
}
