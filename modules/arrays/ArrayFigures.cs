using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Arrays;

/// <summary>ARCOUNT, ARLEN and ARINFO.</summary>
internal static class ArrayFigures
{
    internal static Reply Count(in CommandCall call) =>
        SparseArray.TryOpen(call, out SparseArray array) ? Reply.Integer(array.Count) : Reply.WrongType;

    internal static Reply Length(in CommandCall call) =>
        SparseArray.TryOpen(call, out SparseArray array) ? call.Writer.Index(array.Length) : Reply.WrongType;

    internal static Reply Info(in CommandCall call)
    {
        bool isFull = call.Args.Count == 3 && call.Args[2].Is("FULL"u8);
        if (call.Args.Count > 2 && !isFull)
        {
            return Reply.SyntaxError;
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        if (!array.Key.Exists)
        {
            return Reply.Error(RespErrors.NoSuchKey);
        }

        var slices = new SliceCensus(array, isFull);
        RespWriter writer = call.Writer;
        writer.Map(isFull ? 12 : 7);
        writer.Field("count"u8).Integer(array.Count);
        writer.Field("len"u8).Index(array.Length);
        writer.Field("next-insert-index"u8).Index(array.Cursor is <= ArrayIndex.Max and var cursor ? cursor : 0);
        writer.Field("slices"u8).Integer(slices.Count);
        writer.Field("directory-size"u8).Index(slices.DirectorySize);
        writer.Field("super-dir-entries"u8).Index(slices.Directories);
        writer.Field("slice-size"u8).Index(SliceCensus.SlotsEach);
        if (isFull)
        {
            writer.Field("dense-slices"u8).Integer(slices.Dense.Count);
            writer.Field("sparse-slices"u8).Integer(slices.Sparse.Count);
            writer.Field("avg-dense-size"u8).Double(slices.Dense.AverageSize);
            writer.Field("avg-dense-fill"u8).Double(slices.Dense.Fill);
            writer.Field("avg-sparse-size"u8).Double(slices.Sparse.AverageSize);
        }

        return Reply.Written;
    }

    private static RespWriter Field(this RespWriter writer, ReadOnlySpan<byte> name)
    {
        writer.Bulk(name);
        return writer;
    }
}
