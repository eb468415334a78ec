using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.RedisReplication.Import;

/// <summary><c>RDB.LOADSTRINGS strings</c>, with which <c>marekvs import</c> reaches the <see cref="IStringLoader"/>. It answers 1, or 0 if
/// nothing was written.</summary>
public sealed class LoadModule(IStringLoader loader, IBackgroundTasks tasks) : IModule
{
    internal const string Command = "RDB.LOADSTRINGS";

    public string Name => "import";

    public void Register(IModuleRegistry registry) => registry.AddCommands(
        "server",
        Row(Command, 2, Write | Admin | NoScript | NoMulti, Load, "8.10.0", "O(N) where N is the number of keys.", "Creates the strings of an import on disk."));

    private Reply Load(in CommandCall call)
    {
        // The command names no keys that access rules could check.
        if (call.Session is not IClientSession session || session.AllowedKeys(call.Database, forWriting: true) is not null)
        {
            return Reply.Boolean(false);
        }

        (int database, byte[] strings) = (call.Database, call.Args[1].ToArray());
        session.Redact(~1UL);
        session.ReplyLater(tasks.Run(stopping => Task.FromResult(Answer(database, strings, stopping))));
        return Reply.None;
    }

    private byte[] Answer(int database, byte[] strings, CancellationToken stopping)
    {
        try
        {
            return loader.TryLoad(database, strings, stopping) ? [.. ":1\r\n"u8] : [.. ":0\r\n"u8];
        }
        catch (Exception e) when (e is RecordFormatException or StorageException or IOException or OperationCanceledException or OutOfMemoryException)
        {
            return LateReplies.Error($"ERR {e.Message}");
        }
    }
}
