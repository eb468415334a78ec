using System.Text;
using Marekvs.Abstractions.Resp;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Search;

internal static class SearchClient
{
    public static readonly string[] Modules = ["keys", "strings", "hashes", "json", "search"];

    public static Task<TestNode> StartAsync(params (string Name, string Value)[] environment) => TestNode.StartAsync(Modules, environment);

    /// <summary>The reply in the short form of <see cref="RespValue.ToString"/>.</summary>
    public static string Ask(this RedisConnection client, string line, params string[] more) =>
        RespValue.Parse(Encoding.Latin1.GetBytes(client.RunArguments([.. CommandLine.Split(line), .. more]))).ToString();

    /// <summary>The sorted keys that match a query of the index <c>i</c>, or the error.</summary>
    public static string Find(this RedisConnection client, string query, string options = "DIALECT 2")
    {
        var reply = RespValue.Parse(Encoding.Latin1.GetBytes(client.RunArguments(["FT.SEARCH", "i", query, "NOCONTENT", .. CommandLine.Split(options)])));
        return reply.Items is { } items ? string.Join(' ', items.Skip(1).Select(key => key.Text).Order(StringComparer.Ordinal)) : reply.ToString();
    }

    public static Task WhenScannedAsync(this RedisConnection client) =>
        Eventually.HoldsAsync("the scan ends", () => client.Ask("FT.INFO i").Contains("indexing, 0, percent_indexed, 1,", StringComparison.Ordinal));

    public static string Utf8(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));
}
