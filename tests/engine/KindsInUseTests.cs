using Marekvs.Abstractions.Records;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Which record kinds may be written is remembered, and older data tells it by its being there.</summary>
[TestClass]
public sealed class KindsInUseTests
{
    private const byte Own = (byte)'s';
    private const byte Later = 60;
    private const byte ThirdParty = 130;

    [TestMethod]
    [DataRow(true, true, false)]
    [DataRow(false, true, true)]
    public void Directory_WithoutTheFile_UsesWhatItsVersionKnew(bool isNew, bool usesOwn, bool usesThirdParty)
    {
        using var directory = new TemporaryDirectory();
        KindsInUse kinds = Open(directory, isNew);

        Assert.AreEqual(usesOwn, kinds.RefusalOf(Own) is null);
        Assert.AreEqual(usesThirdParty, kinds.RefusalOf(ThirdParty) is null);
        Assert.IsNotNull(kinds.RefusalOf(Later), "the first version had no such kind");
    }

    [TestMethod]
    public void Kind_TakenIntoUse_StaysSo_AndChangesTheHashThatNodesCompare()
    {
        using var directory = new TemporaryDirectory();
        KindsInUse kinds = Open(directory, isNew: true);
        ulong before = kinds.Fingerprint;
        kinds.Hold(Later, "ERR not yet");
        Assert.AreEqual("ERR not yet", System.Text.Encoding.UTF8.GetString(kinds.RefusalOf(Later)!));
        kinds.Use([Later]);

        Assert.IsNull(kinds.RefusalOf(Later));
        Assert.AreNotEqual(before, kinds.Fingerprint);
        KindsInUse again = Open(directory, isNew: false);
        Assert.IsNull(again.RefusalOf(Later));
        Assert.IsNotNull(again.RefusalOf(ThirdParty));
        Assert.AreEqual(kinds.Fingerprint, again.Fingerprint);
    }

    [TestMethod]
    public void File_ThatAlsoListsKindsOfTheEngine_GivesTheKindsOfModules()
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.Combine("kinds"), $"24 patch\n31 numbered database\n{Later} later\n{Own} own\n");
        KindsInUse kinds = Open(directory, isNew: false);

        CollectionAssert.AreEqual(new[] { Later, Own }, kinds.Known.Where(kind => kind.IsInUse).Select(kind => kind.Tag).ToArray());
        Assert.IsNotNull(kinds.RefusalOf(ThirdParty));
    }

    private static KindsInUse Open(TemporaryDirectory directory, bool isNew)
    {
        var types = new KeyTypeCatalog();
        foreach (byte tag in new[] { Own, Later, ThirdParty })
        {
            Assert.IsNull(types.TryAdd(
                new KeyType($"type{tag}", tag, isSingle: false, _ => "tree", new RecordKind(tag, $"kind{tag}"))));
        }

        return new KindsInUse(types, directory.Combine("kinds"), isNew, NullLogger.Instance);
    }
}
