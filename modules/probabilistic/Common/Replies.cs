using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>Replies that several families share.</summary>
internal static class Replies
{
    /// <summary>A map of numbers; null stands for none.</summary>
    public static Reply Info(RespWriter writer, params ReadOnlySpan<(string Name, long? Value)> fields)
    {
        writer.Map(fields.Length);
        foreach ((string name, long? value) in fields)
        {
            Field(writer, name, value);
        }

        return Reply.Written;
    }

    public static void Field(RespWriter writer, string name, long? value)
    {
        writer.Simple(Encoding.ASCII.GetBytes(name));
        writer.Write(value is long number ? Reply.Integer(number) : Reply.Nil);
    }

    /// <summary>The reply of SCANDUMP.</summary>
    public static Reply Chunk(RespWriter writer, long iterator, byte[]? data)
    {
        writer.Array(2);
        writer.Integer(iterator);
        writer.Write(data is null ? Reply.Nil : Reply.Bulk(data));
        return Reply.Written;
    }
}
