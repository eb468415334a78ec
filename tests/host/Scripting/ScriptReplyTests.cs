using System.Globalization;
using System.Text;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Scripting;

/// <summary>Scripts that run commands answer byte for byte as redis-server answered them.</summary>
[TestClass]
public sealed class ScriptReplyTests
{
    /// <summary>Stands for a line feed in the list.</summary>
    private const char LineFeed = '␤';

    [TestMethod]
    public async Task Scripts_WithCommands_AnswerAsOnRedis()
    {
        await using TestNode node = await ScriptNode.StartAsync();
        using RedisConnection client = node.Connect();
        var differences = new StringBuilder();
        string list = Path.Combine(AppContext.BaseDirectory, "Scripting", "scripts.tsv");
        foreach (string line in File.ReadLines(list).Skip(1))
        {
            string[] row = line.Split('\t');
            client.Run("FLUSHALL");
            string script = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(row[1].Replace(LineFeed, '\n')));
            string reply = Escape(client.RunArguments("EVAL", script, "0"));
            if (reply != row[2])
            {
                differences.AppendLine(CultureInfo.InvariantCulture, $"{row[1]}\n  is     {reply}\n  not    {row[2]}");
            }
        }

        Assert.AreEqual("", differences.ToString());
    }

    [TestMethod]
    [DataRow("'WAIT', 1, 0", ":0\r\n")]
    [DataRow("'WAITAOF', 0, 1, 0", "*2\r\n:1\r\n:0\r\n")]
    public async Task Wait_InAScript_AnswersAtOnce(string command, string reply)
    {
        await using TestNode node = await ScriptNode.StartAsync();
        using RedisConnection client = node.Connect();

        Assert.AreEqual(reply, client.RunArguments("EVAL", $"return redis.call({command})", "0"));
    }

    private static string Escape(string text)
    {
        var escaped = new StringBuilder();
        foreach (char c in text)
        {
            escaped.Append(c switch
            {
                '\r' => "\\r",
                '\n' => "\\n",
                '\\' => "\\\\",
                < ' ' or > '~' => string.Create(CultureInfo.InvariantCulture, $"\\x{(int)c:x2}"),
                _ => c.ToString(),
            });
        }

        return escaped.ToString();
    }
}
