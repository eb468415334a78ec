using System.Globalization;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Following;

/// <summary>The search module's data comes from a Redis master, and goes to replicas.</summary>
[TestClass]
public sealed class SearchExchangeTests
{
    private static readonly string[] Modules = [.. AclNode.Modules, "json", "search"];

    [TestMethod]
    public async Task Replica_GetsSuggestions_AndTheirChanges()
    {
        const string All = "FT.SUGGET k '' WITHSCORES WITHPAYLOADS";
        await using TestNode master = await TestNode.StartAsync(Modules);
        await using TestNode replica = await TestNode.StartAsync(Modules);
        using RedisConnection writer = master.Connect();
        using RedisConnection reader = replica.Connect();
        writer.Do("FT.SUGADD k a 1 PAYLOAD p", "FT.SUGADD k b 2 PAYLOAD q", "FT.SUGADD k c 3");
        reader.Do(string.Create(CultureInfo.InvariantCulture, $"REPLICAOF 127.0.0.1 {master.Server.RespEndPoint!.Port}"));
        await Eventually.HoldsAsync("the snapshot has arrived", () => reader.Run(All) == writer.Run(All));
        writer.Do("FT.SUGADD k a 0.5 INCR", "FT.SUGADD k d 4 PAYLOAD r", "FT.SUGDEL k c", "MULTI", "FT.SUGDEL k b", "FT.SUGADD k b 5", "EXEC");
        await Eventually.HoldsAsync("the changes have arrived", () => reader.Run(All) == writer.Run(All));
    }
}
