using Marekvs.Abstractions.Resp;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Json;

/// <summary>Replies as Redis documents them. In these tests, ` stands for a double quote.</summary>
[TestClass]
[Covers(
    "JSON.ARRAPPEND", "JSON.ARRINDEX", "JSON.ARRINSERT", "JSON.ARRLEN", "JSON.ARRPOP", "JSON.ARRTRIM", "JSON.CLEAR", "JSON.DEBUG|HELP",
    "JSON.DEBUG|MEMORY", "JSON.DEL", "JSON.FORGET", "JSON.GET", "JSON.MERGE", "JSON.MGET", "JSON.MSET", "JSON.NUMINCRBY", "JSON.NUMMULTBY",
    "JSON.NUMPOWBY", "JSON.OBJKEYS", "JSON.OBJLEN", "JSON.RESP", "JSON.SET", "JSON.STRAPPEND", "JSON.STRLEN", "JSON.TOGGLE", "JSON.TYPE")]
public sealed class JsonCommandTests : CommandTests
{
    private const string Document = "{`z`:1,`a`:[1,2,3],`o`:{`a`:`hi`,`t`:true},`f`:1.5}";

    [TestInitialize]
    public void SetDocument() => Given(Quoted($"JSON.SET k $ '{Document}'"), "SET text 1");

    [TestMethod]
    [DataRow("JSON.GET k", Document)]
    [DataRow("JSON.GET k $..a", "[[1,2,3],`hi`]")]
    [DataRow("JSON.GET k o.a", "`hi`")]
    [DataRow("JSON.GET k z .a[-1]", "{`z`:1,`.a[-1]`:3}")]
    [DataRow("JSON.GET k z $.x", "{`z`:[1],`$.x`:[]}")]
    [DataRow("JSON.GET k INDENT _ NEWLINE / SPACE ~ $.o", "[/_{/__`a`:~`hi`,/__`t`:~true/_}/]")]
    [DataRow("JSON.GET k .x", "(error) ERR Path '$.x' does not exist")]
    [DataRow("JSON.GET none", "(nil)")]
    [DataRow("JSON.GET text", "(error) WRONGTYPE Existing key has wrong Redis type")]
    [DataRow("JSON.GET k z z", "{`z`:1}")]
    [DataRow("JSON.GET k ''", "(error) ERR invalid JSON path: expected a member name at offset 2")]
    [DataRow("JSON.GET k FORMAT EXPAND $", "(error) ERR FORMAT is not supported on RESP2")]
    [DataRow("JSON.GET k FORMAT XML $", "(error) ERR wrong reply format")]
    [DataRow("JSON.GET k 'z + 1' f", "{`z + 1`:[2],`f`:1.5}")]
    [DataRow("JSON.RESP k $.o~", "[a, t]")]
    [DataRow("JSON.DEL k $.a.first()", "(error) ERR invalid JSON path: only JSON.GET, JSON.MGET and JSON.RESP can compute values")]
    [DataRow("JSON.ARRLEN k z", "(error) ERR Path '$.z' does not exist or not an array")]
    [DataRow("JSON.OBJKEYS k z", "(error) ERR Path '$.z' does not exist or not an object")]
    [DataRow("JSON.OBJLEN none $", "(error) ERR Path '$' does not exist or not an object")]
    [DataRow("JSON.MSET k $.x.y 2", "(nil)")]
    [DataRow("JSON.MGET k none text $.z", "[[1], (nil), (nil)]")]
    [DataRow("JSON.MGET k k .x", "[(nil), (nil)]")]
    [DataRow("JSON.TYPE k $.*", "[integer, array, object, number]")]
    [DataRow("JSON.TYPE k .x", "(nil)")]
    [DataRow("JSON.STRLEN k $..a", "[(nil), 2]")]
    [DataRow("JSON.STRLEN k z", "(error) WRONGTYPE wrong type of path value - expected string but found integer")]
    [DataRow("JSON.ARRLEN k $..a", "[3, (nil)]")]
    [DataRow("JSON.ARRLEN none", "(nil)")]
    [DataRow("JSON.OBJLEN k", "4")]
    [DataRow("JSON.OBJKEYS k", "[z, a, o, f]")]
    [DataRow("JSON.ARRINDEX k $..a 3", "[2, (nil)]")]
    [DataRow("JSON.ARRINDEX k a 3 0 -1", "-1")]
    [DataRow("JSON.ARRINDEX k a 1 1", "-1")]
    [DataRow("JSON.RESP k", "[{, z, 1, a, [[, 1, 2, 3], o, [{, a, hi, t, true], f, 1.5]")]
    [DataRow("JSON.DEBUG MEMORY k $.o.a", "[4]")]
    [DataRow("JSON.SET k $.z 2 NX", "(nil)")]
    [DataRow("JSON.SET k $.x 2 XX", "(nil)")]
    [DataRow("JSON.SET k $.x.y 2", "(nil)")]
    [DataRow("JSON.SET k $..x 2", "(error) ERR wrong static path")]
    [DataRow("JSON.SET k $.a[3] 2", "(error) ERR array index out of range")]
    [DataRow("JSON.SET k $ [1,]", "(error) ERR invalid JSON: syntax error at offset 3")]
    [DataRow("JSON.SET k $ [1e39] FPHA FP32", "(error) ERR value out of range for the FPHA type")]
    [DataRow("JSON.MSET k $.z 2 none $.a 1", "(error) ERR new objects must be created at the root")]
    [DataRow("JSON.ARRINSERT k $.a 4 0", "(error) ERR index out of bounds")]
    [DataRow("JSON.ARRAPPEND k z 0", "(error) ERR Path '$.z' does not exist or not an array")]
    [DataRow("JSON.NUMMULTBY k $.f 1.7e308", "(error) ERR result is not a number")]
    [DataRow("JSON.NUMINCRBY k $.z 9223372036854775807", "(error) ERR numeric overflow")]
    [DataRow("JSON.TOGGLE none $", "(error) ERR could not perform this operation on a key that doesn't exist")]
    [DataRow("JSON.DEL k $.x", "0")]
    [DataRow("TYPE k", "ReJSON-RL")]
    public void Command_ThatChangesNothing_Replies(string command, string reply)
    {
        Assert.AreEqual(Quoted(reply), Show(command));
        Assert.AreEqual(Quoted(Document), Show("JSON.GET k"));
        Assert.IsEmpty(Keyspace.TakeEvents().Where(static raised => raised.Contains("json.", StringComparison.Ordinal)));
    }

