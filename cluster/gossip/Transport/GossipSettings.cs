using System.Net;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Membership;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>The settings of the provider, declared once and read once.</summary>
internal sealed record GossipSettings
{
    /// <summary>The port of datagrams unless one is given.</summary>
    public const ushort GossipPort = 7946;

    /// <summary>The port of the mesh unless one is given.</summary>
    public const ushort MeshPort = 7373;

    private const string Auto = "auto";

    private static readonly SettingForm ListenForm = new(
        "an address such as 127.0.0.1:7946, [::1]:7946, localhost:7946 or *:7946",
        text => PeerAddress.TryParse(text, 0, out PeerAddress address) && IsListenHost(address.Host));

    /// <summary>What <c>modules.json</c> and the environment may say.</summary>
    public static IReadOnlyList<ProviderSetting> Declared { get; } =
    [
        new("name", SettingKind.Text, "marekvs", "Cluster name. Nodes with a different name are refused.")
        {
            Form = new("a name of 1 to 64 letters, digits, dots, dashes or underscores", IsName),
        },
        new("seeds", SettingKind.Text, "", "Seed nodes for discovering the cluster, as host or host:port; the default port is 7946.")
        {
            Variable = "MAREKVS_SEEDS",
            Form = new(
                "a list of names or addresses such as marekvs-0.marekvs:7946, 10.0.0.7", text => TrySeeds(text, out _)),
        },
        new("founder", SettingKind.Text, Auto,
            "Which node may found the cluster once all seeds have answered as empty: a node ID, none, or auto for any.")
        {
            Form = new("auto, none or a node ID", text => text is Auto or "none" || IsBetween(text, 1, ushort.MaxValue)),
        },
        new("restore", SettingKind.Text, "",
            "A label for restoring the whole cluster from backups: the same on all nodes, and new for each restore.")
        {
            Form = new("at most 64 letters, digits, dots, dashes or underscores", text => text.Length == 0 || IsName(text)),
        },
        new("restoreMissing", SettingKind.Text, "unavailable",
            "State of partitions that are in none of the restored backups: unavailable, or empty to accept their loss.")
        {
            Form = new("unavailable or empty", text => text is "unavailable" or "empty"),
        },
        new("gossip", SettingKind.Text, "127.0.0.1:7946", "Listen address for gossip (UDP).")
        {
            Variable = "MAREKVS_GOSSIP_ADDR",
            Form = ListenForm,
        },
        new("mesh", SettingKind.Text, "127.0.0.1:7373", "Listen address for data traffic between nodes (TCP).")
        {
            Variable = "MAREKVS_MESH_ADDR",
            Form = ListenForm,
        },
        new("advertise", SettingKind.Text, Auto, "Host name or address advertised to clients and other nodes.")
        {
            Variable = "MAREKVS_ADVERTISE",
            Form = new("a name or an address without a port", text => PeerAddress.IsHost(text) && text != "*"),
        },
        new("replicas", SettingKind.Number, "3", "Number of replicas of each partition per region, each on a different node.")
        {
            Variable = "MAREKVS_REPLICAS",
            Form = new("a whole number from 1 to 16", text => IsBetween(text, 1, 16)),
        },
        new("partial", SettingKind.Text, Auto,
            "Sharding: true (store only owned partitions), false (fully replicated), or auto (shard once nodes outnumber replicas).")
        {
            Variable = "MAREKVS_PARTIAL",
            Form = new("auto, true or false", text => ReadKeeping(text) is not null),
        },
        new("outOfReach", SettingKind.Text, "refuse",
            "What a sharded node does when no owner of a key is reachable: refuse the command, or answer from local data.")
        {
            Variable = "MAREKVS_OUT_OF_REACH",
            Form = new("refuse or answer", text => text is "refuse" or "answer"),
        },
        new("dropSeconds", SettingKind.Number, "60", "Minimum time that a node keeps a partition after migrating it to other owners.")
        {
            Variable = "MAREKVS_DROP_SECONDS",
            Form = new("a whole number from 1 to 86400", text => IsBetween(text, 1, 86_400)),
        },
        new("bulkMiBPerSecond", SettingKind.Number, "64",
            "Bandwidth limit for sending anti-entropy repair and bootstrap data; 0: unlimited.")
        {
            Variable = "MAREKVS_BULK_MIB_PER_SECOND",
            Form = new("a whole number from 0 to 65536", text => IsBetween(text, 0, 65_536)),
        },
        new("secret", SettingKind.Text, "", "Shared secret with which nodes authenticate each other.")
        {
            IsSecret = true,
        },
        new("acceptedSecret", SettingKind.Text, "", "A second secret that is accepted from other nodes while the secret is rotated.")
        {
            IsSecret = true,
        },
        new("secretFile", SettingKind.Text, "",
            "A file with the secret and, optionally, the accepted secret on a second line. Changes apply without a restart."),
        new("allowUnauthenticated", SettingKind.Boolean, "false",
            "Allows cluster ports beyond loopback without a secret or TLS. Anyone who reaches them can read and change all data."),
        new("region", SettingKind.Text, "", "Region of this node. Each region stores all data, and commands do not wait for other regions.")
        {
            Variable = "MAREKVS_REGION",
            Form = new(
                $"at most 64 letters, digits, dots, dashes or underscores, other than \"{RegionClaim.UnnamedLabel}\"",
                text => text.Length == 0 || (IsName(text) && text != RegionClaim.UnnamedLabel)),
        },
        new("zone", SettingKind.Text, "", "Failure domain of this node, such as a rack. Replicas are spread across zones.")
        {
            Variable = "MAREKVS_ZONE",
            Form = new("at most 64 bytes", text => text.Length <= 64 && text.All(char.IsAscii)),
        },
        new("compression", SettingKind.Text, "auto",
            "Compression of repair, bootstrap and inter-region traffic: zstd, none, or auto (within a region, only on saturated links).")
        {
            Form = new("auto, zstd or none", text => text is "auto" or "zstd" or "none"),
        },
        new("gossipIntervalMs", SettingKind.Number, "500", "Time between rounds of gossip.")
        {
            Form = new("a whole number from 50 to 10000", text => IsBetween(text, 50, 10_000)),
        },
        new("downMs", SettingKind.Number, "5000", "Approximate time without a heartbeat before a node is marked down.")
        {
            Form = new("a whole number from 500 to 600000", text => IsBetween(text, 500, 600_000)),
        },
        new("aloneMs", SettingKind.Number, "0",
            "How long a starting node that reaches no peer waits before it serves alone; at least six gossip rounds.")
        {
            Form = new("a whole number from 0 to 3600000", text => IsBetween(text, 0, 3_600_000)),
        },
        new("forgetHours", SettingKind.Number, "72",
            "How long the Kubernetes operator keeps a node a member after scaling down. Nodes ignore it.")
        {
            Form = new("a whole number from 1 to 8760", text => IsBetween(text, 1, 8760)),
        },
    ];

