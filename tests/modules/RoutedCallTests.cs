using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>Commands that run at the owner of their key only with some options.</summary>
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
    public void Call_ThatLooksFirst_IsRouted(string line, bool isRouted)
    {
        string[] words = line.Split(' ');
        ArgumentRange[] ranges = [.. words.Select((word, i) => new ArgumentRange(string.Concat(words[..i]).Length, word.Length))];
        var args = new CommandArgs(Encoding.ASCII.GetBytes(string.Concat(words)), ranges);
        Assert.AreEqual(isRouted, Table.Commands.Single(row => row.Name == words[0]).Routing!.AppliesTo(args));
    }
}
