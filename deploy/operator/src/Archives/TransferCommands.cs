using System.CommandLine;

namespace Marekvs.Operator.Archives;

/// <summary>The commands that restore a node's volume. They do not use the API server.</summary>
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

    public Command Restore()
    {
        var command = new Command("restore", "Restores one node into an empty volume.")
        {
            _name, _layout, _node, _data, _store, _s3Secret, _region, _proxy, _isVirtualHosted,
        };
        command.SetAction(async (given, stopping) =>
        {
            try
            {
                IBackupStore store = Open(given);
                using var connection = store as IDisposable;
                var backup = new StoredBackup(store, given.GetRequiredValue(_name), given.GetRequiredValue(_layout));
                await backup.RestoreAsync(given.GetValue(_node), given.GetRequiredValue(_data), stopping);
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
