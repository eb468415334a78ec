using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Administration.Migration;

/// <summary>
/// One MIGRATE. Nothing is locked while the target is awaited: keys are dumped and watched, sent, and deleted only if they
/// are still what the target has. One that was written meanwhile is sent again, and one that went is deleted there too, so
/// whatever other clients did has happened before the move.
/// </summary>
internal sealed class KeyMigration(MigrateOptions options, ICallSequence calls, MigrationTarget target)
{
    /// <summary>The most keys in one batch; their replies fit the buffer of any socket.</summary>
    private const int KeysAtOnce = 64;

    /// <summary>How often a key is sent before it is left to those who keep writing it.</summary>
    private const int RoundsMax = 16;

    private const string KeepsChanging =
        "TRYAGAIN a key kept changing while it was migrated; it stays here, and the target has an earlier value";

    private readonly List<KeyWatch> _watches = [];
    private readonly List<KeyDump> _dumps = [];
    private List<Transfer> _transfers = [];
    private string? _error;
    private bool _hasSent;
    private int _started;

    /// <returns>False when there was none of the keys.</returns>
    /// <exception cref="MigrationException">Some key was not moved, and is still here.</exception>
    /// <exception cref="IOException">A scratch file failed.</exception>
    public async Task<bool> RunAsync()
    {
        while (_started < options.Keys.Length)
        {
            try
            {
                _transfers = [.. options.Keys.Skip(_started).Take(KeysAtOnce).Select(name => new Transfer(name, Watch: null, Command: []))];
                await MoveAsync();
            }
            finally
            {
                _watches.ForEach(watch => watch.End());
                _watches.Clear();
                DisposeDumps();
            }
        }

        return _error is null ? _hasSent : throw new MigrationException(_error);
    }

    private async Task MoveAsync()
    {
        await SettleAsync();
        for (int round = 0; round < RoundsMax && _transfers.Count > 0; round++)
        {
            List<Transfer> sent = _transfers;
            (_transfers, _hasSent) = ([], true);
            foreach ((Transfer transfer, string? refusal) in sent.Zip(await target.RunAsync([.. sent.Select(one => one.Command)])))
            {
                if (refusal is not null)
                {
                    _error ??= refusal;
                }
                else if (!options.Copies && transfer.Watch is not null)
                {
                    _transfers.Add(transfer);
                }
            }

            await SettleAsync();
        }

        _error ??= _transfers.Count > 0 ? KeepsChanging : null;
    }

    /// <summary>Deletes the keys that the target has as they are, and finds what it is to be told of the others.</summary>
    private async Task SettleAsync()
    {
        if (_transfers.Exists(static transfer => transfer.Watch is not null))
        {
            await RunAsync(DeleteUnchanged);
        }

        if (_transfers.Count > 0)
        {
            await RunAsync(Prepare);
        }
    }

    private async Task RunAsync(CommandHandler handler)
    {
        var command = new CommandSpec(
            "MIGRATE", -2, CommandFlags.Write, KeySpec.All.Used(KeyUse.RM | KeyUse.Delete), handler);
        if (await calls.RunAsync(command, [[], .. _transfers.Select(transfer => transfer.Name)]) is [(byte)'-', .. var error, _, _])
        {
            throw new MigrationException(Encoding.UTF8.GetString(error));
        }
    }

    private Reply DeleteUnchanged(in CommandCall call)
    {
        List<Transfer> deleted = [];
        foreach (Transfer transfer in _transfers)
        {
            if (call.Open(transfer.Name) is { Exists: true } key && transfer.Watch is { IsChanged: false })
            {
                key.Delete();
                call.Keyspace.Notify(KeyspaceEvents.Generic, "del", key.Name);
                deleted.Add(transfer);
            }
        }

        call.Keyspace.AfterCommit(() => _transfers.RemoveAll(deleted.Contains));
        return Reply.Ok;
    }

    private Reply Prepare(in CommandCall call)
    {
        DisposeDumps();
        List<Transfer> next = [];
        int started = _started;
        foreach (Transfer transfer in _transfers)
        {
            if (transfer.Command is [])
            {
                if (_dumps.Sum(static dump => dump.Bytes.Length) >= call.Keyspace.WorkingBytes / 4)
                {
                    // The other keys go into the next batch.
                    break;
                }

                started++;
            }

            Key key = call.Open(transfer.Name);
            bool wasSent = transfer.Watch is not null;
            if (key.Type is not { } type)
            {
                next.AddRange(wasSent ? [new Transfer(transfer.Name, Watch: null, MigrationTarget.Arguments([.. "DEL"u8], transfer.Name))] : []);
            }
            else if (type.Rdb is null)
            {
                return Reply.Error($"ERR values of type {type.Name} cannot be dumped");
            }
            else if (type.Rdb.DescribeObstacle(key, isStreamed: false) is { } obstacle)
            {
                return Reply.Error($"ERR cannot dump {obstacle}");
            }
            else if (call.Keyspace.Watch(key) is { } watch)
            {
                _watches.Add(watch);
                next.Add(new Transfer(transfer.Name, watch, Restore(call, key, type.Rdb, wasSent || options.Replaces)));
            }
        }

        call.Keyspace.AfterCommit(() => (_transfers, _started) = (next, started));
        return Reply.Ok;
    }

    private Stream[] Restore(in CommandCall call, Key key, RdbForm form, bool replaces)
    {
        _dumps.Add(new KeyDump(call.Keyspace));
        _dumps[^1].Write(key, form);
        long left = key.Deadline == Cell.NoDeadline ? 0 : Math.Max(1, key.Deadline - call.Now);
        return
        [
            .. MigrationTarget.Arguments([.. "RESTORE"u8], key.Name.ToArray(), Encoding.ASCII.GetBytes(left.ToString(CultureInfo.InvariantCulture))),
            _dumps[^1].Bytes,
            .. replaces ? MigrationTarget.Arguments([[.. "REPLACE"u8]]) : [],
        ];
    }

    private void DisposeDumps()
    {
        _dumps.ForEach(static dump => dump.Dispose());
        _dumps.Clear();
    }

    /// <summary>A key on its way.</summary>
    /// <param name="Name">The key.</param>
    /// <param name="Watch">Tells whether it has changed since it was dumped; null when it was not.</param>
    /// <param name="Command">What makes it at the target what it was then.</param>
    private sealed record Transfer(byte[] Name, KeyWatch? Watch, Stream[] Command);
}
