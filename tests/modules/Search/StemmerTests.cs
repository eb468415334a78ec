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

    /// <summary>An exception would keep a document pending, and fail every query of its node.</summary>
    [TestMethod]
    public void Stem_OfRandomWords_NeverThrows()
    {
        const string Languages = "armenian basque catalan danish dutch english finnish french german hungarian irish italian norwegian portuguese romanian russian spanish swedish turkish";
        string[] alphabets = ["aeiouynrstlmkd'", "aeiouqgüäöáéíóúãçñßıi\u0307", "аеиояьнстлвмй", "աեիոնրմց", "as\uFFFD\uD83D\uDE00\0"];
        var random = new Random(1);
        foreach (string language in Languages.Split(' '))
        {
            for (int i = 0; i < 10_000; i++)
            {
                Assert.IsNotEmpty(Stemmers.Stem(language, new string(random.GetItems(alphabets[i % alphabets.Length].AsSpan(), random.Next(1, 12)))));
            }
        }
    }
}
