using System.Text;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Abstractions.Tests.Resp;

[TestClass]
public sealed class RespValueTests
{
    [TestMethod]
    [DataRow("+OK\r\n", "OK")]
    [DataRow("-ERR no\r\n", "(error) ERR no")]
    [DataRow("*-1\r\n", "(nil)")]
    [DataRow("*4\r\n:-7\r\n$-1\r\n*0\r\n$4\r\na\r\nb\r\n", "[-7, (nil), [], a\r\nb]")]
    public void Parse_Reply_GivesItsValue(string reply, string expected) => Assert.AreEqual(expected, Parse(reply).ToString());

    [TestMethod]
    [DataRow("")]
    [DataRow("+OK\r\n+OK\r\n")]
    [DataRow("$3\r\nab\r\n")]
    [DataRow("*2000000000\r\n")]
    [DataRow("%0\r\n")]
    public void Parse_AnythingElse_Throws(string reply) => Assert.ThrowsExactly<FormatException>(() => Parse(reply));

    [TestMethod]
    public void Number_OfSomethingElse_ThrowsWithTheReply()
    {
        Assert.AreEqual(-7, Parse("$2\r\n-7\r\n").Number);
        Assert.Contains("ERR no", Assert.ThrowsExactly<FormatException>(() => Parse("-ERR no\r\n").Number).Message);
    }

    private static RespValue Parse(string reply) => RespValue.Parse(Encoding.UTF8.GetBytes(reply));
}
