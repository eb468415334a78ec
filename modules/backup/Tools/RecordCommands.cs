using System.Security.Cryptography;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Backup.Format;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>The commands that restore keys from their records. They wait in a temporary file: <c>{ count i32 | length i32 | commands }</c>.</summary>
internal sealed class RecordCommands(string path) : IDisposable
{
    private readonly BinaryWriter _file = new(File.Create(path, bufferSize: 4096, FileOptions.DeleteOnClose));
    private readonly RespWriter _batch = new();
    private int _count;
    private int _database = -1;

    /// <summary>A type with a <see cref="RecordKind.Copy"/> function must see its records being written anew, so such a key is loaded under
    /// a temporary name and then copied.</summary>
    public void Add(int database, Key key)
    {
        if (database != _database)
        {
            Append("SELECT"u8.ToArray(), Encoding.ASCII.GetBytes($"{_database = database}"));
        }

        (byte[] name, byte[] type) = (key.Name.ToArray(), Encoding.UTF8.GetBytes(key.Type!.Name));
        if (name.Length > Limits.KeyNameBytesMax)
        {
            Append([.. "CLIENT"u8], [.. "CAPA"u8], [.. "import"u8]);
        }

        byte[]? temporary = key.Type.Kinds.Any(static kind => kind.Copy is not null)
            ? Encoding.ASCII.GetBytes($"marekvs-restore:{RandomNumberGenerator.GetHexString(32, lowercase: true)}")
            : null;
        KeyRecords.Write(key, part => Append([.. "SNAPSHOT"u8], [.. "LOAD"u8], temporary ?? name, type, part.ToArray()));
        if (temporary is not null)
        {
            Append([.. "COPY"u8], temporary, name, [.. "REPLACE"u8]);
            Append([.. "DEL"u8], temporary);
        }

        if (key.Deadline != Cell.NoDeadline)
        {
            Append([.. "PEXPIREAT"u8], name, Encoding.ASCII.GetBytes($"{key.Deadline}"));
        }
    }

    /// <summary>Sends them on a new connection, once, and waits until they are durable.</summary>
    public void Send(NodeClient target)
    {
        if (_database < 0)
        {
            return;
        }

        Append([.. "WAITAOF"u8], [.. "1"u8], [.. "0"u8], [.. "0"u8]);
        EndBatch();
        _file.Seek(0, SeekOrigin.Begin);
        using NodeClient node = target.ConnectAgain();
        using var batches = new BinaryReader(_file.BaseStream, Encoding.UTF8, leaveOpen: true);
        while (batches.BaseStream.Position < batches.BaseStream.Length)
        {
            int count = batches.ReadInt32();
            node.Pipeline(batches.ReadBytes(batches.ReadInt32()), count, "records of the backup, so the restore is incomplete");
        }
    }

    public void Dispose() => _file.Dispose();

    private void Append(params byte[][] command)
    {
        if (_batch.Length >= Limits.ImportedBytes)
        {
            EndBatch();
        }

        _batch.Array(command.Length);
        Array.ForEach(command, argument => _batch.Bulk(argument));
        _count++;
    }

    private void EndBatch()
    {
        _file.Write(_count);
        _file.Write(_batch.Length);
        _file.Write(_batch.Written);
        _batch.Clear();
        _count = 0;
    }
}
