using System.Text.RegularExpressions;

namespace Marekvs.Testing;

/// <summary>Writes of every family on a few keys, so that they meet. Some are refused, which is as good.</summary>
/// <param name="random">Draws them.</param>
/// <param name="further">More patterns than those that Redis 7.0 can follow.</param>
public sealed partial class RandomWrites(Random random, params string[] further)
{
    /// <summary>For Redis from 7.4 on, and Valkey from 9.0 on.</summary>
    public static readonly string[] OfFieldDeadlines =
        ["HEXPIRE h# 9000% FIELDS 2 f% f%", "HPEXPIRE h# %0 FIELDS 1 f%", "HPERSIST h# FIELDS 1 f%", "HSETEX h# EX 90000 FIELDS 1 f% v%"];

    /// <summary>For Redis from 8.8 on.</summary>
    public static readonly string[] OfRedis8 =
    [
        .. OfFieldDeadlines, "ARSET a# % v% v%", "ARINSERT a# v%", "ARDEL a# % %", "ARDELRANGE a# % %", "ARRING a# 1# v%", "ARSEEK a# %",
        "XNACK x# g# FAIL IDS 1 ^", "XADD x# IDMP p# i% * f v%", "XACKDEL x# g# DELREF IDS 1 ^",
    ];

    /// <summary>In a pattern # is 0 or 1, % up to 29, @ any key, ^ a recent id of a stream, and ~ many numbers.</summary>
    private readonly string[] _patterns =
    [
        "SET s# v%", "SET s# % EX 90000", "SET s# % KEEPTTL", "INCRBY n# %", "INCRBYFLOAT f# 0.%", "APPEND b# v%", "SETRANGE b# %00 v%",
        "SETBIT b# %%0 #", "GETDEL s#", "MSET s0 % s1 %", "PFADD p# ~",
        "HSET h# f% % f% v%", "HSET h# ~", "HDEL h# f% f% %", "HINCRBY h# f% %",
        "SADD e# m% %", "SADD e# ~", "SREM e# m% %", "SPOP e# %", "SMOVE e# e# m%", "SINTERSTORE e2 e0 e1",
        "ZADD z# % m% -inf m%", "ZADD z# ~", "ZINCRBY z# 0.25 m%", "ZPOPMIN z# %", "ZREM z# m%", "ZUNIONSTORE z2 2 z0 z1",
        "LPUSH l# % %", "RPUSH l# % %", "RPUSH l# ~", "LPOP l#", "RPOP l# %", "LSET l# % v%", "LINSERT l# BEFORE % %", "LREM l# -# %",
        "LTRIM l# # 2%0", "LMOVE l# l# LEFT RIGHT", "RPUSH l2 %", "RPOPLPUSH l2 l2", "LPOP l2 2",
        "XADD x# * f v%", "XADD x# * f v% g %", "XADD x# MAXLEN 1% * f v%", "XADD x2 %-1% f v%", "XDEL x# ^", "XTRIM x2 MAXLEN #",
        "XGROUP CREATE x# g# 0 MKSTREAM", "XREADGROUP GROUP g# c# COUNT 3 STREAMS x# >", "XREADGROUP GROUP g# c# STREAMS x# >",
        "XACK x# g# ^ ^", "XAUTOCLAIM x# g# c# 0 0 COUNT 2", "XGROUP DELCONSUMER x# g# c%", "XGROUP DESTROY x# g%", "XGROUP SETID x# g% 0",
        "DEL @", "EXPIRE @ 9000%", "PEXPIRE @ %0", "PERSIST @", "COPY @ any REPLACE", "RENAME any other", "SADD any m%", "RPUSH any %",
        .. further,
    ];

    private readonly List<string> _ids = ["0-1"];

    /// <summary>Draws a write and runs it.</summary>
    /// <param name="run">Gives the reply to a command.</param>
    public void Run(Func<string[], string> run)
    {
        ArgumentNullException.ThrowIfNull(run);
        string[] command = Gap().Replace(_patterns[random.Next(_patterns.Length)], gap => Fill(gap.Value)).Split(' ');
        if (run(command) is ['$', ..] reply && command[0] == "XADD")
        {
            _ids.Add(reply.Split("\r\n")[1]);
        }
    }

    [GeneratedRegex("[#%@^~]")]
    private static partial Regex Gap();

    private string Fill(string gap) => gap switch
    {
        "#" => $"{random.Next(2)}",
        "%" => $"{random.Next(30)}",
        "@" => $"{"snbphezlxa"[random.Next(10)]}{random.Next(3)}",
        "^" => _ids[^random.Next(1, Math.Min(12, _ids.Count + 1))],
        _ => string.Join(' ', Enumerable.Range(0, 100).Select(_ => random.Next(400))),
    };
}
