using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Arrays;

/// <summary>ARGREP.</summary>
internal static class ArraySearch
{
    internal static Reply Grep(in CommandCall call)
    {
        if (!TryParseBound(call.Args[2], out ulong? first) || !TryParseBound(call.Args[3], out ulong? last))
        {
            return ArrayArguments.InvalidIndex;
        }

        var query = new SearchQuery();
        if (query.Parse(call.Args) is { IsError: true } error)
        {
            return error;
        }

        if (!SparseArray.TryOpen(call, out SparseArray array))
        {
            return Reply.WrongType;
        }

        int mark = call.Writer.Length;
        long found = 0;
        ElementWalk walk = array.Walk(new SlotRange(first ?? EndOf(array), last ?? EndOf(array)));
        while (found < query.Limit && walk.MoveNext())
        {
            if (!query.Matches(walk.Value))
            {
                continue;
            }

            found++;
            if (query.WithValues)
            {
                call.Writer.Element(walk.Index, walk.Value);
            }
            else
            {
                call.Writer.Index(walk.Index);
            }
        }

        call.Writer.ArraySince(mark, found);
        return Reply.Written;
    }

    private static ulong EndOf(SparseArray array) => Math.Max(array.Length, 1) - 1;

    /// <summary>Reads an index, a minus for 0, or a plus for that of the last element: null.</summary>
    private static bool TryParseBound(ReadOnlySpan<byte> text, out ulong? bound)
    {
        bool isIndex = ArrayIndex.TryParse(text, out ulong index);
        bound = text is [(byte)'+'] ? null : index;
        return isIndex || text is [(byte)'+' or (byte)'-'];
    }
}
