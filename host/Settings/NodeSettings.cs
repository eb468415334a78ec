using System.Net;
using Marekvs.Host.Settings.RedisConf;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Settings;

/// <summary>A provider chosen by name, with what is said about it.</summary>
/// <param name="Kind"><c>storage</c> or <c>cluster</c>; also its folder under plugins/.</param>
/// <param name="Name">The provider.</param>
/// <param name="Given">Its settings as given; the provider's declaration checks them.</param>
internal sealed record ProviderChoice(string Kind, string Name, IReadOnlyList<GivenSetting> Given)
{
    /// <summary>Names it in messages.</summary>
    public string Title { get; init; } = $"{Kind} provider {Name}";
}

/// <summary>A provider's setting as somebody gave it.</summary>
/// <param name="Source">Where it stands, for messages.</param>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its value.</param>
internal sealed record GivenSetting(string Source, string Name, string Value);

/// <summary>The settings of a node, read and checked.</summary>
internal sealed class NodeSettings
{
    private readonly Dictionary<Setting, object> _values;

    public NodeSettings(
        Dictionary<Setting, object> values, ProviderChoice storage, ProviderChoice cluster,
        IReadOnlyList<GivenSetting> strays) =>
        (_values, Storage, Cluster, Strays) = (values, storage, cluster, strays);

    /// <summary>The configuration file, empty when there is none.</summary>
    public string File { get; init; } = "";

    /// <summary>The redis.conf that the node was started with, or null.</summary>
    public string? RedisFile { get; init; }

    /// <summary>All that it and the command line say.</summary>
    public IReadOnlyList<Directive> AllDirectives { get; init; } = [];

    /// <summary>Those of them that are left for the parameters of CONFIG SET.</summary>
    public IReadOnlyList<Directive> Directives { get; init; } = [];

    /// <summary>The settings for which a variable or an argument wins over the files, with its name.</summary>
    public Dictionary<Setting, string> Overrides { get; init; } = [];

    /// <summary>Lines of redis.conf whose value an environment variable has replaced.</summary>
    public IReadOnlyList<(string Directive, string Variable)> OverriddenDirectives { get; init; } = [];

    public ProviderChoice Storage { get; }

    public ProviderChoice Cluster { get; }

    /// <summary>The settings of modules as they were given; of two with one name the later counts.</summary>
    public IReadOnlyList<GivenSetting> OfModules { get; init; } = [];

    /// <summary>Variables that are no setting of the node; a provider may know them, else they are mistakes.</summary>
    public IReadOnlyList<GivenSetting> Strays { get; }

    /// <summary>The value of a setting.</summary>
    public T Get<T>(Setting<T> setting)
        where T : notnull => (T)_values[setting];

    public object ValueOf(Setting setting) => _values[setting];

    /// <summary>Takes what a directive has made of a setting, before the node starts.</summary>
    public void Amend(Setting setting, string text, Directive directive)
    {
        if (setting.TryRead(text, out object? value))
        {
            _values[setting] = value;
        }

        if (directive.IsArgument)
        {
            Overrides[setting] = directive.Source;
        }
    }

    /// <summary>What relative paths of files begin at.</summary>
    public string WorkingDirectory { get; init; } = "";

    /// <summary>The full path of a file that a setting names; empty when it names none.</summary>
    public string PathOf(string file) => file.Length > 0 ? Path.GetFullPath(Path.Combine(WorkingDirectory, file)) : "";

    public string DataDirectory => Path.GetFullPath(Get(SettingTable.DataDirectory));

    public string BackupDirectory => Path.GetFullPath(Get(SettingTable.BackupDirectory), DataDirectory);

    /// <summary>The file of SAVE and BGSAVE, or null.</summary>
    public string? RdbFile => Get(SettingTable.RdbFile) is { Length: > 0 } given ? Path.GetFullPath(given, DataDirectory) : null;

    public string PluginsDirectory => Path.Combine(AppContext.BaseDirectory, Get(SettingTable.PluginsDirectory));

    /// <summary>Where plugins are looked for, in order.</summary>
    public IReadOnlyList<string> PluginRoots => Get(SettingTable.MorePlugins) is { Length: > 0 } more
        ? [Path.Combine(AppContext.BaseDirectory, more), PluginsDirectory]
        : [PluginsDirectory];