    [TestMethod]
    [DataRow("JSON.SET k $..a 0", "OK", ".", "{`z`:1,`a`:0,`o`:{`a`:0,`t`:true},`f`:1.5}")]
    [DataRow("JSON.SET k o.b [] NX", "OK", "o", "{`a`:`hi`,`t`:true,`b`:[]}")]
    [DataRow("JSON.SET k . '{`b`:1,`a`:2,`b`:3}'", "OK", ".", "{`b`:3,`a`:2}")]
    [DataRow("JSON.SET k . [1.0,-0,1e16,1e15,1e-5,1.5e-7,18446744073709551615]", "OK", ".", "[1.0,-0.0,1e16,1000000000000000.0,0.00001,1.5e-7,18446744073709551615]")]
    [DataRow("JSON.SET k . '`\\u0001\\n\\/\\u00e9`'", "OK", ".", "`\\u0001\\n/é`")]
    [DataRow("JSON.SET k . [[1,0.3],[257]] FPHA BF16", "OK", ".", "[[1.0,0.3],[257]]")]
    [DataRow("JSON.SET k . [0.123456,2049.0] FPHA FP16", "OK", ".", "[0.1235,2048.0]")]
    [DataRow("JSON.NUMINCRBY k a[0] 9223372036854775808", "9223372036854775809", "a[0]", "9223372036854775809")]
    [DataRow("JSON.NUMINCRBY k z 9223372036854775808", "9.223372036854776e18", "z", "9.223372036854776e18")]
    [DataRow("JSON.MERGE k '$..[`o`,`a`]' '{`x`:1}'", "OK", "o", "{`a`:{`x`:1},`t`:true,`x`:1}")]
    [DataRow("JSON.MSET k $.o {} k $.o.x 1 other . 2", "OK", "o", "{`x`:1}")]
    [DataRow("JSON.MERGE k $ '{`z`:null,`a`:[],`o`:{`a`:null,`n`:{`x`:null}}}'", "OK", ".", "{`a`:[],`o`:{`t`:true,`n`:{}},`f`:1.5}")]
    [DataRow("JSON.DEL k $..*", "4", ".", "{}")]
    [DataRow("JSON.FORGET k $.a[0,2,0]", "2", "a", "[2]")]
    [DataRow("JSON.DEL k", "1", ".", "(nil)")]
    [DataRow("JSON.CLEAR k $.*", "4", ".", "{`z`:0,`a`:[],`o`:{},`f`:0}")]
    [DataRow("JSON.TOGGLE k $.o.*", "[(nil), 0]", "o.t", "false")]
    [DataRow("JSON.TOGGLE k o.t", "false", "o.t", "false")]
    [DataRow("JSON.STRAPPEND k $..a '`!`'", "[(nil), 3]", "o.a", "`hi!`")]
    [DataRow("JSON.NUMINCRBY k $.* 2", "[3,null,null,3.5]", "z", "3")]
    [DataRow("JSON.NUMMULTBY k f 2", "3.0", "f", "3.0")]
    [DataRow("JSON.NUMPOWBY k a[2] 39", "4052555153018976267", "a[2]", "4052555153018976267")]
    [DataRow("JSON.ARRAPPEND k $..a 4 null", "[5, (nil)]", "a", "[1,2,3,4,null]")]
    [DataRow("JSON.ARRINSERT k a -1 8 9", "5", "a", "[1,2,8,9,3]")]
    [DataRow("JSON.ARRPOP k a", "3", "a", "[1,2]")]
    [DataRow("JSON.ARRPOP k $.a -9", "[1]", "a", "[2,3]")]
    [DataRow("JSON.ARRTRIM k $.a 1 1", "[1]", "a", "[2]")]
    [DataRow("JSON.ARRTRIM k a 3 9", "0", "a", "[]")]
    public void Write_Replies_ChangesTheDocument_AndNotifies(string command, string reply, string path, string value)
    {
        Assert.AreEqual(Quoted(reply), Show(command));
        string name = command.Split(' ')[0].Replace("FORGET", "DEL", StringComparison.Ordinal).ToLowerInvariant();
        Assert.Contains(name, string.Join(' ', Keyspace.TakeEvents()));
        Assert.AreEqual(Quoted(value), Show($"JSON.GET k {path}"));
    }

