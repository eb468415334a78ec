using System.Runtime.CompilerServices;
using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Abstractions.Commands;

/// <summary>Elements chosen at random, every choice of so many as likely as any other; for SRANDMEMBER,
/// HRANDFIELD and their like.</summary>
/// <remarks>Draws first, then selection over the rest: every choice is equally likely, and few wanted elements cost
/// few reads whatever the size.</remarks>
public static class RandomElements
{
    /// <summary>From this part of a collection on, walking it costs less than drawing until enough different elements
    /// came up.</summary>
    private const long WalkFromOneIn = 3;

    /// <summary>The same for more than <see cref="FewElements"/>. A large collection may be on disk, where a draw costs as much as
    /// walking past so many elements.</summary>
    private const long LargeWalkFromOneIn = 64;

    private const long FewElements = 256;

    /// <summary>Draws for each wanted element; as many are far from likely to be needed.</summary>
    private const long DrawsPerElement = 8;

    /// <summary>Parses the arguments after the key: <c>count [option]</c>. A negative count allows repeats.</summary>
    /// <param name="args">The command, with at least the count.</param>
    /// <param name="option">The keyword that asks for values too, such as WITHSCORES; empty if the command has none.</param>
    /// <param name="count">The count.</param>
    /// <param name="hasOption">Whether the keyword is given.</param>
    /// <param name="error">The reply if the arguments are invalid, or exceed <see cref="Limits.RepeatedDrawsMax"/>.</param>
    public static bool TryParseCount(CommandArgs args, ReadOnlySpan<byte> option, out long count, out bool hasOption, out Reply error)
    {
        hasOption = args.Count == 4 && !option.IsEmpty && Ascii.EqualsIgnoreCase(args[3], option);
        error = !RedisNumber.TryParseInt64(args[2], out count) ? Reply.Error(RespErrors.NotInteger)
            : count == long.MinValue ? Reply.Error($"ERR value is out of range, value must between {-long.MaxValue} and {long.MaxValue}")
            : args.Count > 3 && !hasOption ? Reply.SyntaxError
            : hasOption && Math.Abs(count) > long.MaxValue / 2 ? Reply.Error("ERR value is out of range"u8)
            : count < -Limits.RepeatedDrawsMax ? Reply.Error($"ERR value is out of range, a negative count must be at least {-Limits.RepeatedDrawsMax}")
            : default;
        return !error.IsError;
    }

    /// <summary>Visits that many different elements, or all when there are not as many.</summary>
    /// <param name="keyspace">The call.</param>
    /// <param name="key">The key; it must not be written before the last visit.</param>
    /// <param name="type">Its type; elements of the counted kind are chosen.</param>
    /// <param name="wanted">How many are wanted.</param>
    /// <param name="visit">Receives them.</param>
    public static void Choose(KeyspaceCall keyspace, Key key, KeyType type, long wanted, ElementVisitor visit)
    {
        ArgumentNullException.ThrowIfNull(keyspace);
        ArgumentNullException.ThrowIfNull(type);
        ArgumentNullException.ThrowIfNull(visit);
        long count = key.Count(type);
        HashSet<byte[]> chosen = new(BytesComparer.Instance);
        if (wanted <= count / (wanted <= FewElements ? WalkFromOneIn : LargeWalkFromOneIn) && !TryDraw(key, type.Kind, wanted, chosen, visit))
        {
            return;
        }

        ElementCursor? ordered = wanted >= count ? key.ScanInserted(type.Kind) : null;
        Select(keyspace.Random, ordered ?? key.Scan(type.Kind), count, wanted, chosen, visit);
    }

