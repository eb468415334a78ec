using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>Which writes run on the coordinator of their key.</summary>
[TestClass]
public sealed class RoutedCallTests
{
    private static readonly ModuleTable Table = new(ModuleSet.Create());

    [TestMethod]
    [DataRow("HSETEX h FNX FIELDS 1 a 1", true)]
    [DataRow("HSETEX h FIELDS 1 a 1 xx", true)]
    [DataRow("HSETEX h EX 1 FIELDS 1 nx fxx", false)]
    [DataRow("HSETEX h FIELDS 9223372036854775807 a 1", false)]
    [DataRow("XADD s IDMPAUTO p * f v", true)]
    [DataRow("XADD s MAXLEN 1 ACKED * f v", true)]
    [DataRow("XADD s MAXLEN 1 * ACKED v", false)]
    [DataRow("XTRIM s MINID 1 DELREF", true)]
    [DataRow("XTRIM s MINID 1 KEEPREF", false)]
    [DataRow("XADD s NOMKSTREAM * f v", true)]
    [DataRow("ZADD z 1 a", false)]
    [DataRow("ZADD z CH 1 a", false)]
    [DataRow("ZADD z NX 1 a", true)]
    [DataRow("ZADD z XX CH 1 a", true)]
    [DataRow("ZADD z GT 1 a", true)]
    [DataRow("ZADD z LT 1 a", true)]
    [DataRow("ZADD z INCR 1 a", true)]
    [DataRow("GEOADD z CH 1 1 a", false)]
    [DataRow("GEOADD z NX 1 1 a", true)]
    [DataRow("EXPIRE k 1", false)]
    [DataRow("PEXPIREAT k 1 GT", true)]
    [DataRow("HEXPIRE h 1 FIELDS 1 nx", false)]
    [DataRow("HEXPIRE h 1 NX FIELDS 1 a", true)]
    [DataRow("HEXPIRE h 1 FIELDS 1 a GT", true)]
    [DataRow("RESTORE k 0 v", true)]
    [DataRow("RESTORE k 0 v REPLACE", false)]
    [DataRow("BF.INSERT f ITEMS nocreate", false)]
    [DataRow("CF.INSERT f CAPACITY 9 NOCREATE ITEMS a", true)]
    [DataRow("RPUSHX l a", true)]
    [DataRow("LINSERT l BEFORE a b", true)]
    [DataRow("CF.ADDNX f a", true)]
    [DataRow("SET k v KEEPTTL", false)]
    [DataRow("MSET k v", false)]
    [DataRow("HSET h f v", false)]
    [DataRow("SADD s a", false)]
    [DataRow("RPUSH l a", false)]
    [DataRow("TS.ADD t * 1", false)]
    [DataRow("PFADD p a", false)]
    [DataRow("DEL k", false)]
    public void Call_ThatLooksFirst_IsRouted(string line, bool isRouted)
    {
        string[] words = line.Split(' ');
        ArgumentRange[] ranges = [.. words.Select((word, i) => new ArgumentRange(string.Concat(words[..i]).Length, word.Length))];
        var args = new CommandArgs(Encoding.ASCII.GetBytes(string.Concat(words)), ranges);
        CommandRouting? routing = Table.Commands.Single(row => row.Name == words[0]).Routing;
        Assert.AreEqual(isRouted, routing?.AppliesTo(args) == true);
    }

    [TestMethod]
    public void Write_IsCoordinated_UnlessItDeclaresOtherwise()
    {
        var write = new CommandSpec("W", 2, CommandFlags.Write, KeySpec.One, static (in _) => Reply.Ok);
        Assert.AreSame(CommandRouting.Always, write.Routing);
        Assert.IsNull(write.Plain().Routing);
        Assert.IsNull(write.Blind().Routing);
        Assert.AreSame(CommandRouting.Counter, write.Routed(CommandRouting.Counter).Blind().Routing);
    }
}
