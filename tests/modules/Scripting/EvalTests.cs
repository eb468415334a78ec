using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Scripting;

[TestClass]
[Covers("EVAL_RO", "EVALSHA", "EVALSHA_RO")]
public sealed class EvalTests : CommandTests
{
    private const string Missing = "-NOSCRIPT No matching script. Please use EVAL.\r\n";

    [TestMethod]
    public void Eval_KeysAndArguments_AreTables()
    {
        Expect(
            "*4\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n:1\r\n",
            "EVAL 'return {KEYS[1], KEYS[2], ARGV[1], #ARGV}' 2 a b c");
        Expect("$-1\r\n", "EVAL 'return ARGV[1]' 0");
    }

    [TestMethod]
    public void Eval_KeysAndArguments_AreNewForEachScript()
    {
        Expect(
            ":4\r\n",
            "EVAL \"KEYS.name = 1 KEYS[1] = 'z' ARGV[3] = 'c' ARGV[4] = 'd' " +
            "setmetatable(ARGV, {__index = function() return 'x' end}) return #ARGV\" 1 k a b");
        Expect(
            "*4\r\n$1\r\nk\r\n$1\r\na\r\n:2\r\n:0\r\n",
            "EVAL 'return {KEYS[1], ARGV[1], #ARGV, (KEYS.name or ARGV[3] or getmetatable(ARGV)) and 1 or 0}' 1 k a b");
        Expect("*2\r\n:0\r\n:1\r\n", "EVAL 'return {#KEYS, #ARGV}' 0 a");
    }

    [TestMethod]
    public void Eval_TextsInTheAnswerOfACommand_KeepTheirLengths() => Expect(
        "*8\r\n:0\r\n:1\r\n:9\r\n:10\r\n:99\r\n:100\r\n$-1\r\n*1\r\n$1\r\n-\r\n",
        "EVAL \"for i, n in ipairs{0, 1, 9, 10, 99, 100} do redis.call('HSET', KEYS[1], i, ('-'):rep(n)) end " +
        "local t = redis.call('HMGET', KEYS[1], 1, 2, 3, 4, 5, 6, 7, 2) " +
        "return {#t[1], #t[2], #t[3], #t[4], #t[5], #t[6], t[7], {t[8]}}\" 1 h");

    [TestMethod]
    public void Eval_WrongNumberOfKeys_IsRefused()
    {
        Expect("-ERR value is not an integer or out of range\r\n", "EVAL 'return 1' x");
        Expect("-ERR Number of keys can't be greater than number of args\r\n", "EVAL 'return 1' 2 a");
        Expect("-ERR Number of keys can't be negative\r\n", "EVAL 'return 1' -1 a");
    }

    [TestMethod]
    public void Eval_NamedKey_ReadsItsOwnWrites()
    {
        Expect("$1\r\nv\r\n", "EVAL \"redis.call('set', KEYS[1], ARGV[1]) return redis.call('get', KEYS[1])\" 1 k v");
        Expect(Resp.Bulk("v"), "GET k");
    }

    [TestMethod]
    public void Eval_KeysNobodyNamed_AreThereEachTime()
    {
        string script = "EVAL \"for i = 1, 20 do redis.call('incr', 'n' .. i) end return redis.call('get', 'n20')\" 0";
        Expect(Resp.Bulk("1"), script);
        Expect(Resp.Bulk("2"), script);
        Expect(Resp.Bulk("2"), "GET n1");
    }

    [TestMethod]
    public void Eval_Error_KeepsWhatWasWritten()
    {
        Given("SET a 1", "SET text x");
        string reply = Run("EVAL \"redis.call('set', 'a', 2) redis.call('incr', 'text') redis.call('set', 'a', 3)\" 0");
        Assert.StartsWith("-ERR value is not an integer or out of range script: ", reply);
        Expect(Resp.Bulk("2"), "GET a");
    }

