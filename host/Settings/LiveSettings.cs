using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Modules;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Settings;

/// <summary>
/// The settings that CONFIG SET changes while the node runs. Each is read by the code it governs at the moment it
/// matters, so a change holds from the next command or connection on; none needs another to change with it.
/// </summary>
internal sealed class LiveSettings
{
    private volatile string _password = "";
    private volatile LogLevel _logFrom = LogLevel.Information;
    private volatile OutputLimits _outputLimits = OutputLimits.Default;
    private volatile StrongBox<MemorySize> _clientMemoryMax = new();

    /// <summary>Connections at one time (<c>maxclients</c>).</summary>
    public int MaxClients { get; set; } = 10_000;

    /// <summary>Connections that the system has descriptors for.</summary>
    public int ClientsThatFit { get; set; } = int.MaxValue;

    /// <summary>Seconds of silence after which the system asks a client whether it is still there, 0 for never
    /// (<c>tcp-keepalive</c>).</summary>
    public int KeepAliveSeconds { get; set; } = 300;

    /// <summary>Seconds after which an idle connection is closed, 0 for never (<c>timeout</c>).</summary>
    public int TimeoutSeconds { get; set; }

    /// <summary>Bytes of changes kept for replicas that come back (<c>repl-backlog-size</c>).</summary>
    public long BacklogBytes { get; set; }

    /// <summary>Seconds that a node which stops waits for its Redis replicas (<c>shutdown-timeout</c>).</summary>
    public long ShutdownSeconds { get; set; } = 10;

    /// <summary>The longest argument (<c>proto-max-bulk-len</c>).</summary>
    public long ProtoMaxBulkLength { get; set; } = 512L << 20;

    /// <summary>Bytes one connection may have sent that do not make a command yet
    /// (<c>client-query-buffer-limit</c>).</summary>
    public long QueryBufferLimit { get; set; } = 1L << 30;

    /// <summary>Whether clients from other machines are refused while there is no password
    /// (<c>protected-mode</c>).</summary>
    public bool ProtectedMode { get; set; } = true;

    /// <summary>What <c>maxmemory</c> was set to; 0 when it was not.</summary>
    public long MaxMemory { get; set; }

    /// <summary>The policy of eviction, with <c>maxdata</c> for its bound.</summary>
    public EvictionOptions Eviction { get; set; } = new();

    /// <summary>The same as it holds: a policy without a bound of its own has that of memory, as in Redis.</summary>
    public EvictionOptions EvictionInForce => Eviction is { BytesMax: 0, Policy.Order: not EvictionOrder.None } unbounded
        ? unbounded with { BytesMax = MaxMemory }
        : Eviction;

    /// <summary>Memory that all connections together may take (<c>maxmemory-clients</c>).</summary>
    public MemorySize ClientMemoryMax
    {
        get => _clientMemoryMax.Value;
        set => _clientMemoryMax = new(value);
    }

    /// <summary>Output that may wait for one connection (<c>client-output-buffer-limit</c>).</summary>
    public OutputLimits OutputLimits
    {
        get => _outputLimits;
        set => _outputLimits = value;
    }

    /// <summary>The default user's password, empty for none (<c>requirepass</c>).</summary>
    public string RequirePass
    {
        get => _password;
        set
        {
            _password = value;
            RequirePassChanged?.Invoke();
        }
    }

    /// <summary>Called when the default user's password has changed.</summary>
    public Action? RequirePassChanged { get; set; }

    /// <summary>The least severe messages that are printed (<c>loglevel</c>).</summary>
    public LogLevel LogFrom
    {
        get => _logFrom;
        set
        {
            _logFrom = value;
            LogFromChanged?.Invoke(value);
        }
    }

    /// <summary>Called when other messages are to be printed.</summary>
    public Action<LogLevel>? LogFromChanged { get; set; }

    /// <summary>What streams remember of their producers (<c>stream-idmp-*</c>).</summary>
    public IdempotencyDefaults Idempotency { get; init; } = new();

    /// <summary>Entries that ACL LOG keeps (<c>acllog-max-len</c>).</summary>
    public long AclLogLength { get; set; } = 128;
}
