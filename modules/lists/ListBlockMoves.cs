using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Lists;

/// <summary>LMOVEM and BLMOVEM: move several elements from one list to another.</summary>
internal static class ListBlockMoves
{
    private const int MoveOptionsAt = 5;
    private const int WaitOptionsAt = 6;

    internal static Reply Move(in CommandCall call) =>
        Block.TryParse(call.Args, MoveOptionsAt, out Block block, out Reply error) ? Move(call, block) : error;

    internal static Reply WaitAndMove(in CommandCall call)
    {
        if (!Block.TryParse(call.Args, WaitOptionsAt, out Block block, out Reply error) ||
            !WaitTimeout.TryParseSeconds(call.Args[5], call.Now, out long milliseconds, out error))
        {
            return error;
        }

        Key source = call.Open(call.Args[1]);
        bool isThere = source.Exists &&
            (!ReferenceEquals(source.Type, ListRecord.Type) || source.Count(ListRecord.Type) >= block.Least);
        return isThere || call.IsNested ? Move(call, block)
            : call.Retry == CallRetry.TimedOut ? Reply.NilArray
            : Reply.WaitForKeys(milliseconds, ListRecord.Type);
    }

    private static Reply Move(in CommandCall call, Block block)
    {
        if (!call.TryOpen(call.Args[1], ListRecord.Type, out Key source) ||
            !call.TryOpen(call.Args[2], ListRecord.Type, out Key destination))
        {
            return Reply.WrongType;
        }

        long count = Math.Min(block.Count, source.Count(ListRecord.Type));
        if (count < block.Least)
        {
            return Reply.NilArray;
        }

        var taken = new List<(byte[] Position, byte[] Value)>();
        ElementCursor walk = ListRecord.WalkFrom(source, block.From);
        while (taken.Count < count && walk.MoveNext())
        {
            taken.Add((walk.Element.ToArray(), ListRecord.ValueAt(walk).ToArray()));
        }

        // As they are to lie in the destination: one by one, the last one pushed to the left is the first.
        List<byte[]> moved = [.. taken.Select(element => element.Value)];
        if (block.KeepsOrder ? block.From == ListEnd.Right : block.To == ListEnd.Left)
        {
            moved.Reverse();
        }

        // Pushed before they are popped, as LMOVE does.
        var push = new ListPush(block.To);
        for (int i = 0; i < moved.Count; i++)
        {
            push.Add(destination, moved[block.To == ListEnd.Left ? moved.Count - 1 - i : i]);
        }

        foreach ((byte[] position, _) in taken)
        {
            source.Remove(ListRecord.Kind, position);
        }

        call.Keyspace.Notify(KeyspaceEvents.List, block.To.PushEvent(), destination.Name);
        ListPops.NotifyTaken(call, source, block.From.PopEvent());
        call.Writer.Array(moved.Count);
        foreach (byte[] value in moved)
        {
            call.Writer.Bulk(value);
        }

        return Reply.Written;
    }

    /// <summary>What is moved, and how.</summary>
    /// <param name="From">The end of the source.</param>
    /// <param name="To">The end of the destination.</param>
    /// <param name="Count">How many elements.</param>
    /// <param name="IsExact">Whether fewer are not moved.</param>
    /// <param name="KeepsOrder">Whether they lie in the destination as they did in the source.</param>
    private readonly record struct Block(ListEnd From, ListEnd To, long Count, bool IsExact, bool KeepsOrder)
    {
        /// <summary>With fewer elements nothing is moved.</summary>
        internal long Least => IsExact ? Count : 1;

        internal static bool TryParse(CommandArgs args, int optionsAt, out Block block, out Reply error)
        {
            block = default;
            error = Reply.SyntaxError;
            if (!ListEnds.TryParse(args[3], out ListEnd from) || !ListEnds.TryParse(args[4], out ListEnd to))
            {
                return false;
            }

            block = new Block(from, to, Count: 1, IsExact: false, KeepsOrder: false);
            if (args.Count == optionsAt)
            {
                error = default;
                return true;
            }

            if (args.Count != optionsAt + 3)
            {
                return false;
            }

            bool isExact = Ascii.EqualsIgnoreCase(args[optionsAt], "EXACTLY"u8);
            bool keepsOrder = Ascii.EqualsIgnoreCase(args[optionsAt + 2], "BULK"u8);
            if ((!isExact && !Ascii.EqualsIgnoreCase(args[optionsAt], "COUNT"u8)) ||
                (!keepsOrder && !Ascii.EqualsIgnoreCase(args[optionsAt + 2], "OBO"u8)))
            {
                return false;
            }

            bool isNumber = RedisNumber.TryParseInt64(args[optionsAt + 1], out long count);
            error = isNumber && count > 0 ? default : Reply.Error(RespErrors.NotPositive);
            block = new Block(from, to, count, isExact, keepsOrder);
            return !error.IsError;
        }
    }
}
