using System.Globalization;

namespace Marekvs.Lua.Tests;

/// <summary>What a list of scripts cannot show: bounds, being ended from outside, several threads.</summary>
[TestClass]
public sealed class InterpreterTests
{
    private const int Levels = 15_000;

    [TestMethod]
    [Timeout(60_000)]
    [DataRow("while true do end")]
    [DataRow("repeat local x = 1 until false")]
    [DataRow("for i = 1, math.huge do end")]
    [DataRow("local function f() return f() end return f()")]
    [DataRow("while true do pcall(function() while true do end end) end")]
    [DataRow("for k in function() return 1 end do end")]
    [DataRow("return (('a'):rep(40)):find(('a?'):rep(40) .. ('a'):rep(40))")]
    [DataRow("local function f() xpcall(f, f) error('again') end f()")]
    [DataRow("local t = {} for i = 1, 60 do t = {t, t} end return cjson.encode(t)")]
    [DataRow("local t = {} for i = 1, 9 do t[i] = t end return cmsgpack.pack(t)")]
    [DataRow("table.insert({}, -2^31, 1)")]
    [DataRow("local half = ('ab'):rep(1e6) return ('ab'):rep(2e7):find(half .. 'bb' .. half, 1, true)")]
    [DataRow("local t, s = {}, ('x'):rep(1e6) local a, b = s .. 'a', s .. 'b' for i = 1, 1e5 do t[i] = i % 2 == 0 and a or b end table.sort(t)")]
    [DataRow("local c = coroutine.wrap(function() while true do coroutine.yield() end end) while true do c() end")]
    public void Stop_EndsWhateverRuns(string script)
    {
        LuaState state = Evaluation.NewState();
        using var timer = new Timer(_ => state.Stop("enough"), null, TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(50));
        LuaStoppedException error = Assert.ThrowsExactly<LuaStoppedException>(() => state.Execute(LuaChunk.Compile(script, "user_script")));
        Assert.EndsWith("enough", error.Message);
    }

    [TestMethod]
    [Timeout(60_000)]
    [DataRow("local t = {} while true do t[#t + 1] = ('x'):rep(1000) .. #t end")]
    [DataRow("local s = 'x' while true do s = s .. s end")]
    [DataRow("local t = {} while true do t = {t} end")]
    public void Memory_HeldBeyondTheBound_EndsTheScript(string script)
    {
        LuaState state = Evaluation.NewState();
        using var timer = new Timer(_ => state.LookAtMemory(), null, TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(2));
        LuaException error = Assert.Throws<LuaException>(() => state.Execute(LuaChunk.Compile(script, "user_script")));
        Assert.MatchesRegex("not enough memory|overflow", error.Message);
    }

