using System.Security.Cryptography;
using System.Text;
using Marekvs.Abstractions.Propagation;
using Marekvs.Host.Settings;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Replicas;

/// <summary>The backlog, while there is one, and the id by which replicas know it. Offsets go on from one backlog to the next,
/// and the id is never the same.</summary>
internal sealed class ReplicationHistory(string id, LiveSettings settings)
{
    private readonly Lock _lock = new();
    private volatile ReplicationBacklog? _backlog;
    private volatile string _id = id;

    public string Id => _id;

    public long Offset => _backlog?.Offset ?? 0;

    /// <summary>Null while changes are not recorded.</summary>
    public ReplicationBacklog? Backlog => _backlog is { Ending: null } backlog ? backlog : null;

    /// <summary>Forty fresh hexadecimal digits.</summary>
    public static string NewId() => RandomNumberGenerator.GetHexString(40, lowercase: true);

    /// <summary>Whoever knows the id so far has to copy all data.</summary>
    public void RenewId() => _id = NewId();

    /// <summary>A snapshot is being taken, and nothing changes.</summary>
    /// <returns>The backlog, its id, and where in it the snapshot's reader goes on.</returns>
    public (ReplicationBacklog Backlog, string Id, ReplicationBacklog.Cursor Cursor) Begin()
    {
        lock (_lock)
        {
            ReplicationBacklog.Cursor? cursor;
            while ((cursor = _backlog?.Open(from: null)) is null)
            {
                RenewId();
                _backlog = new ReplicationBacklog(Offset, Encoding.ASCII.GetBytes(NewId()), ReadBounds);
            }

            return (_backlog!, _id, cursor);
        }
    }

    /// <returns>Null when that is another history, or no longer kept.</returns>
    public ReplicationBacklog.Cursor? Resume(string knownId, long offset)
    {
        lock (_lock)
        {
            return knownId.Equals(_id, StringComparison.OrdinalIgnoreCase) ? _backlog?.Open(offset) : null;
        }
    }

    /// <summary>Tells replicas what is no change of keys.</summary>
    public void Append(ReplicaCommands commands) => Backlog?.Append(commands.End());

    private (long Kept, long Lag) ReadBounds() =>
        (settings.BacklogBytes, settings.OutputLimits.Replica.HardBytes is > 0 and long hard ? hard : long.MaxValue);
}
