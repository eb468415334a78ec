using System.Text;
using Marekvs.Cluster.Coordination;

namespace Marekvs.Host.Tests.Routing;

[TestClass]
public sealed class ReplySumTests
{
    [TestMethod]
    [DataRow(":6\r\n", ":1\r\n", ":2\r\n", ":3\r\n")]
    [DataRow("*0\r\n", "*0\r\n", "*0\r\n")]
    [DataRow("*2\r\n$1\r\na\r\n$2\r\nbb\r\n", "*1\r\n$1\r\na\r\n", "*2\r\n$2\r\nbb\r\n$1\r\na\r\n")]
    [DataRow("*1\r\n$0\r\n\r\n", "*0\r\n", "*1\r\n$0\r\n\r\n")]
    [DataRow(
        "*6\r\n$1\r\na\r\n:3\r\n$2\r\n:7\r\n:5\r\n$1\r\na\r\n:3\r\n",
        "*6\r\n$1\r\na\r\n:1\r\n$2\r\n:7\r\n:0\r\n$1\r\na\r\n:1\r\n",
        "*6\r\n$1\r\na\r\n:2\r\n$2\r\n:7\r\n:5\r\n$1\r\na\r\n:2\r\n")]
    [DataRow("-ERR no\r\n", "-ERR no\r\n", ":1\r\n")]
    [DataRow("+OK\r\n", "-NOTBUSY no\r\n", "-NOTBUSY no\r\n", "+OK\r\n")]
    [DataRow(":1\r\n", ":1\r\n", "-ERR unknown\r\n", "")]
    public void Replies_OfAllNodes_AreOne(string sum, string own, params string[] others)
    {
        var replies = new ReplySum(Encoding.Latin1.GetBytes(own));
        foreach (string other in others)
        {
            replies.Add(Encoding.Latin1.GetBytes(other));
        }

        Assert.AreEqual(sum, Encoding.Latin1.GetString(replies.ToReply(2)));
    }
}
