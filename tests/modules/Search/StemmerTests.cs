using Marekvs.Modules.Search.Text;

namespace Marekvs.Modules.Tests.Search;

[TestClass]
public sealed class StemmerTests
{
    [TestMethod]
    [DataRow("english", "running", "run")]
    [DataRow("english", "run", "run")]
    [DataRow("german", "häuser", "haus")]
    [DataRow("french", "chevaux", "cheval")]
    [DataRow("finnish", "taloissa", "talo")]
    [DataRow("russian", "книгами", "книг")]
    public void Stem_OnSeveralThreads_IsSnowballs(string language, string word, string stem)
    {
        Assert.IsTrue(Stemmers.IsLanguage(language));
        Parallel.For(0, 1000, _ => Assert.AreEqual(stem, Stemmers.Stem(language, word)));
    }
}