    public required string ClusterName { get; init; }

    public required IReadOnlyList<PeerAddress> Seeds { get; init; }

    public required IdentityOptions Identity { get; init; }

    public required TimeSpan AloneAfter { get; init; }

    public required PeerAddress Gossip { get; init; }

    public required PeerAddress Mesh { get; init; }

    /// <summary>Null: the address it listens on.</summary>
    public required string? Advertise { get; init; }

    public required int Replicas { get; init; }

    public required Keeping Keeps { get; init; }

    /// <summary>Whether keys are refused for which no owner answers.</summary>
    public bool AwaitsOwners { get; init; }

    public required TimeSpan DropAfter { get; init; }

    public required long BulkBytesPerSecond { get; init; }

    /// <summary>Empty: none.</summary>
    public required string Secret { get; init; }

    /// <summary>Empty: none.</summary>
    public required string AcceptedSecret { get; init; }

    /// <summary>Empty: none.</summary>
    public required string SecretFile { get; init; }

    public required bool AllowsUnauthenticated { get; init; }

    /// <summary>Whether other machines can reach a cluster port that no secret protects.</summary>
    public bool IsExposedWithoutSecret => !(Gossip.IsLoopback && Mesh.IsLoopback) && Secret.Length == 0 && SecretFile.Length == 0;

