using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Scripting;

/// <summary>Scripts that find out only while they run which data on disk they need.</summary>
[TestClass]
public sealed class ColdScriptTests : IAsyncDisposable
{
    private const int Keys = 5000;
    private const int RunsMax = 12;

    private readonly StepsModule _steps = new();
    private readonly KeyspaceRunner _runner;

    public ColdScriptTests() => _runner = ModuleSet.Open(new RunnerSettings(MemoryMax: 256 * 1024), _steps);

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestInitialize]
    public async Task FillAsync()
    {
        Eval($"for i = 1, {Keys} do redis.call('SET', i, i) redis.call('HSET', 'large', i, i) " +
            "redis.call('SADD', 'all', i) redis.call('SADD', 'some', i % 1000 + 1) end");
        await _runner.ReopenAsync();
        _runner.Run("SCARD some");
    }

    /// <summary>Else it would try its luck until it draws keys that are in memory.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("math.random(5000)")]
    [DataRow("redis.call('SRANDMEMBER', 'some')")]
    [DataRow("redis.call('SPOP', 'some')")]
    [DataRow("redis.call('SRANDMEMBER', 'all')")]
    public void Script_ThatDrawsKeys_DrawsTheSameInEachRun(string draw)
    {
        string reply = Eval($"local key = {draw} redis.call('STEPS', 'TELL', key) return redis.call('GET', key)");

        Assert.IsGreaterThan(1, _steps.Told.Count);
        Assert.HasCount(1, _steps.Told.Distinct());
        Assert.AreEqual(Resp.Bulk(_steps.Told[0]), reply);
    }

    [TestMethod]
    [DataRow("math.random(1e9)")]
    [DataRow("redis.call('SRANDMEMBER', 'some')")]
    public void Draws_OfOneScriptAndOfTheNext_Differ(string draw)
    {
        for (int i = 0; i < 5; i++)
        {
            Eval($"for i = 1, 5 do redis.call('STEPS', 'TELL', ({draw})) end");
        }

        Assert.IsGreaterThan(20, _steps.Told.Distinct().Count());
    }

    /// <summary>As when its keys are named after the time, or after what other clients change meanwhile.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("'INCR', name", "'GET', name")]
    [DataRow("'HINCRBY', 'large', name, 1", "'HGET', 'large', name")]
    public async Task Script_ThatNeedsOtherDataInEachRun_Ends(string write, string read)
    {
        const int Needed = 300;

        string reply = Eval(
            $"local run = redis.call('STEPS', 'TELL', 0)[1] assert(run <= {RunsMax}) " +
            $"for i = 1, {Needed} do local name = run * {Needed} + i " +
            $"redis.call('INCR', 'steps') assert(redis.call({write}) == name + 1) end return run");

        await _runner.ReopenAsync();
        Assert.AreEqual($":{_steps.Runs}\r\n", reply);
        Assert.AreEqual(Resp.Bulk($"{Needed}"), _runner.Run("GET steps"));
        Assert.AreEqual(
            $":{Needed}\r\n", Eval($"local sum = 0 for name = 1, {Keys} do sum = sum + redis.call({read}) - name end return sum"));
    }

    private string Eval(string script) => _runner.Run($"EVAL \"{script}\" 0");
}