    [TestMethod]
    public void Eval_ErrorThatIsCaught_TakesBackOneCommand()
    {
        Given("SET text x");
        Expect(
            "*2\r\n" + Resp.Bulk("ERR value is not an integer or out of range, caught") + Resp.Bulk("1"),
            "EVAL \"redis.call('set', 'a', 1) local e = redis.pcall('incr', 'text') " +
            "return {e.err .. ', caught', redis.call('get', 'a')}\" 0");
    }

    [TestMethod]
    public void Eval_Notifications_ComeAsFromCommands()
    {
        Given("SET k v");
        Run("EVAL \"redis.call('append', 'k', 'w') redis.call('del', 'k')\" 1 k");
        ExpectEvents("$ append k", "g del k");
    }

    [TestMethod]
    public void Evalsha_AfterEval_FindsScript()
    {
        Expect(Missing, "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0");
        Expect(":1\r\n", "EVAL 'return 1' 0");
        Expect(":1\r\n", "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0");
        Expect(":1\r\n", "EVALSHA_RO E0E1F9FABFC9D4800C877A703B823AC0578FF8DB 0");
        Expect(Missing, "EVALSHA e0e1 0");
    }

    [TestMethod]
    public void EvalRo_Write_IsRefused()
    {
        Given("SET k v");
        Expect(Resp.Bulk("v"), "EVAL_RO \"return redis.call('get', KEYS[1])\" 1 k");
        Assert.StartsWith(
            "-ERR Write commands are not allowed from read-only scripts. script: ",
            Run("EVAL_RO \"return redis.call('del', KEYS[1])\" 1 k"));
        Expect(Resp.Bulk("v"), "GET k");
    }

    [TestMethod]
    public void Eval_Header_SaysWhatScriptMayDo()
    {
        Assert.StartsWith(
            "-ERR Write commands are not allowed from read-only scripts. script: ",
            Run("EVAL \"#!lua flags=no-writes\\nreturn redis.call('set', 'k', 1)\" 0"));
        Expect(
            "-ERR Can not execute a script with write flag using *_ro command.\r\n",
            "EVAL_RO \"#!lua\\nreturn 1\" 0");
        Expect("-ERR Unexpected engine in script shebang: #!python\r\n", "EVAL \"#!python\\nreturn 1\" 0");
        Expect(
            "-ERR Unexpected flag in script shebang: what?\r\n",
            "EVAL \"#!lua flags=allow-oom,what?\\nreturn 1\" 0");
        Expect("-ERR Unknown lua shebang option: badger=data\r\n", "EVAL \"#!lua badger=data\\nreturn 1\" 0");
        Expect("-ERR Invalid script shebang\r\n", "EVAL '#!lua' 0");
    }

    [TestMethod]
    public void Eval_Nesting_HasABound()
    {
        string reply = Run("EVAL 'local t = {} t[1] = t return t' 0");
        Assert.EndsWith("*1\r\n-ERR reached lua stack limit\r\n", reply);
        Expect("+OK\r\n", "SET k v");
    }

    [TestMethod]
    public void Eval_Resp3_HasItsTypes()
    {
        Given("HSET h f v", "ZADD z 1.5 m");
        Assert.AreEqual("%1\r\n$1\r\nf\r\n$1\r\nv\r\n", Keyspace.Run3(
            "EVAL \"redis.setresp(3) return redis.call('hgetall', 'h')\" 1 h"));
        Assert.AreEqual(
            "*2\r\n$1\r\nf\r\n$1\r\nv\r\n", Keyspace.Run3("EVAL \"return redis.call('hgetall', 'h')\" 1 h"));
        Assert.AreEqual(
            ",1.5\r\n", Keyspace.Run3("EVAL \"redis.setresp(3) return redis.call('zscore', 'z', 'm')\" 1 z"));
        Assert.AreEqual("#t\r\n", Keyspace.Run3("EVAL 'redis.setresp(3) return true' 0"));
        Assert.AreEqual(":1\r\n", Keyspace.Run3("EVAL 'return true' 0"));
    }
}
