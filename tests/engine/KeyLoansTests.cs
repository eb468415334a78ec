using System.Reflection;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Entries that writes borrow leave nothing of one key to the next.</summary>
[TestClass]
public sealed class KeyLoansTests : IAsyncDisposable
{
    private readonly KeyspaceRunner _runner =
        new(new RunnerSettings(Shards: 1), new SortedStore(), new StringsModule(), new HashesModule(), new KeysModule());

    private KeyspaceData Data => _runner.Keyspace.Data;

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    public void Reset_OfAnEntry_SetsEveryField()
    {
        byte[] name = [1, 2];
        var entry = new KeyEntry([3], hash: 4, partition: 5);
        Soil(entry);
        entry.Reset(name, name.Length, hash: 6);
        AssertSameFields(new KeyEntry(name, hash: 6, partition: 0), entry);
    }

    [TestMethod]
    public void Reset_OfACollection_SetsEveryField()
    {
        var (tree, elements) = (new ElementTree(), new Collection(Data.Types));
        Soil(elements);
        elements.Reset(tree);
        AssertSameFields(new Collection(Data.Types, tree), elements);
    }

    [TestMethod]
    public void Write_OfMoreKeysThanLoans_StoresEach()
    {
        for (int round = 0; round < 2; round++)
        {
            _runner.Run($"MSET {string.Join(' ', Enumerable.Range(0, 100).Select(i => $"k{i} {round}-{i}"))}");
        }

        for (int i = 0; i < 100; i++)
        {
            Assert.Contains($"\n1-{i}\r", _runner.Run($"GET k{i}"));
        }
    }

    [TestMethod]
    public void Entry_ThatOutgrowsItsBlock_SharesNothingWithTheNextKey()
    {
        _runner.Run("HSET kept a 1 b 2");
        _runner.Run("HEXPIRE kept 100 FIELDS 1 a");
        _runner.Run("SET long short");
        _runner.Run($"SET long {new string('v', KeyBlock.CompactBytesMax - 1)}");
        _runner.Run("HSET next a 3 b 4");
        _runner.Run($"SET other {new string('w', KeyBlock.CompactBytesMax - 1)}");

        Assert.AreEqual("*2\r\n$1\r\n1\r\n$1\r\n2\r\n", _runner.Run("HMGET kept a b"));
        Assert.AreEqual("$1\r\nv\r\n", _runner.Run("GETRANGE long 0 0"));
    }

    [TestMethod]
    public async Task Key_ThatIsRenewedOften_HasOneHint_AndExpiresOnTime()
    {
        for (int i = 0; i < 1000; i++)
        {
            _runner.Run($"SET k v PX {1000 + i}");
        }

        Assert.AreEqual(2 * sizeof(long), Data.Shards[0].BlockDeadlines.Bytes);
        _runner.Advance(1500);
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual(1, Data.Keys);
        _runner.Advance(600);
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual(0, Data.Keys);
    }

    private static IEnumerable<FieldInfo> FieldsOf(object target) => target.GetType()
        .GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic).Where(static field => field.FieldType != typeof(KeyTypeCatalog));

    /// <summary>Gives each field a value that no new object has.</summary>
    private static void Soil(object target)
    {
        foreach (FieldInfo field in FieldsOf(target))
        {
            field.SetValue(target, Unusual(Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType));
        }
    }

    private static object? Unusual(Type type)
    {
        if (type.IsArray || type.IsPrimitive || type.IsEnum)
        {
            return type.IsArray ? Array.CreateInstance(type.GetElementType()!, 1) : type.IsEnum ? Enum.ToObject(type, 1) : Convert.ChangeType(7, type, null);
        }

        object? value = type.IsSubclassOf(typeof(Delegate)) ? null : System.Runtime.CompilerServices.RuntimeHelpers.GetUninitializedObject(type);
        if (type.IsValueType)
        {
            Soil(value!);
        }

        return value;
    }

    private static void AssertSameFields(object expected, object actual)
    {
        foreach (FieldInfo field in FieldsOf(expected))
        {
            Assert.AreEqual(field.GetValue(expected), field.GetValue(actual), field.Name);
        }
    }
}
