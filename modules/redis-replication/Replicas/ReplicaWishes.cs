using System.Text;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>What a connection says with REPLCONF before it asks for the data.</summary>
internal sealed class ReplicaWishes
{
    /// <summary>The capability of a node: it names a version for the sake of Valkey, and reads what Redis does too.</summary>
    public const string ReadsRedis = "redis-rdb";

    private const int AddressBytesMax = 255;
    private const string NoInteger = "value is not an integer or out of range";

    private bool _hasValkeyVersion;
    private bool _readsRedis;

    /// <summary>Where it takes clients; null for the address that it comes from.</summary>
    public string? Address { get; private set; }

    public long Port { get; private set; }

    /// <summary>Whether it takes a snapshot whose length is not known before.</summary>
    public bool KnowsEndMark { get; private set; }

    /// <summary>Whether it expects the id of the history after CONTINUE.</summary>
    public bool KnowsPsync2 { get; private set; }

    /// <summary>Whether it is a Valkey from 9.0 on; no Redis tells its version.</summary>
    public bool IsValkey => _hasValkeyVersion && !_readsRedis;

    public bool WantsChanges { get; private set; } = true;

    public bool WantsKeys { get; private set; } = true;

    public bool WantsFunctions { get; private set; } = true;

    public static ReplicaWishes Of(ISession session)
    {
        if (session.State.GetValueOrDefault(typeof(ReplicaWishes)) is not ReplicaWishes wishes)
        {
            session.State = session.State.SetItem(typeof(ReplicaWishes), wishes = new ReplicaWishes());
        }

        return wishes;
    }

    /// <returns>What is wrong with it, or null.</returns>
    public string? Add(string option, ReadOnlySpan<byte> value)
    {
        string text = Encoding.UTF8.GetString(value[..Math.Min(value.Length, AddressBytesMax)]);
        bool isNumber = RedisNumber.TryParseInt64(value, out long number);
        switch (option.ToLowerInvariant())
        {
            case "listening-port" or "rdb-only" or "rdb-no-compress" or "rdb-no-checksum" when !isNumber:
                return NoInteger;
            case "rdb-only" or "rdb-no-compress" or "rdb-no-checksum" when number is not (0 or 1):
                return "value is out of range, value must between 0 and 1";
            case "listening-port":
                Port = number;
                return null;
            case "rdb-only":
                WantsChanges = number == 0;
                return null;
            case "rdb-no-compress" or "rdb-no-checksum":
                // Hints: who gives them reads both.
                return null;
            case "ip-address" when value.Length > AddressBytesMax:
                return $"REPLCONF ip-address provided by replica instance is too long: {value.Length} bytes";
            case "ip-address":
                Address = text.ReplaceLineEndings(" ");
                return null;
            case "capa":
                KnowsEndMark |= Ascii.EqualsIgnoreCase(value, "eof"u8);
                KnowsPsync2 |= Ascii.EqualsIgnoreCase(value, "psync2"u8);
                _readsRedis |= text == ReadsRedis;
                return null;
            case "version":
                _hasValkeyVersion = Version.TryParse(text, out Version? version) && version.Major >= 9;
                return version is null ? $"Unrecognized version format: {text}" : null;
            case "rdb-filter-only" when value.IsEmpty || Ascii.EqualsIgnoreCase(value, "functions"u8):
                (WantsKeys, WantsFunctions) = (false, !value.IsEmpty);
                return null;
            case "rdb-filter-only":
                return $"Unsupported rdb-filter-only option: {text}";
            default:
                return $"Unrecognized REPLCONF option: {option}";
        }
    }
}
