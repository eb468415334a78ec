using System.Text;
using Marekvs.Host.Settings;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Settings;

/// <summary>The configuration as editors save it.</summary>
[TestClass]
public sealed class SavedFormTests : IDisposable
{
    private const string Text = """
        {
        	// für alle
        	"modules": ["keys"],
        	"listen": { "password": "gehe\u0069m ü" },
        }
        """;

    private readonly TemporaryDirectory _directory = new();

    private string FilePath => _directory.Combine("modules.json");

    public void Dispose() => _directory.Dispose();

    [TestMethod]
    [DataRow("utf-8", false, "\n")]
    [DataRow("utf-8", true, "\r\n")]
    [DataRow("utf-16", true, "\r\n")]
    [DataRow("utf-16", false, "\n")]
    [DataRow("utf-16BE", true, "\n")]
    [DataRow("utf-16BE", false, "\r\n")]
    public void File_SavedInAnyForm_IsReadAndKeepsIt(string encoding, bool hasMark, string lineEnd)
    {
        var form = Encoding.GetEncoding(encoding);
        byte[] mark = hasMark ? form.GetPreamble() : [];
        string text = Text.Replace("\n", lineEnd, StringComparison.Ordinal);
        File.WriteAllBytes(FilePath, [.. mark, .. form.GetBytes(text)]);
        Assert.AreEqual("geheim ü", Read().Get(SettingTable.Password));

        ConfigFile.Write(FilePath, [KeyValuePair.Create<Setting, string>(SettingTable.IdleSeconds, "5")]);

        Assert.AreEqual(5, Read().Get(SettingTable.IdleSeconds));
        string expected = text.Replace(
            $"}},{lineEnd}}}", $"}},{lineEnd}\t\"limits\": {{ \"idleSeconds\": 5 }}{lineEnd}}}", StringComparison.Ordinal);
        CollectionAssert.AreEqual((byte[])[.. mark, .. form.GetBytes(expected)], File.ReadAllBytes(FilePath));
    }

    [TestMethod]
    public void File_OfALegacyCodePage_IsAMistakeThatNamesTheLine()
    {
        File.WriteAllBytes(FilePath, Encoding.Latin1.GetBytes("{\n  \"listen\": { \"password\": \"geheim ü\" }\n}"));
        List<string> mistakes = [];

        SettingsReader.Read(FilePath, new Dictionary<string, string>(), mistakes);

        Assert.AreEqual($"{FilePath} has invalid UTF-8 in line 2; save it as UTF-8", mistakes.Single());
    }

    [TestMethod]
    public void File_CutWithinACharacter_IsAMistake()
    {
        File.WriteAllBytes(FilePath, [0xFF, 0xFE, (byte)'{', 0, (byte)'}']);
        List<string> mistakes = [];

        SettingsReader.Read(FilePath, new Dictionary<string, string>(), mistakes);

        Assert.Contains("save it as UTF-8", mistakes.Single());
    }

    [TestMethod]
    public void Password_OfAnotherCodePage_IsAMistake()
    {
        File.WriteAllText(FilePath, "{}");
        List<string> mistakes = [];

        // What the runtime makes of such bytes in the environment.
        SettingsReader.Read(FilePath, new Dictionary<string, string> { ["MAREKVS_REQUIREPASS"] = "gehe\uFFFDm" }, mistakes);

        Assert.AreEqual("MAREKVS_REQUIREPASS has invalid UTF-8", mistakes.Single());
    }

    [TestMethod]
    public async Task ConfigSet_NoText_IsRefused()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();

        Assert.AreEqual(
            "-ERR CONFIG SET failed (possibly related to argument 'requirepass') - argument must be UTF-8 text\r\n",
            client.Run("CONFIG SET requirepass \"\\xff\""));
        Assert.AreEqual("+PONG\r\n", node.Connect().Run("PING"));
    }

    private NodeSettings Read()
    {
        List<string> mistakes = [];
        NodeSettings read = SettingsReader.Read(FilePath, new Dictionary<string, string>(), mistakes);
        Assert.IsEmpty(mistakes, string.Join('\n', mistakes));
        return read;
    }
}
