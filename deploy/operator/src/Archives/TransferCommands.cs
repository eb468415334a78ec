using System.CommandLine;

namespace Marekvs.Operator.Archives;

/// <summary>What the operator's Jobs run beside a node. They know nothing of the API server.</summary>
internal sealed class TransferCommands(TimeProvider time)
{
    private readonly Option<string> _name = Required<string>("--name", "The name of the backup.");
    private readonly Option<string> _layout = Required<string>("--layout", "The cluster layout, which a restore must match.");
    private readonly Option<int> _node = Required<int>("--node", "The node's position in its region, from 1.");
    private readonly Option<string> _data = Required<string>("--data", "The node's data directory.");
    private readonly Option<string> _store = Required<string>("--store", "A folder, or the URL of a bucket.");
    private readonly Option<string> _s3Secret = new("--s3-secret") { Description = "A folder with the S3 credentials." };
    private readonly Option<string> _region = new("--region") { Description = "The region of the bucket." };
    private readonly Option<string> _proxy = new("--proxy") { Description = "The URL of an HTTP proxy for the bucket." };
    private readonly Option<bool> _isVirtualHosted = new("--virtual-hosted-style") { Description = "Put the bucket in the host name." };

    public Command Backup()
    {
        Option<string> host = Required<string>("--host", "The node's host name or address.");
        Option<int> port = Required<int>("--port", "The node's client port.");
        Option<string> secret = Required<string>("--secret", "A folder with the node's password.");
        Option<string> tls = new("--tls") { Description = "A folder with the TLS certificate, key and CA." };
        Option<int> keep = new("--keep") { Description = "For the last node: complete the backup, and retain this many." };
        Option<string> warningFile = new("--warning-file") { Description = "File for a warning that does not fail the backup." };
        var command = new Command("backup", "Backs up one node.") { host, port, secret, tls, keep, warningFile };
        return Transfer(command, async (given, backup, stopping) =>
        {
            bool isLast = given.GetValue(keep) > 0;

            // Kubernetes may run a Job's program twice, and files must not change under their manifest.
            if (!await backup.IsCompleteAsync(stopping))
            {
                var node = new NodeBackup(
                    given.GetRequiredValue(host), given.GetValue(port), new(given.GetRequiredValue(secret)),
                    given.GetValue(tls) is string files ? new(files) : null);
                await StoreAsync(given, node, backup, stopping);
                if (isLast)
                {
                    await backup.CompleteAsync(given.GetValue(_node), stopping);
                }
            }

            if (isLast && await TryPruneAsync(backup, given.GetValue(keep), stopping) is string warning)
            {
                given.InvocationConfiguration.Error.WriteLine(warning);
                if (given.GetValue(warningFile) is string file)
                {
                    await File.WriteAllTextAsync(file, warning, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        });
    }

    public Command Restore() => Transfer(
        new("restore", "Restores one node into an empty volume."),
        (given, backup, stopping) => backup.RestoreAsync(given.GetValue(_node), given.GetRequiredValue(_data), stopping));

    /// <summary>Never succeeds, for then the node would start.</summary>
    public Command Hold()
    {
        var command = new Command("hold", "Waits until it is stopped, while a volume is restored.");
        command.SetAction(async (_, stopping) =>
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return 1;
        });
        return command;
    }

    private async Task StoreAsync(ParseResult given, NodeBackup node, StoredBackup backup, CancellationToken stopping)
    {
        try
        {
            string folder = Path.Combine(given.GetRequiredValue(_data), "backupdir");
            await backup.WriteAsync(given.GetValue(_node), folder, await node.SealAsync(stopping), stopping);
        }
        finally
        {
            // What stays is discarded before the next backup.
            await node.DiscardAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns a warning instead of failing: the backup is complete, and its credentials often may not delete.</summary>
    private static async Task<string?> TryPruneAsync(StoredBackup backup, int keep, CancellationToken stopping)
    {
        try
        {
            await backup.PruneAsync(keep, stopping);
            return null;
        }
        catch (Exception e)
        {
            return $"older backups were not deleted: {e.Message}";
        }
    }

    private Command Transfer(Command command, Func<ParseResult, StoredBackup, CancellationToken, Task> run)
    {
        Array.ForEach<Option>([_name, _layout, _node, _data, _store, _s3Secret, _region, _proxy, _isVirtualHosted], command.Add);
        command.SetAction(async (given, stopping) =>
        {
            try
            {
                IBackupStore store = Open(given);
                using var connection = store as IDisposable;
                await run(given, new StoredBackup(store, given.GetRequiredValue(_name), given.GetRequiredValue(_layout)), stopping);
                return 0;
            }
            catch (Exception e)
            {
                // This line becomes the message of the cluster.
                given.InvocationConfiguration.Error.WriteLine((e is HttpRequestException ? e.GetBaseException() : e).Message);
                return 1;
            }
        });
        return command;
    }

    private IBackupStore Open(ParseResult given) =>
        (given.GetRequiredValue(_store), given.GetValue(_s3Secret), given.GetValue(_region)) switch
        {
            (string url, string secret, string region) => new S3Store(
                new S3Connection(new(url), region, new(secret), given.GetValue(_isVirtualHosted), given.GetValue(_proxy)), time),
            (string folder, null, null) when Directory.Exists(folder) => new FolderStore(folder),
            _ => throw new IOException("--store must be a folder, or a URL with --s3-secret and --region"),
        };

    private static Option<T> Required<T>(string name, string meaning) => new(name) { Description = meaning, Required = true };
}
