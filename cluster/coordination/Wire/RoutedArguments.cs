using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// How commands travel from one node to another: one, or those of a transaction.
/// <code>
/// commands u32 x { arguments u32 x { length u32 | bytes } } | { digest u64 | name length u32 | name } of watched keys
/// </code>
/// What else the other node has to know stands first, each as a command of two words: <c>@db</c> with the number of the
/// database, unless it is 0, and <c>@as</c> with the rules of a user that bind what a script runs.
/// <c>@to-replica</c> and <c>@to-cross</c> name the role that the receiver must have.
/// </summary>
internal static class RoutedArguments
{
    /// <summary>What stands before the rules of a user.</summary>
    public static ReadOnlySpan<byte> As => "@as"u8;

    /// <summary>What stands before the number of a database.</summary>
    public static ReadOnlySpan<byte> In => "@db"u8;

    /// <summary>Precedes the partition of a call for <see cref="Role.Replica"/>.</summary>
    public static ReadOnlySpan<byte> ToReplica => "@to-replica"u8;

    /// <summary>Precedes the partition of a call for <see cref="Role.CrossRegionCoordinator"/>.</summary>
    public static ReadOnlySpan<byte> ToCrossRegion => "@to-cross"u8;

    public static byte[] Write(CommandArgs args, int database = 0, string? rules = null, Destination destination = default)
    {
        var writer = new RecordWriter(args.Bytes.Length + 64);
        WriteHead(writer, commands: 1, database, rules, destination);
        Write(writer, args);
        return writer.ToArray();
    }

    public static byte[] Write(IReadOnlyList<byte[]> args, int database = 0, Destination destination = default)
    {
        var writer = new RecordWriter();
        WriteHead(writer, commands: 1, database, rules: null, destination);
        writer.WriteUInt32((uint)args.Count);
        foreach (byte[] arg in args)
        {
            writer.WriteUInt32((uint)arg.Length);
            writer.WriteBytes(arg);
        }

        return writer.ToArray();
    }

    public static byte[] Write(Transaction transaction, int database = 0, string? rules = null, Destination destination = default)
    {
        var writer = new RecordWriter((int)transaction.Bytes + 64);
        WriteHead(writer, transaction.Count, database, rules, destination);
        for (int i = 0; i < transaction.Count; i++)
        {
            Write(writer, transaction.ArgsAt(i));
        }

        foreach (KeyWatch watch in transaction.Watches)
        {
            writer.WriteUInt64(watch.Digest);
            writer.WriteUInt32((uint)watch.Name.Length);
            writer.WriteBytes(watch.Name);
        }

        return writer.ToArray();
    }

    /// <exception cref="RecordFormatException">They do not decode.</exception>
    public static IReadOnlyList<ArgumentRange[]> Read(byte[] bytes) => Read(bytes, out _);

    /// <exception cref="RecordFormatException">They do not decode.</exception>
    public static IReadOnlyList<ArgumentRange[]> Read(byte[] bytes, out IReadOnlyList<ExpectedKey> watched)
    {
        var reader = new RecordReader(bytes);
        var commands = new ArgumentRange[ReadCount(ref reader)][];
        for (int i = 0; i < commands.Length; i++)
        {
            var args = new ArgumentRange[ReadCount(ref reader)];
            for (int j = 0; j < args.Length; j++)
            {
                uint length = reader.ReadUInt32();
                args[j] = new ArgumentRange(reader.Position, (int)Math.Min(length, int.MaxValue));
                reader.ReadBytes(args[j].Length);
            }

            commands[i] = args;
        }

        var keys = new List<ExpectedKey>();
        while (reader.Remaining > 0)
        {
            ulong digest = reader.ReadUInt64();
            uint length = reader.ReadUInt32();
            keys.Add(new ExpectedKey(reader.ReadBytes((int)Math.Min(length, int.MaxValue)).ToArray(), digest));
        }

        watched = keys;
        return commands;
    }

    /// <summary>Whatever is counted takes four bytes at least, and there is something.</summary>
    private static int ReadCount(ref RecordReader reader)
    {
        uint count = reader.ReadUInt32();
        return count > 0 && count <= reader.Remaining / 4
            ? (int)count
            : throw new RecordFormatException("a routed command has more parts than bytes");
    }

    private static void WriteHead(RecordWriter writer, int commands, int database, string? rules, Destination destination)
    {
        bool namesRole = destination.RegionalPartition is null;
        writer.WriteUInt32((uint)(commands + (database == 0 ? 0 : 1) + (rules is null ? 0 : 1) + (namesRole ? 1 : 0)));
        if (namesRole)
        {
            WritePair(writer, destination.Role == Role.Replica ? ToReplica : ToCrossRegion, destination.Partition.ToString(CultureInfo.InvariantCulture));
        }

        if (database != 0)
        {
            WritePair(writer, In, database.ToString(CultureInfo.InvariantCulture));
        }

        if (rules is not null)
        {
            WritePair(writer, As, rules);
        }
    }

    private static void WritePair(RecordWriter writer, ReadOnlySpan<byte> word, string said)
    {
        writer.WriteUInt32(2);
        writer.WriteUInt32((uint)word.Length);
        writer.WriteBytes(word);
        byte[] text = Encoding.Latin1.GetBytes(said);
        writer.WriteUInt32((uint)text.Length);
        writer.WriteBytes(text);
    }

    private static void Write(RecordWriter writer, CommandArgs args)
    {
        writer.WriteUInt32((uint)args.Count);
        for (int i = 0; i < args.Count; i++)
        {
            writer.WriteUInt32((uint)args[i].Length);
            writer.WriteBytes(args[i]);
        }
    }
}
