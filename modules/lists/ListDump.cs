using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Lists;

/// <summary>
/// A list in the RDB format: nodes of a quicklist, each a listpack of as many elements as fit or one long element as it
/// is. Ziplists and plain elements, which older versions wrote, are read as well.
/// </summary>
internal static class ListDump
{
    /// <summary>Bytes of a listpack by Redis's <c>list-max-listpack-size -2</c>.</summary>
    private const int NodeBytesMax = 8 * 1024;

    /// <summary>What Redis reckons an entry takes besides its text.</summary>
    private const int EntryBytesReckoned = 8;

    private const ulong PlainNode = 1;
    private const ulong PackedNode = 2;

    /// <summary>The encoding Redis chooses for a list of this size.</summary>
    internal static string EncodingOf(Key key)
    {
        var listpack = new ListpackWriter();
        ElementCursor walk = ListRecord.WalkFrom(key, ListEnd.Left);
        while (walk.MoveNext())
        {
            ReadOnlySpan<byte> value = ListRecord.ValueAt(walk);
            if (listpack.Length + value.Length > NodeBytesMax)
            {
                return "quicklist";
            }

            listpack.Add(value);
        }

        return "listpack";
    }

    internal static void Write(Key key, RdbWriter writer)
    {
        if (writer.IsStreamed)
        {
            WriteElements(key, writer);
            return;
        }

        // The number of nodes comes first. For a sink, a second walk spares holding them.
        IEnumerable<(ulong Form, byte[] Node)> nodes = NodesOf(ListRecord.WalkFrom(key, ListEnd.Left));
        List<(ulong, byte[])>? held = writer.Sink is null ? [.. nodes] : null;
        writer.BeginValue(RdbValueType.ListQuicklist2);
        writer.WriteLength((ulong)(held?.Count ?? NodesOf(ListRecord.WalkFrom(key, ListEnd.Left)).LongCount()));
        foreach ((ulong form, byte[] node) in held ?? nodes)
        {
            writer.WriteLength(form);
            writer.WriteString(node);
        }
    }

    internal static void Read(byte valueType, ref RdbReader reader, Key key)
    {
        var push = new ListPush(ListEnd.Right);
        if (valueType == RdbValueType.ListZiplist)
        {
            ReadZiplist(reader.ReadString(), key, ref push);
            return;
        }

        for (int left = reader.ReadCount(); left > 0; left--)
        {
            switch (valueType)
            {
                case RdbValueType.ListQuicklist2:
                    ReadNode(ref reader, key, ref push);
                    break;
                case RdbValueType.ListQuicklist:
                    ReadZiplist(reader.ReadString(), key, ref push);
                    break;
                default:
                    push.Add(key, reader.ReadString());
                    break;
            }
        }
    }

    /// <summary>The oldest form needs no number of nodes, which is known only once all are packed.</summary>
    private static void WriteElements(Key key, RdbWriter writer)
    {
        writer.BeginValue(RdbValueType.List);
        writer.WriteLength((ulong)key.Count(ListRecord.Type));
        for (ElementCursor walk = ListRecord.WalkFrom(key, ListEnd.Left); walk.MoveNext();)
        {
            writer.WriteString(ListRecord.ValueAt(walk));
        }
    }

    private static void ReadNode(ref RdbReader reader, Key key, ref ListPush push)
    {
        ulong form = reader.ReadLength();
        ReadOnlySpan<byte> node = reader.ReadString();
        if (form == PlainNode)
        {
            push.Add(key, node);
            return;
        }

        if (form != PackedNode)
        {
            throw new RecordFormatException("unknown form of a list node");
        }

        var elements = new ListpackReader(node);
        while (elements.MoveNext())
        {
            push.Add(key, elements.Current);
        }
    }

    private static void ReadZiplist(ReadOnlySpan<byte> node, Key key, ref ListPush push)
    {
        var elements = new ZiplistReader(node);
        while (elements.MoveNext())
        {
            push.Add(key, elements.Current);
        }
    }

    /// <summary>The nodes of a quicklist.</summary>
    private static IEnumerable<(ulong Form, byte[] Node)> NodesOf(ElementCursor walk)
    {
        ListpackWriter? open = null;
        while (walk.MoveNext())
        {
            int length = ListRecord.ValueAt(walk).Length;
            if (open?.Length + length + EntryBytesReckoned > NodeBytesMax)
            {
                yield return (PackedNode, open!.Complete().ToArray());
                open = null;
            }

            if (length > NodeBytesMax)
            {
                yield return (PlainNode, ListRecord.ValueAt(walk).ToArray());
            }
            else
            {
                (open ??= new ListpackWriter()).Add(ListRecord.ValueAt(walk));
            }
        }

        if (open is not null)
        {
            yield return (PackedNode, open.Complete().ToArray());
        }
    }
}
