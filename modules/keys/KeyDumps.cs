using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Keys;

/// <summary>DUMP and RESTORE.</summary>
internal static class KeyDumps
{
    internal static Reply Dump(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        if (key.Type is not KeyType type)
        {
            return Reply.Nil;
        }

        if (type.Rdb is null)
        {
            return Reply.Error($"ERR values of type {type.Name} cannot be dumped");
        }

        if (type.Rdb.DescribeObstacle(key, isStreamed: false) is { } obstacle)
        {
            return Reply.Error($"ERR cannot dump {obstacle}");
        }

        // Only the reply's buffer is refused before it exceeds the memory budget.
        RespWriter reply = call.Writer;
        (int mark, ulong checksum) = (reply.Length, 0);
        var value = new RdbWriter
        {
            Sink = part =>
            {
                reply.Raw(part);
                checksum = Crc64.Append(checksum, part);
            },
        };
        type.Rdb.Write(key, value);
        reply.Raw(RdbPayload.SealRest(value, checksum));
        reply.BulkSince(mark);
        return Reply.Written;
    }

    internal static Reply Restore(in CommandCall call)
    {
        if (!RestoreOptions.TryParse(call.Args, out RestoreOptions options, out Reply error))
        {
            return error;
        }

        Key key = call.Open(call.Args[1]);
        if (key.Exists && !options.Replace)
        {
            return Reply.Error("BUSYKEY Target key name already exists."u8);
        }

        if (!RedisNumber.TryParseInt64(call.Args[2], out long timeToLive))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        if (timeToLive < 0)
        {
            return Reply.Error("ERR Invalid TTL value, must be >= 0"u8);
        }

        if (!RdbPayload.TryOpen(call.Args[3], out ReadOnlySpan<byte> payload))
        {
            return Reply.Error("ERR DUMP payload version or checksum are wrong"u8);
        }

        KeyType? before = key.Type;
        ResultBuilder result = key.Replace();
        Key restored = result.Key;
        if (RdbPayload.HasForeignType(call.Args[3]) || !TryRead(call, payload, restored))
        {
            // An error reply rolls back what was written.
            return Reply.Error("ERR Bad data format"u8);
        }

        long from = call.Now - (options.IsAbsolute ? call.TimeOfDay : 0);
        long deadline = timeToLive == 0 ? Cell.NoDeadline
            : timeToLive > long.MaxValue - 1 - from ? long.MaxValue - 1
            : from + timeToLive;
        if (call.Keyspace.EndsAtOnce(deadline))
        {
            restored.Delete();
            result.Publish();
            if (before is not null)
            {
                call.Keyspace.Notify(KeyspaceEvents.Generic, "del", key.Name);
            }

            return Reply.Ok;
        }

        if (deadline != Cell.NoDeadline)
        {
            restored.SetDeadline(deadline);
        }

        if (options.Frequency is { } frequency)
        {
            call.Keyspace.SetFrequency(restored, frequency);
        }

        call.Keyspace.Touch(restored, options.IdleMilliseconds);
        KeyType? after = restored.Type;
        result.Publish();
        call.Keyspace.Notify(KeyspaceEvents.Generic, "restore", key.Name);
        call.Keyspace.NotifyReplaced(key.Name, before, after);
        return Reply.Ok;
    }

    private static bool TryRead(in CommandCall call, ReadOnlySpan<byte> payload, Key key)
    {
        try
        {
            if (payload.IsEmpty || FormOf(call.Keyspace.Types, payload) is not RdbForm form)
            {
                return false;
            }

            var reader = new RdbReader(payload[1..]);
            form.Read(payload[0], ref reader, key);
            return reader.Remaining == 0 && key.Exists;
        }
        catch (RecordFormatException)
        {
            return false;
        }
    }

    private static RdbForm? FormOf(IReadOnlyList<KeyType> types, ReadOnlySpan<byte> payload)
    {
        foreach (KeyType type in types)
        {
            if (type.Rdb is RdbForm form && form.Reads(payload[0], payload[1..]))
            {
                return form;
            }
        }

        return null;
    }
}
