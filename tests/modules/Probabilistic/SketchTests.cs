using System.Text;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Tests.Probabilistic;

/// <summary>What the tests of the five families share.</summary>
public abstract class SketchTests : CommandTests
{
    protected static string Items(int from, int count, string suffix = "") => string.Join(' ', Enumerable.Range(from, count).Select(number => $"item{number}{suffix}"));

    protected static string Bytes(string hex) => Encoding.Latin1.GetString(Convert.FromHexString(hex));

    protected static RespValue Parse(string reply) => RespValue.Parse(Encoding.Latin1.GetBytes(reply));

    protected static string Binary(RespValue value) => Encoding.Latin1.GetString(value.Bytes.Span);

    protected RespValue Read(string line) => Parse(Run(line));

    protected string Send(params string[] arguments) => Keyspace.Connection.RunArguments(arguments);

    /// <summary>Compares with the short form of a reply, such as <c>[a, 1]</c>.</summary>
    protected void Shows(string expected, string line) => Assert.AreEqual(expected, Read(line).ToString(), line);

    protected void Refuses(string error, string line) => Assert.StartsWith($"-{error}", Run(line), line);

    /// <summary>The iterators and chunks that SCANDUMP returns.</summary>
    protected List<(string Iterator, string Chunk)> ScanDump(string family, string key)
    {
        List<(string Iterator, string Chunk)> chunks = [];
        for (string iterator = "0"; Read($"{family}.SCANDUMP {key} {iterator}").Items is [{ Number: not 0 } next, var chunk];)
        {
            chunks.Add((iterator = next.Text!, Binary(chunk)));
        }

        return chunks;
    }
}
