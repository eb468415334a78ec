using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Json;

/// <summary>What another module reads through <see cref="KeyType.Documents"/>.</summary>
[TestClass]
public sealed class JsonDocumentsTests
{
    private static DocumentForm Form => JsonKey.Type.Documents!;

    [TestMethod]
    [DataRow("k $.a[*]", "1 {\"b\":\"x\"} [] 2.5")]
    [DataRow("k a[1].b", "\"x\"")]
    [DataRow("k $", "{\"a\":[1,{\"b\":\"x\"},[],2.5]}")]
    [DataRow("k .missing", "")]
    [DataRow("none $", "")]
    [DataRow("text $", "")]
    [DataRow("deep $..*..*..*..*..*", "the JSON path matches more than 1000000 values")]
    public async Task Select_ReturnsTheTextOfEachMatch(string arguments, string expected)
    {
        await using var keyspace = new KeyspaceRunner(new RunnerSettings(), new SortedStore(), [.. ModuleSet.Create(), new Reader()]);
        keyspace.Run("JSON.SET k $ '{\"a\": [1, {\"b\": \"x\"}, []]}'");
        keyspace.Run("JSON.ARRAPPEND k $.a 2.5");
        keyspace.Run($"JSON.SET deep $ {new string('[', 100)}{new string(']', 100)}");
        keyspace.Run("SET text 1");
        Assert.AreEqual($"${expected.Length}\r\n{expected}\r\n", keyspace.Run($"MATCHES {arguments}"));
    }

    [TestMethod]
    [DataRow("$", true)]
    [DataRow("a.b[-1]", true)]
    [DataRow("$.a[*]", false)]
    [DataRow("$..a", false)]
    [DataRow("$[0,1]", false)]
    public void IsSingle_HoldsForNamesAndIndexes(string path, bool isSingle) => Assert.AreEqual(isSingle, Form.Compile(Encoding.UTF8.GetBytes(path)).IsSingle);

    [TestMethod]
    [DataRow("$.a[")]
    [DataRow("a[")]
    public void Compile_InvalidPath_Throws(string path) =>
        Assert.StartsWith("invalid JSON path", Assert.ThrowsExactly<FormatException>(() => Form.Compile(Encoding.UTF8.GetBytes(path))).Message);

    private sealed class Reader : IModule
    {
        public string Name => "reader";

        public void Register(IModuleRegistry registry) => registry.AddCommands(new CommandSpec("MATCHES", 3, CommandFlags.ReadOnly, KeySpec.One, Matches));

        private static Reply Matches(in CommandCall call)
        {
            try
            {
                List<byte[]> matches = Form.Compile(call.Args[2]).Select(call.Open(call.Args[1]));
                return Reply.Bulk(Encoding.UTF8.GetBytes(string.Join(' ', matches.Select(static match => Encoding.UTF8.GetString(match)))));
            }
            catch (FormatException e)
            {
                return Reply.Bulk(Encoding.UTF8.GetBytes(e.Message));
            }
        }
    }
}