    public required string Region { get; init; }

    public required string Zone { get; init; }

    /// <summary>Whether repair and bootstrap may be compressed.</summary>
    public required bool Compresses { get; init; }

    /// <summary>Whether they are only while a link does not keep up.</summary>
    public required bool CompressesOnDemand { get; init; }

    public required TimeSpan Interval { get; init; }

    public required TimeSpan DownAfter { get; init; }

    /// <summary>How long a connection may be silent: it ends before its node counts as down.</summary>
    public TimeSpan DisconnectAfter => TimeSpan.FromSeconds(Math.Max(Math.Min(3, DownAfter.TotalSeconds * 2 / 3), DownAfter.TotalSeconds - 2));

    /// <summary>Reads checked settings.</summary>
    public static GossipSettings Read(ProviderSettings settings)
    {
        TrySeeds(settings.Text("seeds"), out List<PeerAddress> seeds);
        PeerAddress.TryParse(settings.Text("gossip"), GossipPort, out PeerAddress gossip);
        PeerAddress.TryParse(settings.Text("mesh"), MeshPort, out PeerAddress mesh);
        string advertise = settings.Text("advertise");
        return new GossipSettings
        {
            ClusterName = settings.Text("name"),
            Seeds = seeds,
            Identity = ReadIdentity(settings),
            AloneAfter = TimeSpan.FromMilliseconds(settings.Number("aloneMs")),
            Gossip = gossip,
            Mesh = mesh,
            Advertise = advertise == Auto ? null : advertise,
            Replicas = (int)settings.Number("replicas"),
            Keeps = ReadKeeping(settings.Text("partial"))!.Value,
            AwaitsOwners = settings.Text("outOfReach") == "refuse",
            DropAfter = TimeSpan.FromSeconds(settings.Number("dropSeconds")),
            BulkBytesPerSecond = settings.Number("bulkMiBPerSecond") * 1024 * 1024,
            Secret = settings.Text("secret"),
            AcceptedSecret = settings.Text("acceptedSecret"),
            SecretFile = settings.Text("secretFile"),
            AllowsUnauthenticated = settings.Boolean("allowUnauthenticated"),
            Region = settings.Text("region"),
            Zone = settings.Text("zone"),
            Compresses = settings.Text("compression") != "none",
            CompressesOnDemand = settings.Text("compression") == "auto",
            Interval = TimeSpan.FromMilliseconds(settings.Number("gossipIntervalMs")),
            DownAfter = TimeSpan.FromMilliseconds(settings.Number("downMs")),
        };
    }

    private static IdentityOptions ReadIdentity(ProviderSettings settings) => new()
    {
        Founder = settings.Text("founder") switch
        {
            Auto => null,
            string text => ushort.TryParse(text, out ushort node) ? node : IdentityOptions.NoFounder,
        },
        RestoreTimeline = settings.Text("restore") is { Length: > 0 } label ? ClusterId.PartOf(label) : null,
        GivesUpMissingPartitions = settings.Text("restoreMissing") == "empty",
    };

    private static Keeping? ReadKeeping(string text) =>
        bool.TryParse(text, out bool isPartial) ? (isPartial ? Keeping.Part : Keeping.All)
        : text.Equals(Auto, StringComparison.OrdinalIgnoreCase) ? Keeping.AllWhileFew
        : null;

    private static bool TrySeeds(string text, out List<PeerAddress> seeds)
    {
        seeds = [];
        foreach (string one in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (!PeerAddress.TryParse(one, GossipPort, out PeerAddress seed) || seed.IsEverywhere)
            {
                return false;
            }

            seeds.Add(seed);
        }

        return true;
    }

    private static bool IsName(string text) =>
        text.Length is > 0 and <= 64 && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    private static bool IsListenHost(string host) =>
        host is PeerAddress.Everywhere or "localhost" || IPAddress.TryParse(host, out _);

    private static bool IsBetween(string text, long least, long most) =>
        long.TryParse(text, out long value) && value >= least && value <= most;
}
