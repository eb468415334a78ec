using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.Administration.Migration;

/// <summary>MIGRATE. It runs in no transaction and no script: these hold
/// their shards, and would for as long as the target takes.</summary>
public sealed class MigrationModule(IKeyspaceCalls keyspace, IBackgroundTasks tasks, IClusterTopology cluster, INodeTls tls, TimeProvider time)
    : IModule
{
    private static readonly KeySpec Keys =
        KeySpec.Found(MigrateOptions.TryFindKeys, MigrateOptions.KeyAt).Used(KeyUse.RW | KeyUse.Access | KeyUse.Delete);

    public string Name => "migration";

    public void Register(IModuleRegistry registry) => registry.AddCommands(
        "generic",
        Row("MIGRATE", -6, Write | MovableKeys | Dangerous | NoMulti | NoScript, Keys, Migrate, "2.6.0",
            "O(N) where N is the size of the values.", "Moves or copies keys to another server.", "nondeterministic_output")
            .Plain());

    private Reply Migrate(in CommandCall call)
    {
        if (call.IsNested || call.Session is not IClientSession session)
        {
            return Reply.Error("ERR MIGRATE needs a connection that can wait"u8);
        }

        session.Redact(MigrateOptions.FindSecrets(call.Args));
        if (!MigrateOptions.TryParse(call.Args, out MigrateOptions? options, out Reply error))
        {
            return error;
        }

        ICallSequence calls = keyspace.Begin(call.Database);
        session.ReplyLater(tasks.Run(stop => AnswerAsync(options, calls, session, stop)));
        return Reply.None;
    }

    private async Task<byte[]> AnswerAsync(MigrateOptions options, ICallSequence calls, IClientSession session, CancellationToken stop)
    {
        using var target = new MigrationTarget(options, tls, time, stop) { MayAsk = cluster.IsDistributed };
        try
        {
            return LateReplies.Simple(await new KeyMigration(options, calls, target).RunAsync() ? "OK" : "NOKEY");
        }
        catch (MigrationException e)
        {
            return LateReplies.Error(e.Message);
        }
        catch (Exception e) when (e is StorageException or OutOfMemoryException)
        {
            return LateReplies.Error(Encoding.ASCII.GetString(e is StorageException ? RespErrors.StorageFailed : RespErrors.OutOfMemory));
        }
        catch (IOException)
        {
            return LateReplies.Error(Encoding.ASCII.GetString(RespErrors.DiskFull));
        }
        finally
        {
            calls.CreditWritesTo(session);
        }
    }
}
