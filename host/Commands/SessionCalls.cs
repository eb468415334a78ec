using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Access;
using Marekvs.Host.Connections;
using Marekvs.Host.Diagnostics;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Commands;

/// <summary>
/// The commands that one run of a handler runs for a client. What is to be counted and shown is kept until the call has
/// ended well: a call that is taken back counts nothing.
/// </summary>
internal sealed class SessionCalls : NestedCalls
{
    private const int CountsKept = 128;

    private readonly NestedCommands _owner;
    private readonly Action _tell;
    private readonly List<Count> _counts = [];
    private readonly List<(KeptArguments Args, int Database)> _shown = [];
    private Session? _client;
    private IRoutedSession? _caller;
    private CallGuard? _guard;
    private CommandEntry? _entry;
    private bool _isStale;

    public SessionCalls(NestedCommands owner) => (_owner, _tell) = (owner, Tell);

    /// <inheritdoc/>
    protected override bool RunsEverything => _owner.RunsEverything;

    private ClientRegistry Clients => _owner.Clients;

    /// <summary>The database in which the next command runs.</summary>
    private int Database => Keyspace.Database ?? 0;

    /// <summary>Begins a run.</summary>
    /// <param name="call">The handler's call.</param>
    public void Start(in CommandCall call)
    {
        Begin(call);
        _client = call.Session as Session;
        _isStale = Clients.Scripts.Bans.HasFlag(ReplicaBans.StaleData) && !call.Keyspace.IsOfMaster;
        _caller = call.Session as IRoutedSession;
        _guard = _caller?.Guard;
        _guard?.HasEscaped = false;
        if (_client is not null && Clients.Monitors.HasAny)
        {
            // Shown here and not by the dispatcher, so that it stands before what it runs.
            _shown.Add((new KeptArguments(call.Args), call.Database));
        }
    }

    /// <inheritdoc/>
    public override bool? MayRun(CommandArgs args) =>
        _owner.Table.FindOffered(args, out _) is not { } entry ? null
        : _caller?.AccessRules is not AclUser user || user.Rules.Check(entry, args, Database).IsNone;

    /// <inheritdoc/>
    public override void PassError(ReadOnlySpan<byte> error)
    {
        // Whoever counts the answer counts it.
        for (int i = _counts.Count - 1; i >= 0; i--)
        {
            if (_counts[i].Error is { } counted && CodeOf(counted).SequenceEqual(CodeOf(error)))
            {
                _counts[i] = _counts[i] with { IsPassed = true };
                return;
            }
        }
    }

    /// <inheritdoc/>
    protected override CommandSpec? Find(CommandArgs args) => (_entry = _owner.Table.FindOffered(args, out _))?.Spec;

    /// <inheritdoc/>
    protected override ReadOnlySpan<byte> FindDenial(CommandSpec command, CommandArgs args)
    {
        if (_isStale && !command.Has(CommandFlags.Stale))
        {
            return "ERR Can not execute the command on a stale replica"u8;
        }

        if (KeyNameLimit.IsExceeded(command, args) && !Keyspace.IsOfMaster)
        {
            return KeyNameLimit.Error;
        }

        if (_caller?.AccessRules is not AclUser user)
        {
            return default;
        }

        AclDenial denial = _client is not null
            ? Clients.Users.Check(_client, _entry!, args, Database, "lua")
            : user.Rules.Check(_entry!, args, Database);
        return denial.IsNone ? default
            : (byte[])
            [
                .. "ERR ACL failure in script: "u8,
                .. denial.Text(user, _entry!, args, namesObject: false),
            ];
    }

    /// <inheritdoc/>
    protected override void CountRefused(CommandSpec? command, ReadOnlySpan<byte> error) =>
        _counts.Add(new Count(_entry, Ticks: -1, error.ToArray(), Slow: null));

    /// <inheritdoc/>
    protected override bool Run(CommandSpec command, CommandArgs args, RespWriter writer, out Reply reply)
    {
        if (_guard?.Admits(Keyspace, command, args) == false)
        {
            reply = default;
            return false;
        }

        long begun = Clients.Time.GetTimestamp();
        if (!Keyspace.TryRun(command, args, Session, writer, out reply))
        {
            return false;
        }

        long ticks = Clients.Time.GetTimestamp() - begun;
        bool isError = reply.IsError || (reply.Kind == ReplyKind.Written && writer.Written is [(byte)'-', ..]);
        _counts.Add(new Count(
            _entry,
            ticks,
            isError ? (reply.IsError ? reply.Payload : writer.Written).ToArray() : null,
            Clients.CallTimes.AreNoticed(ticks) ? new KeptArguments(args) : null));
        if (_shown.Count > 0 && !command.Has(CommandFlags.SkipMonitor | CommandFlags.Admin))
        {
            _shown.Add((new KeptArguments(args), Database));
        }

        return true;
    }

    /// <inheritdoc/>
    protected override void End(KeyspaceCall keyspace)
    {
        if (!MustRunAgain && _counts.Count + _shown.Count > 0)
        {
            keyspace.AfterCommit(_tell);
        }
        else
        {
            Release();
        }
    }

    private void Release()
    {
        // What a long script has made grow is left to the collector: there may be one for each client.
        if (_counts.Capacity <= CountsKept)
        {
            _counts.Clear();
            _shown.Clear();
            _owner.Return(this, _client);
        }
    }

    private static ReadOnlySpan<byte> CodeOf(ReadOnlySpan<byte> error)
    {
        error = error is [(byte)'-', ..] ? error[1..] : error;
        int end = error.IndexOfAny((byte)' ', (byte)'\r');
        return end < 0 ? error : error[..end];
    }

    private void Tell()
    {
        foreach (Count count in _counts)
        {
            Tell(count);
        }

        for (int i = 0; i < _shown.Count; i++)
        {
            Clients.Monitors.Show(_client!, _shown[i].Args.Value, isNested: i > 0, _shown[i].Database);
        }

        Clients.Statistics.CountNested(_counts.Count);
        Release();
    }

    private void Tell(in Count count)
    {
        if (count.Error is not null && !count.IsPassed)
        {
            Clients.Statistics.Errors.Count(count.Error);
        }

        if (count.Ticks < 0)
        {
            count.Entry?.CountRejected();
            return;
        }

        CommandEntry entry = count.Entry!;
        entry.CountCalls(1, count.Ticks);
        if (Clients.CallTimes.CountsDurations)
        {
            entry.Durations.Add([LatencyHistogram.BucketOf(count.Ticks)]);
        }

        if (count.Error is not null)
        {
            entry.CountFailed();
        }

        if (count.Slow is not null && _client is not null)
        {
            Clients.CallTimes.Notice(_client.Caller, entry, count.Slow.Value, count.Ticks);
        }
    }

    /// <summary>What is to be told of a command.</summary>
    /// <param name="Entry">The command; null for one that is unknown.</param>
    /// <param name="Ticks">How long it ran; less than 0: it was refused.</param>
    /// <param name="Error">The error that it answered, or null.</param>
    /// <param name="Slow">The command, when it took so long that it is noticed.</param>
    /// <param name="IsPassed">Whether the handler answers the same error.</param>
    private readonly record struct Count(
        CommandEntry? Entry, long Ticks, byte[]? Error, KeptArguments? Slow, bool IsPassed = false);
}