    /// <summary>Writes that many independent draws to the reply, so elements may repeat. The caller writes the header.</summary>
    /// <param name="call">The command.</param>
    /// <param name="key">An existing key.</param>
    /// <param name="type">Its type; elements of the counted kind are drawn.</param>
    /// <param name="wanted">The number of draws.</param>
    /// <param name="answer">Writes one element. Its output is reused for repeats.</param>
    public static void WriteWithRepeats(in CommandCall call, Key key, KeyType type, long wanted, ElementAnswer answer)
    {
        ArgumentNullException.ThrowIfNull(type);
        ArgumentNullException.ThrowIfNull(answer);
        long count = wanted > FewElements ? key.Count(type) : 0;
        if (count > 0 && wanted > count / LargeWalkFromOneIn)
        {
            WriteFromWalk(call, key.Scan(type.Kind), count, wanted, answer);
            return;
        }

        for (; wanted > 0 && key.TryDraw(type.Kind, out ElementCursor? drawn); wanted--)
        {
            answer(call.Writer, drawn.Element, drawn.Value);
        }
    }

    /// <summary>Draws ranks in ascending order, encodes their elements in one walk, and shuffles them into the reply.</summary>
    /// <remarks>Bentley and Saxe, "Generating Sorted Lists of Random Numbers", 1980.</remarks>
    private static void WriteFromWalk(in CommandCall call, ElementCursor walk, long count, long wanted, ElementAnswer answer)
    {
        HeapRoom.OfProcess.Take(wanted <= Array.MaxLength ? wanted * Unsafe.SizeOf<Range>() : long.MaxValue / 2);
        Range[] draws = GC.AllocateUninitializedArray<Range>((int)wanted);
        var encoded = new RespWriter { ProtocolVersion = call.Writer.ProtocolVersion };
        Random random = call.Keyspace.Random;
        (double shareAhead, long passed, int start, long replyBytes) = (1, 0, 0, 0);
        for (int i = 0; i < draws.Length; i++)
        {
            shareAhead *= Math.Pow(1 - random.NextDouble(), 1.0 / (draws.Length - i));
            for (long rank = Math.Min(count - 1, (long)((1 - shareAhead) * count)); passed <= rank; passed++)
            {
                if (!walk.MoveNext())
                {
                    // The call runs again.
                    return;
                }

                if (passed == rank)
                {
                    start = encoded.Length;
                    answer(encoded, walk.Element, walk.Value);
                }
            }

            draws[i] = start..encoded.Length;
            replyBytes += encoded.Length - start;
        }

        if (replyBytes >= HeapRoom.AskFrom)
        {
            // A reply that cannot fit is refused before it fills the heap.
            HeapRoom.OfProcess.Take(replyBytes <= Array.MaxLength ? replyBytes : long.MaxValue / 2);
        }

        random.Shuffle(draws);
        foreach (Range draw in draws)
        {
            call.Writer.Raw(encoded.Written[draw]);
        }
    }

    /// <returns>False if there is nothing to draw, or the call has to run again.</returns>
    private static bool TryDraw(Key key, RecordKind kind, long wanted, HashSet<byte[]> chosen, ElementVisitor visit)
    {
        for (long draws = wanted * DrawsPerElement; draws > 0 && chosen.Count < wanted; draws--)
        {
            if (!key.TryDraw(kind, out ElementCursor? drawn))
            {
                return false;
            }

            if (chosen.Add(drawn.Element.ToArray()))
            {
                visit(drawn.Element, drawn.Value);
            }
        }

        return true;
    }

    /// <summary>Goes through the elements not yet chosen and takes each with the chance that makes every choice of the
    /// rest as likely as any other.</summary>
    /// <remarks>Knuth, The Art of Computer Programming, volume 2, section 3.4.2, algorithm S.</remarks>
    private static void Select(
        Random random, ElementCursor walk, long count, long wanted, HashSet<byte[]> drawn, ElementVisitor visit)
    {
        long missing = wanted - drawn.Count;
        for (long left = count - drawn.Count; missing > 0 && walk.MoveNext();)
        {
            if (drawn.Count > 0 && drawn.Contains(walk.Element.ToArray()))
            {
                continue;
            }

            if (random.NextInt64(left) < missing)
            {
                visit(walk.Element, walk.Value);
                walk.Retain();
                missing--;
            }

            left--;
        }
    }
}