    [TestMethod]
    [DataRow("$[1:].n", "[2,3]")]
    [DataRow("$[::2]['n',`x`]", "[1,3]")]
    [DataRow("$.[?(@.n>1&&@.n<=2.0)].n", "[2]")]
    [DataRow("$[?@.s=='b c' || !(@.t)].n", "[2,3]")]
    [DataRow("$[?(@.s =~ `(?i)^A\\d`)].n", "[1]")]
    [DataRow("$[?(@.n != $[0].n)].n", "[2,3]")]
    [DataRow("$[?(@.t == [1,2])].n", "[1]")]
    [DataRow("$[?(@.t[?(@>1)])].n", "[1]")]
    [DataRow("$[?(@.n in [1,3] && @.s nin ['a1'])].n", "[3]")]
    [DataRow("$[?(@.t subsetof [1,2,3] && @.t anyof [2] && @.t noneof [3] && @.t size 2)].n", "[1]")]
    [DataRow("$[?(@.t empty true)].n", "[2]")]
    [DataRow("$[?(@.n * 2 + 1 == 7 - count(@.x))].n", "[3]")]
    [DataRow("$[?(length(@.s) == 3 && match(@.s, 'b.*') && search(@.s, 'c'))].n", "[2]")]
    [DataRow("$[?(-@.n == floor(-1.5) || abs(@.n - 5) == ceiling(1.2))].n", "[2,3]")]
    [DataRow("$[?(concat(@.s, '-', @.s) == 'a1-a1' && sum(@.t) == 3 && @.t.last() == index(@.t, -1))].n", "[1]")]
    [DataRow("($[0].t.max() + min($[0].t)) * avg($[0].t) - $[0].t.stddev()", "[4.0]")]
    [DataRow("-$[2].n", "[-3]")]
    [DataRow("$[1:].keys().length()", "[4]")]
    [DataRow("$[0].t.append($[2])", "[1,2,{\"n\":3}]")]
    [DataRow("$[*].s.length()", "[]")]
    [DataRow("$[0].size()", "(error) ERR invalid JSON path: expected a function at offset 5")]
    [DataRow("$[?(@.n == )]", "(error) ERR invalid JSON path: expected a path or a value at offset 11")]
    public void Path_Selects(string path, string matches)
    {
        Given(Quoted("JSON.SET k $ '[{`n`:1,`s`:`a1`,`t`:[1,2]},{`n`:2,`s`:`b c`,`t`:[]},{`n`:3}]'"));
        Assert.AreEqual(matches, Parse(Keyspace.Connection.RunArguments("JSON.GET", "k", Quoted(path))));
    }

