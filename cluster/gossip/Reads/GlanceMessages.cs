using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// Glances and their answers, key by key in the same order. Any thread may answer. The answer for a key that is to be replaced
/// implies a short write permit, counted from the applied timestamp.
/// <code>
/// Glance   kind u8 | id u32 | the asker's origin u32 | to the end: { replaces u8 | length varint, name }
/// Glanced  kind u8 | id u32 | to the end: { 0: copy it | 1, applied of that origin u64, length varint, record }
/// </code>
/// </summary>
internal static class GlanceMessages
{
    public const int KeysMax = 2 * Limits.KeysFetchedAheadMax;

    private const int AnswerBytesMax = 512 * 1024;
    private const long PermitMilliseconds = 2000;

    [ThreadStatic]
    private static RecordWriter? _message;

    [ThreadStatic]
    private static RecordWriter? _record;

    public static byte[] Ask(uint id, Origin asker, IEnumerable<KeyGlance> glances)
    {
        RecordWriter message = Begin(MessageKind.Glance, id);
        message.WriteUInt32(asker.Value);
        foreach (KeyGlance glance in glances)
        {
            message.WriteByte(glance.Replaces ? (byte)1 : (byte)0);
            message.WriteLength(glance.Key.Name.Length);
            message.WriteBytes(glance.Key.Name);
        }

        return message.ToArray();
    }

    /// <summary>Answers at once, or on a reader of the store when that has brought keys in.</summary>
    /// <exception cref="RecordFormatException">That is no question.</exception>
    public static void Answer(byte[] question, IKeyCopies copies, LockTable locks, Action<byte[]> send)
    {
        List<byte[]> open = [];
        byte[] answer = AnswerFromMemory(question, copies, locks, open);
        if (open.Count == 0 || copies.LoadGlanced(open) is not { } loading)
        {
            send(answer);
            return;
        }

        _ = loading.ContinueWith(
            _ => send(AnswerFromMemory(question, copies, locks)), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    /// <param name="question">The question.</param>
    /// <param name="copies">What this node has.</param>
    /// <param name="locks">Grants write permits.</param>
    /// <param name="open">Receives the keys of which it says that they have to be copied.</param>
    /// <exception cref="RecordFormatException">That is no question.</exception>
    public static byte[] AnswerFromMemory(ReadOnlySpan<byte> question, IKeyCopies copies, LockTable locks, List<byte[]>? open = null)
    {
        var reader = new RecordReader(question);
        reader.ReadByte();
        RecordWriter message = Begin(MessageKind.Glanced, reader.ReadUInt32());
        RecordWriter record = _record ??= new RecordWriter();
        var asker = new Origin(reader.ReadUInt32());
        FetchKeys(reader, question, copies);
        while (reader.Remaining > 0)
        {
            bool replaces = reader.ReadByte() != 0;
            ReadOnlySpan<byte> name = reader.ReadBytes(reader.ReadLength());
            record.Clear();
            Stamp? applied = message.Length < AnswerBytesMax ? copies.ReadGlanced(name, replaces, asker, record) : null;
            if (replaces && applied is not null &&
                !locks.TryPermit(asker.Node, WritePermits.IdOf(KeyAddress.PartitionOf(name), name), PermitAfter(applied.Value)))
            {
                applied = null;
            }

            message.WriteByte(applied is null ? (byte)0 : (byte)1);
            if (applied is { } stamp)
            {
                message.WriteUInt64(stamp.Value);
                message.WriteLength(record.Length);
                message.WriteBytes(record.Written);
            }
            else
            {
                open?.Add(name.ToArray());
            }
        }

        return message.ToArray();
    }

    /// <summary>Reads what an answer says of the next key.</summary>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public static void Read(ref RecordReader reader, byte[] answer, Origin asker, IKeyCopies copies, KeyGlance glance)
    {
        if (reader.ReadByte() == 0)
        {
            return;
        }

        glance.Applied = new Dot(new Stamp(reader.ReadUInt64()), asker);
        glance.WritableThrough = PermitAfter(glance.Applied.Stamp);
        ReadOnlySpan<byte> record = reader.ReadBytes(reader.ReadLength());
        if (record.IsEmpty || copies.AdmitGlanced(record))
        {
            glance.Record = answer.AsMemory(reader.Position - record.Length, record.Length);
        }
    }

    private static Stamp PermitAfter(Stamp applied) => Stamp.FromUnixMilliseconds(applied.UnixMilliseconds + PermitMilliseconds);

    /// <summary>Checks the keys of a question, and has them brought near.</summary>
    private static void FetchKeys(RecordReader keys, ReadOnlySpan<byte> question, IKeyCopies copies)
    {
        Span<Range> names = stackalloc Range[KeysMax];
        int count = 0;
        while (keys.Remaining > 0)
        {
            keys.ReadByte();
            int length = keys.ReadBytes(keys.ReadLength()).Length;
            if (count == KeysMax || length > Limits.GlancedBytesMax)
            {
                throw new RecordFormatException("a remote read exceeds the limit");
            }

            names[count++] = (keys.Position - length)..keys.Position;
        }

        copies.FetchGlanced(question, names[..count]);
    }

    private static RecordWriter Begin(MessageKind kind, uint id)
    {
        RecordWriter message = _message ??= new RecordWriter();
        message.Clear();
        message.WriteByte((byte)kind);
        message.WriteUInt32(id);
        return message;
    }
}
