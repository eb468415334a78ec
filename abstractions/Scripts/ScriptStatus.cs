using Marekvs.Abstractions.Propagation;

namespace Marekvs.Abstractions.Scripts;

/// <summary>What the node and the module that runs scripts tell each other. There is one in each node; without such a
/// module it tells of no scripts.</summary>
public sealed class ScriptStatus
{
    private volatile byte[]? _refusal;
    private long _busyMilliseconds = 5000;

    /// <summary>The version of Redis that clients are told.</summary>
    public string RedisVersion { get; init; } = "7.4.0";

    /// <summary>How long a script runs until others are refused; 0: they wait (<c>busy-reply-threshold</c>).</summary>
    public long BusyMilliseconds
    {
        get => Volatile.Read(ref _busyMilliseconds);
        set => Volatile.Write(ref _busyMilliseconds, value);
    }

    /// <summary>Why others are refused while a script runs for too long: an error with its code; empty when they
    /// are not.</summary>
    public ReadOnlySpan<byte> Refusal => _refusal;

    /// <summary>Called when <see cref="Refusal"/> has changed, and again and again while others are refused: some may
    /// have begun to wait meanwhile. By any thread.</summary>
    public Action RefusalChanged { get; set; } = static () => { };

    /// <summary>Tells of scripts and functions, from any thread.</summary>
    public Func<ScriptFigures> Figures { get; set; } = static () => default;

    /// <summary>The node stops: ends the scripts that run for too long, now and from now on.</summary>
    public Action Stop { get; set; } = static () => { };

    /// <summary>The texts of the libraries of functions.</summary>
    public Func<IEnumerable<byte[]>> Libraries { get; set; } = static () => [];

    /// <summary>Takes commands that make a replica's functions what they are here, in the order of the changes.</summary>
    public Action<ReplicaCommands> Propagate { get; set; } = static _ => { };

    /// <summary>What following a master forbids now.</summary>
    public ReplicaBans Bans { get; set; }

    /// <summary>Refuses others, or no longer.</summary>
    /// <param name="error">An error with its code, or null.</param>
    public void Refuse(byte[]? error)
    {
        if (error is not null || _refusal is not null)
        {
            _refusal = error;
            RefusalChanged();
        }
    }
}

/// <summary>What clients may not do at a node that follows a master.</summary>
[Flags]
public enum ReplicaBans
{
    /// <summary>They may do everything.</summary>
    None = 0,

    /// <summary>Only the master writes.</summary>
    Writes = 1,

    /// <summary>The link is down, and stale data is not served.</summary>
    StaleData = 2,

    /// <summary>The master's file is being loaded.</summary>
    AllData = 4,
}

/// <summary>Figures about scripts, for INFO and MEMORY STATS.</summary>
/// <param name="Scripts">Scripts that EVALSHA finds.</param>
/// <param name="ScriptBytes">What those take.</param>
/// <param name="Evicted">Scripts that made room for others since the start.</param>
/// <param name="Libraries">Libraries of functions.</param>
/// <param name="Functions">Functions in them.</param>
/// <param name="FunctionBytes">What those take.</param>
/// <param name="InterpreterBytes">What the interpreters of scripts take.</param>
/// <param name="FunctionInterpreterBytes">What the interpreters of functions take.</param>
public readonly record struct ScriptFigures(
    long Scripts,
    long ScriptBytes,
    long Evicted,
    long Libraries,
    long Functions,
    long FunctionBytes,
    long InterpreterBytes,
    long FunctionInterpreterBytes);