    /// <summary>The file of users, empty for none.</summary>
    public string AclFile => PathOf(Get(SettingTable.AclFile));

    /// <summary>The socket in the file system, empty for none.</summary>
    public string UnixSocket => PathOf(Get(SettingTable.UnixSocket));

    /// <summary>The addresses on which ports for clients are opened; null stands for all.</summary>
    public IReadOnlyList<IPAddress?> ClientAddresses => Get(SettingTable.RespAddress).Address is { } first
        ? [.. Get(SettingTable.FurtherAddresses).Prepend(first).Distinct()]
        : [null];

    public TlsOptions Tls => new()
    {
        Server = new(Get(SettingTable.TlsCertificate), Get(SettingTable.TlsKey), Get(SettingTable.TlsKeyPassword)),
        Client = new(Get(SettingTable.TlsClientCertificate), Get(SettingTable.TlsClientKey), Get(SettingTable.TlsClientKeyPassword)),
        AuthoritiesFile = Get(SettingTable.TlsAuthorities),
        AuthoritiesDirectory = Get(SettingTable.TlsAuthoritiesDirectory),
        ClientCertificates = Get(SettingTable.TlsClientCertificates),
        UserFrom = Get(SettingTable.TlsUserFrom),
        Protocols = Get(SettingTable.TlsProtocols),
        ResumesSessions = Get(SettingTable.TlsResumesSessions),
        BetweenNodes = Get(SettingTable.TlsBetweenNodes),
        ToMaster = Get(SettingTable.TlsToMaster),
        ChecksNames = Get(SettingTable.TlsChecksNames),
        ReloadSeconds = Get(SettingTable.TlsReloadSeconds),
    };

    /// <summary>By default four for each socket thread, so that most commands find their shard free.</summary>
    public int Shards => Get(SettingTable.Shards) is > 0 and int given ? given
        : Environment.ProcessorCount == 1 ? 1
        : Math.Clamp(2 * Environment.ProcessorCount, 8, 64);

    public int SocketThreads => Get(SettingTable.SocketThreads) is > 0 and int given ? given
        : Math.Max(Math.Min(2, Environment.ProcessorCount), Environment.ProcessorCount / 2);

    /// <summary>Half of the cores are left to commands.</summary>
    public int CheckpointWriters => Math.Max(1, Math.Min(Shards, Environment.ProcessorCount) / 2);

    /// <summary>The memory for data as it is given; 0 when it is not.</summary>
    public long GivenMemoryMax => Get(SettingTable.MemoryMax).On(MemoryLimit > 0 ? MemoryLimit : MachineMemory.Bytes);

    public long MemoryMax => Budget.KeyBytes;

    /// <summary>See <see cref="SettingTable.WriteLimit"/>.</summary>
    public long WriteLimit =>
        Get(SettingTable.WriteLimit).On(MemoryLimit > 0 ? MemoryLimit : MachineMemory.Bytes) is > 0 and long given ? given
        : MemoryLimit > 0 ? MemoryLimit / 4
        : Math.Max(MemoryMax, KeyspaceOptions.DefaultWriteLimit);

    /// <summary>The limit for the process; 0 for none.</summary>
    public long MemoryLimit => Get(SettingTable.MemoryLimit).On(MachineMemory.Bytes) is > 0 and long given ? given : MachineMemory.ContainerBytes;

    public MemoryBudget Budget => new(MachineMemory.Bytes, MemoryLimit, GivenMemoryMax);

    public (TimeSpan Usual, TimeSpan UnderLoad) CheckpointIntervals => Get(SettingTable.CheckpointSeconds) is > 0 and int given
        ? (TimeSpan.FromSeconds(given), TimeSpan.FromSeconds(given))
        : (TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(30));

    public EvictionOptions Eviction => new()
    {
        Policy = Get(SettingTable.Policy),
        BytesMax = Get(SettingTable.DataMax),
        Samples = Get(SettingTable.Samples),
        LogFactor = Get(SettingTable.LogFactor),
        DecayMinutes = Get(SettingTable.DecayMinutes),
    };
}
