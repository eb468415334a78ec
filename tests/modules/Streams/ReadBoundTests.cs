using Marekvs.Testing;
using static Marekvs.Modules.Tests.Streams.StreamReading;

namespace Marekvs.Modules.Tests.Streams;

[TestClass]
public sealed class ReadBoundTests : CommandTests
{
    [TestInitialize]
    public void Fill() => Given(
        "XADD s 1 f v", "XADD s 2 f v", "XADD t 3 f v", "XADD t 4 f v", "XGROUP CREATE s g 0", "XGROUP CREATE t g 0");

    [TestMethod]
    public void MaxCount_SeveralStreams_AreFilledInOrder()
    {
        Expect(Resp.Array(Of("t", 3, 4), Of("s", 1)), "XREAD MAXCOUNT 3 STREAMS t s 0 0");
        Expect(Resp.Array(Of("s", 1), Of("t", 3)), "XREAD COUNT 1 MAXCOUNT 3 STREAMS s t 0 0");
    }

    [TestMethod]
    public void MaxSize_AnyBound_HoldsToTheByteButForTheFirstEntry()
    {
        string three = Resp.Array(Of("s", 1, 2), Of("t", 3));
        Expect(three, $"XREAD MAXSIZE {three.Length} STREAMS s t 0 0");
        Expect(Resp.Array(Of("s", 1, 2)), $"XREAD MAXSIZE {three.Length - 1} STREAMS s t 0 0");
        Expect(Resp.Array(Of("s", 1)), "XREAD MAXSIZE 1 STREAMS s t 0 0");
    }

    [TestMethod]
    [DataRow("MAXCOUNT 1")]
    [DataRow("MAXSIZE 1")]
    public void Xreadgroup_WhatIsLeftOut_IsNotDelivered(string bound)
    {
        Expect(Resp.Array(Of("s", 1)), $"XREADGROUP GROUP g a {bound} STREAMS s t > >");
        Expect(Resp.Array(Of("s", 2), Of("t", 3, 4)), "XREADGROUP GROUP g a STREAMS s t > >");
        Expect(Resp.Array(Of("s", 1)), $"XREADGROUP GROUP g a {bound} STREAMS s t 0 0");
        Given($"XREADGROUP GROUP g b {bound} CLAIM 0 STREAMS t s > >");
        Expect(Resp.Array(Of("s"), Of("t", 3)), "XREADGROUP GROUP g b STREAMS s t 0 0");
    }

    [TestMethod]
    [DataRow("MAXCOUNT 0", "MAXCOUNT must be a positive integer")]
    [DataRow("MAXSIZE -1", "MAXSIZE must be a positive integer")]
    [DataRow("MAXCOUNT 1 COUNT 2", "MAXCOUNT must be greater than or equal to COUNT")]
    [DataRow("CLAIM 1", "The CLAIM option is only supported by XREADGROUP. You called XREAD instead.")]
    public void Xread_WrongOption_IsRefused(string options, string error) =>
        Expect(Resp.Error($"ERR {error}"), $"XREAD {options} STREAMS s 0");

    private static string Of(string key, params int[] ids) => Stream(key, [.. ids.Select(id => Entry($"{id}-0", "f", "v"))]);
}
