using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Keys;

/// <summary>Times to live while the time of day is set, and while others have another one.</summary>
[TestClass]
public sealed class ClockJumpTests : IAsyncDisposable
{
    private const string Ok = "+OK\r\n";
    private const string Nil = "$-1\r\n";
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly KeyspaceRunner _runner = new(
        new StringsModule(), new KeysModule(), new SetsModule(), new HashesModule());

    [TestMethod]
    public void SetBack_LocksLastTwiceAsLongAtMost()
    {
        _runner.Run("SET before a PX 30000");
        _runner.Time.Jump(-Hour);
        _runner.Run("SET after a PX 30000");

        Pass(29_999);
        Expect("a", "before", "after");
        Pass(30_001);
        Expect(null, "before", "after");
    }

    [TestMethod]
    public async Task SetBackAndRestarted_LocksLastAsLongAsTheyShould()
    {
        _runner.Run("SET other a");
        _runner.Time.Jump(-Hour);
        await _runner.ReopenAsync();
        _runner.Run("SET lock a PX 30000");

        Pass(29_999);
        Expect("a", "lock");
        Pass(1);
        Expect(null, "lock");
    }

    [TestMethod]
    public async Task SetBackWhileNothingWasWritten_TimeOfDayCountsAtOnce()
    {
        await using var runner = new KeyspaceRunner(new StringsModule(), new KeysModule());
        runner.Run("GET k");
        runner.Time.Jump(-Hour);
        runner.Run("SET k v PX 100");

        Assert.IsLessThanOrEqualTo(runner.Now, runner.Keyspace.Clock.Last.UnixMilliseconds);
    }

    [TestMethod]
    public void SetBack_TimesOfDayMeanTheTimeOfDay()
    {
        _runner.Run("SET k v");
        _runner.Time.Jump(-Hour);
        long at = _runner.Now + 10_000;

        Assert.AreEqual(":1\r\n", _runner.Run($"PEXPIREAT k {at}"));
        Assert.AreEqual(Ok, _runner.Run($"SET l v PXAT {at}"));
        _runner.Run("HSET h f v");
        Assert.AreEqual("*1\r\n:1\r\n", _runner.Run($"HPEXPIREAT h {at} FIELDS 1 f"));
        Assert.AreEqual($":{at}\r\n", _runner.Run("PEXPIRETIME k"));
        Assert.AreEqual($":{at}\r\n", _runner.Run("PEXPIRETIME l"));
        Assert.AreEqual($"*1\r\n:{at}\r\n", _runner.Run("HPEXPIRETIME h FIELDS 1 f"));
        Assert.AreEqual(":10000\r\n", _runner.Run("PTTL k"));
        Pass(9999);
        Expect("v", "k", "l");
        Pass(10_001);
        Expect(null, "k", "l");
    }

    [TestMethod]
    [DataRow(3)]
    [DataRow(3600)]
    public void LeaptForward_LocksLastAsLongAsTheyShould(int seconds)
    {
        _runner.Run("SET before a PX 30000");
        _runner.Time.Jump(TimeSpan.FromSeconds(seconds));
        _runner.Run("SET after a PX 30000");

        Pass(29_999);
        Expect("a", "before", "after");
        Pass(1);
        Expect(null, "before");
        Pass(seconds * 1000 > 30_000 ? 0 : seconds * 1000);
        Expect(null, "after");
    }

    [TestMethod]
    public void LeaptForward_WhatWasLeaptOverIsGoneAfterAMinute()
    {
        _runner.Run("SET k v PX 600000");
        _runner.Time.Jump(Hour);
        Expect("v", "k");

        Pass(60_000);

        Expect(null, "k");
    }