    [TestMethod]
    public void Resp3_HasItsOwnShapes()
    {
        Assert.AreEqual("*4\r\n:2\r\n_\r\n_\r\n,2.5\r\n", Keyspace.Run3("JSON.NUMINCRBY k $.* 1"));
        Assert.AreEqual(Resp.Array(Resp.Bulks("integer")), Keyspace.Run3("JSON.TYPE k $.z"));
        Assert.AreEqual(Resp.Bulks("object"), Keyspace.Run3("JSON.TYPE k"));
        Assert.AreEqual("*1\r\n*1\r\n%2\r\n$1\r\na\r\n$2\r\nhi\r\n$1\r\nt\r\n#t\r\n", Keyspace.Run3("JSON.GET k FORMAT EXPAND $.o"));
        Assert.AreEqual("*2\r\n*1\r\n$7\r\n[1,2,3]\r\n*1\r\n:2\r\n", Keyspace.Run3("JSON.GET k FORMAT EXPAND1 $.a $.z"));
        Assert.AreEqual("*1\r\n:1\r\n", Keyspace.Run3("JSON.ARRPOP k FORMAT EXPAND $.a 0"));
        Assert.Contains("MEMORY", Keyspace.Run3("JSON.DEBUG HELP"));
    }

    [TestMethod]
    public void NestedMatches_AreAllUpdated_AndLeaveNothingBehind()
    {
        Given("JSON.SET k $ [[[1,2],[3,4]]]");
        Assert.AreEqual("[[3], 2, 4, (nil), (nil), (nil), (nil)]", Show("JSON.ARRPOP k $..*"));
        Assert.AreEqual("[[[1]]]", Show("JSON.GET k"));
    }

    [TestMethod]
    public void Document_KeepsItsExpiry_AndWorksInScriptsAndCopies()
    {
        Given("EXPIRE k 100", "JSON.SET k $ [0]", "JSON.ARRAPPEND k $ 1", "COPY k c", "RENAME c r", "JSON.ARRINSERT r $ 1 5");
        Assert.AreEqual("[0,5,1,2]", Show("EVAL `redis.call('JSON.ARRAPPEND', KEYS[1], '.', 2) return redis.call('JSON.GET', KEYS[1])` 1 r"));
        Assert.AreEqual(("[0,1]", "100", "100"), (Show("JSON.GET k"), Show("TTL k"), Show("TTL r")));
        Keyspace.Advance(100_001);
        Assert.AreEqual("(nil)", Show("JSON.GET k"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void Limits_AreReported()
    {
        Given($"JSON.SET k $ {new string('[', 128)}{new string(']', 128)}");
        Assert.Contains("128 levels", Run($"JSON.SET k $ {new string('[', 100_000)}"));
        Assert.Contains("128 levels", Run($"JSON.ARRAPPEND k ${string.Concat(Enumerable.Repeat("[0]", 127))} []"));
        Assert.Contains("more than 65536 bytes", Run($"JSON.GET k {new string('a', 70_000)}"));
        Assert.Contains("more than 512 selectors", Run($"JSON.GET k $[?{new string('!', 5000)}@]"));
        Assert.Contains("more than 16 levels", Run($"JSON.GET k $[?{new string('(', 5000)}"));
        Assert.Contains("more than 512 selectors", Run($"JSON.GET k {new string('-', 5000)}$.a"));
        Assert.Contains("more than 512 selectors", Run($"JSON.GET k ${string.Concat(Enumerable.Repeat(".keys()", 5000))}"));
        Assert.Contains("matches more than", Run("JSON.TYPE k $..*..*..*..*..*"));
        Assert.Contains("visits more than", Run("JSON.TYPE k $..*..*..*..*..*..x"));
    }

    private static string Quoted(string text) => text.Replace('`', '"');

    private static string Parse(string reply) => RespValue.Parse(System.Text.Encoding.Latin1.GetBytes(reply)).ToString();

    private string Show(string command) => Parse(Run(Quoted(command)));
}
