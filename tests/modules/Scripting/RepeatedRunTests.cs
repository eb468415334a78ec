using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Scripting;

/// <summary>What a run has set in its interpreter is taken back with its writes.</summary>
[TestClass]
public sealed class RepeatedRunTests : IAsyncDisposable
{
    /// <summary>Opens keys of all shards that nobody has named, and so has to run again.</summary>
    private const string Miss = "redis.call('STEPS', 'PAUSE') for i = 1, 32 do redis.call('GET', 'k' .. i) end";

    private const string Pi = "cjson.encode(3.14159)";

    private const string Coarsen = $"local was = {Pi} cjson.encode_number_precision(2) return was";
    private const string Coarsening = $"#!lua name=l\\nredis.register_function('coarsen', function() {Coarsen} end)";

    private const string One = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
    private const string Two = "7f923f79fe76194c868d7e1d0820de36700eb649";

    private readonly StepsModule _steps = new();
    private readonly KeyspaceRunner _runner;

    public RepeatedRunTests() => _runner = ModuleSet.Open(new RunnerSettings(), _steps);

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    public void JsonSetting_OfARunThatIsTakenBack_IsNotFoundByTheNext()
    {
        string reply = _runner.Run($"EVAL \"local was = {Pi} cjson.encode_number_precision(2) {Miss} return was\" 0");

        Assert.AreEqual(2, _steps.Runs);
        Assert.AreEqual(Resp.Bulk("3.14159"), reply);
        Assert.AreEqual(Resp.Bulk("3.1"), _runner.Run($"EVAL \"return {Pi}\" 0"));
    }

    [TestMethod]
    public void JsonSetting_InACallThatIsTakenBackLater_IsFoundOnlyByWhatFollowsIt()
    {
        string reply = _runner.Run(
            $"STEPS EVAL \"return {Pi}\" 0 | EVAL \"cjson.encode_number_precision(2) return 1\" 0 | " +
            $"EVAL \"{Miss} return {Pi}\" 0");

        Assert.IsGreaterThan(2, _steps.Runs);
        Assert.AreEqual($"*3\r\n{Resp.Bulk("3.14159")}:1\r\n{Resp.Bulk("3.1")}", reply);
    }

    [TestMethod]
    [DataRow($"EVAL \"{Coarsen}\" 0", "SCRIPT FLUSH")]
    [DataRow("FCALL coarsen 0", $"FUNCTION LOAD REPLACE \"{Coarsening}\"")]
    public void JsonSetting_OfATransactionThatRunsAgain_EndsWhereThatHadFlushedIt(string coarsen, string flush)
    {
        _runner.Run($"FUNCTION LOAD \"{Coarsening}\"");
        IReadOnlyList<string> run = CommandLine.Split(coarsen);
        _runner.Run(coarsen);

        string replies = _runner.Connection.RunTransaction([run, CommandLine.Split(flush), run, ["EVAL", Miss, "0"]]);

        Assert.AreEqual(2, _steps.Runs);
        Assert.StartsWith($"*4\r\n{Resp.Bulk("3.1")}", replies);
        Assert.EndsWith($"{Resp.Bulk("3.14159")}$-1\r\n", replies);
    }

    [TestMethod]
    public async Task JsonSetting_OfAScriptThatStillRuns_IsNotFoundByOthers()
    {
        using var meeting = new Barrier(2);
        void meet() => Assert.IsTrue(meeting.SignalAndWait(Eventually.Patience));
        _steps.OnPause = (Action)meet + meet;
        Task<string> first = Task.Run(() => _runner.Run(
            $"EVAL \"cjson.encode_number_precision(2) redis.call('STEPS', 'PAUSE') return {Pi}\" 0"));
        meet();

        string beside = _runner.Connect().Run($"EVAL \"return {Pi}\" 0");
        meet();

        Assert.AreEqual(Resp.Bulk("3.14159"), beside);
        Assert.AreEqual(Resp.Bulk("3.1"), await first);
    }

    [TestMethod]
    [DataRow("FCALL once 1 n miss")]
    [DataRow($"STEPS FCALL once 1 n | EVAL \"{Miss}\" 0")]
    public void LocalOfALibrary_SetByARunThatIsTakenBack_DoesNotSpareTheNextItsWrite(string call)
    {
        _runner.Run(
            "FUNCTION LOAD \"#!lua name=l\\nlocal done redis.register_function('once', function(_, args) " +
            $"if not done then done = true redis.call('INCR', 'n') end if args[1] then {Miss} end end)\"");

        _runner.Run(call);

        Assert.AreEqual(Resp.Bulk("1"), _runner.Run("GET n"));
        _runner.Run("FCALL once 1 n");
        Assert.AreEqual(Resp.Bulk("1"), _runner.Run("GET n"), "a run that counts leaves its locals");
    }

    [TestMethod]
    [DataRow("FCALL one 1 n", "FUNCTION DELETE l", ":1")]
    [DataRow("FCALL one 1 n", "FUNCTION FLUSH", ":1")]
    [DataRow($"EVALSHA {One} 1 n", "SCRIPT FLUSH", ":1")]
    [DataRow($"EVALSHA {Two} 1 n", "SCRIPT LOAD 'return 2'", "-NOSCRIPT")]
    public void Transaction_ThatRunsAgain_FindsScriptsAsTheyWereBeforeItsOwnChanges(string run, string change, string reply)
    {
        _runner.Run("FUNCTION LOAD \"#!lua name=l\\nredis.register_function('one', function() return 1 end)\"");
        _runner.Run("SCRIPT LOAD 'return 1'");

        string replies = _runner.Connection.RunTransaction(
            [CommandLine.Split(run), CommandLine.Split(change), ["EVAL", Miss, "0"]]);

        Assert.AreEqual(2, _steps.Runs);
        Assert.StartsWith($"*3\r\n{reply}", replies);
    }
}