    /// <summary>A peer's clock is ahead: the stamps that it sends say nothing of the time here.</summary>
    [TestMethod]
    public void StampsAhead_EndNothing()
    {
        _runner.Run("SET lock a PX 3000");
        _runner.Run("SADD s a");
        _runner.Run("PEXPIRE s 3000");
        Lead();

        Expect("a", "lock");
        Assert.AreEqual(Nil, _runner.Run("SET lock b NX PX 3000"));
        Assert.AreEqual(":3000\r\n", _runner.Run("PTTL lock"));
        Assert.AreEqual(":2\r\n", _runner.Run("SADD s a b c"));
        Pass(2999);
        Expect("a", "lock");
        Assert.AreEqual(":3\r\n", _runner.Run("SCARD s"));
        Pass(1);
        Expect(null, "lock");
        Assert.AreEqual(":0\r\n", _runner.Run("EXISTS s"));
        Assert.AreEqual(Ok, _runner.Run("SET lock b NX PX 3000"));
    }

    [TestMethod]
    [DataRow("HSETEX h PX 3000 FIELDS 2 f 1 g 1", 2)]
    [DataRow("COPY old h", 3)]
    [DataRow("RENAME old h", 3)]
    [DataRow("HSETEX h PX 3000 FIELDS 1 f 1; HSET h x 1", 2)]
    [DataRow("HSET h f 1; PEXPIRE h 3000; HSET h x 1", 2)]
    public async Task StampsAhead_NewFieldsWithDeadlines_SurviveACrash(string commands, int fields)
    {
        _runner.Run("HSETEX old PX 3000 FIELDS 2 f 1 g 1");
        _runner.Run("HSET old x 1");
        Lead();
        _runner.Connection.RunTransaction(commands.Split("; ").Select(static line => line.Split(' ')));

        await _runner.CrashAsync();

        Assert.AreEqual(Resp.Integer(fields), _runner.Run("HLEN h"));
    }

    /// <summary>What was written while stamps were beyond deadlines is taken in again as it was.</summary>
    [TestMethod]
    public async Task StampsAhead_CrashLosesNothingAndKeepsDeadlines()
    {
        _runner.Run("SADD s a");
        _runner.Run("PEXPIRE s 3000");
        _runner.Run("HSET h f 1 g 1");
        _runner.Run("HPEXPIRE h 3000 FIELDS 2 f g");
        _runner.Run("SET n 5 PX 3000");
        _runner.Run("SADD kept a");
        _runner.Run("PEXPIRE kept 3000");
        Lead();
        _runner.Run("SADD s b");
        _runner.Run("HSET h x 1");
        _runner.Run("HPERSIST h FIELDS 1 g");
        _runner.Run("INCR n");
        _runner.Run("PERSIST kept");
        _runner.Run("SET short v PX 1000");

        await _runner.CrashAsync();

        Assert.AreEqual(":2\r\n", _runner.Run("SCARD s"));
        Assert.AreEqual(":3\r\n", _runner.Run("HLEN h"));
        Assert.AreEqual(":1\r\n", _runner.Run("SCARD kept"));
        Expect("6", "n");
        Expect("v", "short");
        Pass(1000);
        Expect(null, "short");
        Pass(2000);
        Expect(null, "n");
        Assert.AreEqual("*0\r\n", _runner.Run("SMEMBERS s"));
        Assert.AreEqual("*2\r\n$1\r\n1\r\n$1\r\n1\r\n", _runner.Run("HMGET h g x"));
        Assert.AreEqual(":2\r\n", _runner.Run("HLEN h"));
        Assert.AreEqual(":-1\r\n", _runner.Run("TTL kept"));
        await _runner.CrashAsync();
        Assert.AreEqual(":0\r\n", _runner.Run("EXISTS s n short"));
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    private void Lead() =>
        _runner.Keyspace.Clock.Observe(Stamp.FromUnixMilliseconds(_runner.Now + 10_000));

    private void Expect(string? value, params string[] keys)
    {
        foreach (string key in keys)
        {
            Assert.AreEqual(value is null ? Nil : $"${value.Length}\r\n{value}\r\n", _runner.Run($"GET {key}"), key);
        }
    }

    /// <summary>Time passes, and somebody looks at the clock every second, as background work does.</summary>
    private void Pass(long milliseconds)
    {
        for (; milliseconds > 0; milliseconds -= 1000)
        {
            _runner.Advance(Math.Min(milliseconds, 1000));
            _runner.Run("GET nothing");
        }
    }
}