    [TestMethod]
    [DataRow("coroutine.create(function() return text end)")]
    [DataRow("coroutine.wrap(function() return text end)")]
    [DataRow("text:gmatch('.')")]
    [DataRow("('x'):gmatch(text)")]
    public void Memory_HeldByCoroutinesAndIterators_Counts(string holder)
    {
        LuaValue kilobytes = Evaluation.NewState().Execute(LuaChunk.Compile(
            $"local t = {{}} for i = 1, 20 do local text = ('x'):rep(102400) t[i] = {holder} end " +
            "return collectgarbage('count')",
            "user_script"));
        Assert.IsGreaterThan(2000, kilobytes.AsNumber);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void WeakTable_ValueThatAnotherFunctionHolds_StaysIfTheHostKeepsThat(bool isKept)
    {
        LuaState state = Evaluation.NewState();
        LuaTable functions = state.Execute(LuaChunk.Compile(
            "local held = {} local weak = setmetatable({held}, {__mode = 'v'}) " +
            "return {function() return held end, function() collectgarbage() return #weak end}",
            "user_function")).AsTable()!;
        if (isKept)
        {
            state.Keep("first", functions.Get(1));
        }

        Assert.AreEqual(isKept ? 1 : 0, state.Invoke(functions.Get(2)).AsNumber);
    }

    [TestMethod]
    [DataRow("local function f() end local function g() return f end return f == g() and 1", 1)]
    [DataRow("local function f() return 1 end local function g() return f() end f = function() return 2 end return g()", 2)]
    [DataRow("local n = 1 local function f() local m = 2 return function() n = n + m return n end end f()() return f()()", 5)]
    [DataRow("local n = 1 local function f() return n end local n = 2 return f() * 10 + n", 12)]
    [DataRow("local make = loadstring('local n = 0 return function() n = n + 1 return n end') local a = make() a() return make()()", 1)]
    [DataRow("local t = {} local function f() return t end local w = setmetatable({t}, {__mode = 'v'}) collectgarbage() return #w", 1)]
    public void OutermostLocals_ThatFunctionsShare_ExistOnceInEachRun(string script, int expected)
    {
        LuaState state = Evaluation.NewState();
        var chunk = LuaChunk.Compile(script, "user_script");
        Assert.AreEqual((expected, expected), (state.Execute(chunk).AsNumber, state.Execute(chunk).AsNumber));
    }

    [TestMethod]
    public void Garbage_IsNotHeld()
    {
        LuaState state = Evaluation.NewState();
        using var timer = new Timer(_ => state.LookAtMemory(), null, TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(2));
        LuaValue made = state.Execute(LuaChunk.Compile(
            "local t for i = 1, 1000000 do t = {i, 'number ' .. i} end return t[1]", "user_script"));
        Assert.AreEqual(1_000_000, made.AsNumber);
    }

    /// <summary>What nests too deeply is an error: a stack overflow would end the process.</summary>
    [TestMethod]
    [DynamicData(nameof(DeepScripts))]
    public void Depth_IsBounded(string script, bool isError) =>
        Assert.AreEqual(isError, Evaluation.Eval(script).StartsWith('-'), script[..Math.Min(script.Length, 60)]);

    public static IEnumerable<object[]> DeepScripts =>
    [
        ["return " + string.Concat(Enumerable.Repeat("(", Levels)) + "1" + string.Concat(Enumerable.Repeat(")", Levels)), true],
        ["return " + string.Concat(Enumerable.Repeat("{", Levels)) + string.Concat(Enumerable.Repeat("}", Levels)), true],
        ["return " + string.Concat(Enumerable.Repeat("- ", Levels)) + "1", true],
        [string.Concat(Enumerable.Repeat("do ", Levels)) + string.Concat(Enumerable.Repeat("end ", Levels)), true],
        ["local t = {} for i = 1, 100000 do t = {t} end return cjson.encode(t)", true],
        ["return cjson.decode(('['):rep(100000))", true],
        ["return cmsgpack.unpack(('\\145'):rep(100000))", true],
        ["local t = setmetatable({}, {}) getmetatable(t).__index = function(t, k) return t[k + 1] end return t[1]", true],
        ["local function f(n) return 1 + f(n + 1) end return f(1)", true],
        ["local function f() return pcall(f) end return tostring(f())", false],
        ["local function f() return xpcall(f, f) end return f()", false],
        ["local function f() return xpcall(error, f) end return f()", false],
        ["local function f() return coroutine.wrap(function() return xpcall(f, f) end)() end return f()", false],
        ["return ('a'):rep(2000):match('.-b')", false],
        ["local f = coroutine.wrap(function(g) return g(g) end) return f(function(g) return coroutine.wrap(g)(g) end)", true],
    ];

    [TestMethod]
    public void Chains_OfAnyLength_AreNotDeep()
    {
        string one = string.Concat(Enumerable.Repeat("+1", 20_000));
        Assert.AreEqual(":20001\r\n", Evaluation.Eval("return 1" + one));
        Assert.AreEqual(":20001\r\n", Evaluation.Eval("local a = 1 a = a" + one + " return a"));
        Assert.AreEqual(":7\r\n", Evaluation.Eval("return nil" + string.Concat(Enumerable.Repeat(" or nil", 20_000)) + " or 7"));
        Assert.AreEqual(":1\r\n", Evaluation.Eval("if 1" + string.Concat(Enumerable.Repeat(" and 1", 20_000)) + " then return 1 end"));
    }

    [TestMethod]
    public void Iterator_OfTheScript_YieldsOutOfItsLoop() => Assert.AreEqual(
        "*3\r\n:1\r\n:2\r\n:3\r\n",
        Evaluation.Eval("""
            local function each(_, i) coroutine.yield(i + 1) if i < 2 then return i + 1 end end
            local next, got = coroutine.wrap(function() for i in each, nil, 0 do end end), {}
            for i = 1, 3 do got[i] = next() end
            return got
            """));

    [TestMethod]
    public void Coroutine_TellsItsStatus() => Assert.AreEqual(
        "*4\r\n$9\r\nsuspended\r\n$7\r\nrunning\r\n$6\r\nnormal\r\n$4\r\ndead\r\n",
        Evaluation.Eval("""
            local status, outer = {}, nil
            outer = coroutine.create(function()
              status[2] = coroutine.status(outer)
              coroutine.wrap(function() status[3] = coroutine.status(outer) end)()
            end)
            status[1] = coroutine.status(outer)
            coroutine.resume(outer)
            status[4] = coroutine.status(outer)
            return status
            """));

    /// <summary>One compiled chunk runs on any number of threads at once.</summary>
    [TestMethod]
    public void Chunk_IsShared()
    {
        var chunk = LuaChunk.Compile(
            "local s = 0 for w in ('1 2 3 4'):gmatch('%d') do s = s + w * ARGV[1] end return s", "user_script");
        Parallel.For(0, 200, i =>
        {
            LuaState state = Evaluation.NewState();
            state.Globals.Get("ARGV").AsTable()!.Set(1, new LuaValue((double)i));
            Assert.AreEqual(10.0 * i, state.Execute(chunk).AsNumber);
        });
    }

    /// <summary>A call into the host and back allocates nothing.</summary>
    [TestMethod]
    public void HostCalls_AllocateNothing()
    {
        LuaState state = new();
        state.AddLibrary("host", ("add", call => call.Return(call.Number(1) + call.Number(2))));
        var chunk = LuaChunk.Compile("local s = 0 for i = 1, 10000 do s = host.add(s, i) end return s", "user_script");
        state.Execute(chunk);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.AreEqual(50_005_000, state.Execute(chunk).AsNumber);
        Assert.IsLessThan(1000, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [TestMethod]
    public void State_IsUsedAgain_AfterAnError()
    {
        LuaState state = Evaluation.NewState();
        for (int i = 0; i < 300; i++)
        {
            string wrong = string.Create(CultureInfo.InvariantCulture, $"local function f(n) if n == 0 then error('{i}') end f(n - 1) end f(90)");
            Assert.Throws<LuaException>(() => state.Execute(LuaChunk.Compile(wrong, "user_script")));
        }

        Assert.AreEqual(3, state.Execute(LuaChunk.Compile("return 1 + 2", "user_script")).AsNumber);
    }
}
