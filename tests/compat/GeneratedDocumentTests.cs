using Marekvs.Compat.Documents;
using Marekvs.Testing;

namespace Marekvs.Compat;

[TestClass]
[TestCategory(Tier.Quick)]
public sealed class GeneratedDocumentTests
{
    [TestMethod]
    [DataRow("commands.md")]
    [DataRow("settings.md")]
    public async Task File_AgainstTheNode_IsUpToDate(string name) => Assert.AreEqual(
        await GeneratedDocument.All[name](),
        await File.ReadAllTextAsync(GeneratedDocument.PathOf(name)),
        "run ./dev.sh docs");
}
