using System.Security.Cryptography;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>The backlog, while there is one, and the id by which replicas know it. Offsets go on from one backlog to the next,
/// and the id is never the same. Replicas hand it on to theirs, so it is marked with the name of its node: the other nodes
/// know their own data by that, also while they cannot ask.</summary>
internal sealed class ReplicationHistory(string id, IDataExport data)
{
    private const int IdDigits = 40;
    private const int MarkDigits = 16;

    private readonly Lock _lock = new();
    private volatile IReplicationBacklog? _backlog;
    private volatile string _id = id;
    private long _appended;

    /// <summary>Tells what this node is called in its cluster.</summary>
    public Func<string> ReadName { get; set; } = static () => "";

    /// <summary>Grows with each <see cref="Append"/>.</summary>
    public long Appended => Volatile.Read(ref _appended);

    public string Id => _id;

    public long Offset => _backlog?.Offset ?? 0;

    /// <summary>Null while changes are not recorded.</summary>
    public IReplicationBacklog? Backlog => _backlog is { Ending: null } backlog ? backlog : null;

    /// <summary>Forty fresh hexadecimal digits.</summary>
    public static string NewId() => RandomNumberGenerator.GetHexString(IdDigits, lowercase: true);

    /// <summary>A member's id and address, as CLUSTER NODES has them.</summary>
    public static string NameOf(ClusterMember member) => $"{member.Id} {member.Host}:{member.RespPort}";

    /// <summary>Whether an id is that of a backlog which a member has, or has had.</summary>
    public static bool IsOf(ClusterMember member, string id) => id.Length == IdDigits && id == Mark(id, NameOf(member));

    /// <summary>Whoever knows the id so far has to copy all data.</summary>
    public void RenewId() => _id = Mark(NewId(), ReadName());

    /// <summary>A snapshot is being taken, and nothing changes.</summary>
    /// <returns>The backlog, its id, and where in it the snapshot's reader goes on.</returns>
    public (IReplicationBacklog Backlog, string Id, IBacklogCursor Cursor) Begin()
    {
        lock (_lock)
        {
            IBacklogCursor? cursor;
            while ((cursor = _backlog?.OpenAt(from: null)) is null)
            {
                RenewId();
                _backlog = data.CreateBacklog(Offset, Encoding.ASCII.GetBytes(NewId()));
            }

            return (_backlog!, _id, cursor);
        }
    }

    /// <returns>Null when that is another history, or no longer kept.</returns>
    public IBacklogCursor? Resume(string knownId, long offset)
    {
        lock (_lock)
        {
            return knownId.Equals(_id, StringComparison.OrdinalIgnoreCase) ? _backlog?.OpenAt(offset) : null;
        }
    }

    /// <summary>Tells replicas what a client has done that is no change of keys.</summary>
    public void Append(ReplicaCommands commands)
    {
        Backlog?.Append(commands.End());
        Interlocked.Increment(ref _appended);
    }

    private static string Mark(string id, string name)
    {
        string random = id[..^MarkDigits];
        return random + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(random + name)))[..MarkDigits];
    }
}
