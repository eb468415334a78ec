using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A peer's write arrives while a transaction is staged.</summary>
[TestClass]
public sealed class StagedConflictTests
{
    [TestMethod]
    public async Task Transaction_WhoseKeyAPeerChanges_StartsAgainAtItsNextRead()
    {
        await using var sites = new Sites(2);
        sites.A.Run("ZADD z " + string.Join(' ', Enumerable.Range(0, 600).Select(static i => $"{i} m{i}")));
        sites.PullAll();
        sites.B.Run("ZREMRANGEBYSCORE z 100 299");
        int ends = 0;
        sites.A.Modules.AddCommands(Command("OVERFLOW", static call => _ = call.TryRunInSlices() || call.IsSliced ? 0 : throw new InsufficientMemoryException()));
        sites.A.Modules.AddCommands(Command("PULL", _ => Sites.Pull(sites.A, sites.B)));
        sites.A.Modules.AddCommands(Command("END", _ => ends++));

        string reply = sites.A.Connection.RunTransaction(
            "OVERFLOW z; ZREMRANGEBYSCORE z 2 597; PULL z; ZRANGEBYSCORE z 1 598; END z".Split("; ").Select(static line => line.Split(' ')));

        Assert.AreEqual($"*5\r\n+OK\r\n:396\r\n+OK\r\n{Resp.Bulks("m1", "m598")}+OK\r\n", reply);
        Assert.AreEqual(1, ends);
    }

    private static CommandSpec Command(string name, Action<KeyspaceCall> run) => new(name, 2, CommandFlags.Write, KeySpec.One, (in CommandCall call) =>
    {
        run(call.Keyspace);
        return Reply.Ok;
    });
}
