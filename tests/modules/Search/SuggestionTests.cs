using Marekvs.Abstractions.Resp;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Search;

[TestClass]
[Covers("FT.SUGADD", "FT.SUGDEL", "FT.SUGGET", "FT.SUGLEN")]
public sealed class SuggestionTests : CommandTests
{
    [TestInitialize]
    public void AddSuggestions() =>
        Given("FT.SUGADD k Garden 4 PAYLOAD green", "FT.SUGADD k garlic 8", "FT.SUGADD k gar 1", "FT.SUGADD k warden 100", "SET text 1");

    [TestMethod]
    [DataRow("FT.SUGGET k GAR", "[gar, garlic, Garden]")]
    [DataRow("FT.SUGGET k gar MAX 2 WITHSCORES", "[gar, 2147483648, garlic, 4]")]
    [DataRow("FT.SUGGET k gar TRIM", "[gar]")]
    [DataRow("FT.SUGGET k ga WITHPAYLOADS", "[garlic, (nil), Garden, green, gar, (nil)]")]
    [DataRow("FT.SUGGET k gard FUZZY", "[warden, Garden, garlic, gar]")]
    [DataRow("FT.SUGGET k ''", "[warden, garlic, Garden, gar]")]
    [DataRow("FT.SUGGET k x", "[]")]
    [DataRow("FT.SUGGET none x", "[]")]
    [DataRow("FT.SUGGET k x MAX 0", "(error) ERR MAX needs a positive integer")]
    [DataRow("FT.SUGGET k x MAX", "(error) ERR MAX needs a positive integer")]
    [DataRow("FT.SUGGET k x NEAR", "(error) Unrecognized argument: NEAR")]
    [DataRow("FT.SUGADD k x one", "(error) ERR invalid score")]
    [DataRow("FT.SUGADD k x inf", "(error) ERR invalid score")]
    [DataRow("FT.SUGADD k x 1 PAYLOAD", "(error) Invalid payload: Expected an argument, but none provided")]
    [DataRow("FT.SUGADD k '' 1", "(error) ERR a suggestion must be UTF-8 of 1 to 255 characters")]
    [DataRow("FT.SUGADD text x 1", "(error) WRONGTYPE Operation against a key holding the wrong kind of value")]
    [DataRow("FT.SUGDEL k garden", "0")]
    [DataRow("FT.SUGLEN none", "0")]
    [DataRow("TYPE k", "trietype0")]
    public void Command_ThatChangesNothing_Replies(string command, string reply)
    {
        Assert.AreEqual(reply, Show(command));
        Assert.AreEqual("4", Show("FT.SUGLEN k"));
    }

    [TestMethod]
    public void Add_ChangesTheScore_AndKeepsThePayloadUntilTheDelete()
    {
        Assert.AreEqual("4", Show("FT.SUGADD k Garden 1.5 INCR"));
        Assert.AreEqual("[Garden, 5.5, green]", Show("FT.SUGGET k garden WITHSCORES WITHPAYLOADS"));
        Given("FT.SUGADD k Garden 2");
        Assert.AreEqual("[Garden, 2, green]", Show("FT.SUGGET k garden WITHSCORES WITHPAYLOADS"));
        Assert.AreEqual("1", Show("FT.SUGDEL k Garden"));
        Given("FT.SUGADD k Garden 3 INCR");
        Assert.AreEqual("[Garden, 3, (nil)]", Show("FT.SUGGET k garden WITHSCORES WITHPAYLOADS"));
        Given("FT.SUGDEL k Garden", "FT.SUGDEL k garlic", "FT.SUGDEL k gar", "FT.SUGDEL k warden");
        Assert.AreEqual("0", Show("EXISTS k"));
    }

    [TestMethod]
    public void Dump_IsRestored()
    {
        Given("FT.SUGADD k Garden 0.1 INCR");
        string dump = Run("DUMP k");
        Assert.AreEqual(Resp.Ok, Keyspace.Connection.RunArguments("RESTORE", "copy", "0", dump[(dump.IndexOf('\n', StringComparison.Ordinal) + 1)..^2]));
        Assert.AreEqual(Run("FT.SUGGET k '' WITHSCORES WITHPAYLOADS"), Run("FT.SUGGET copy '' WITHSCORES WITHPAYLOADS"));
    }

    [TestMethod]
    public void Fuzzy_RandomWords_FindsWhatTryingEveryEditFinds()
    {
        const string Letters = "abcd";
        var random = new Random(1);
        string draw(int lengthMax) => new(random.GetItems(Letters.AsSpan(), random.Next(1, lengthMax + 1)));
        string[] words = [.. Enumerable.Range(0, 300).Select(_ => draw(7)).Distinct()];
        Given([.. words.Select(static word => $"FT.SUGADD words {word} 1")]);
        for (int round = 0; round < 100; round++)
        {
            string prefix = draw(6);
            string[] edits =
            [
                .. from at in Enumerable.Range(0, prefix.Length)
                   from letter in Letters
                   from edit in (string[])[prefix.Remove(at, 1), prefix.Insert(at, $"{letter}"), prefix.Remove(at, 1).Insert(at, $"{letter}")]
                   select edit,
            ];
            CollectionAssert.AreEquivalent(
                Array.FindAll(words, word => edits.Any(edit => word.StartsWith(edit, StringComparison.Ordinal))),
                Show($"FT.SUGGET words {prefix} FUZZY MAX 1000").Trim('[', ']').Split(", ", StringSplitOptions.RemoveEmptyEntries),
                prefix);
        }
    }

    private string Show(string command) => RespValue.Parse(System.Text.Encoding.Latin1.GetBytes(Run(command))).ToString();
}
