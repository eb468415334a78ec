using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions.Records;

namespace Example.Module;

/// <summary>High scores that stay deleted.</summary>
public static class ScoreEntries
{
    public static void Submit(Key board, ReadOnlySpan<byte> player, long score)
    {
        byte[] prefix = PrefixOf(player);
        ElementCursor walk = board.Scan(ScoresModule.Score, prefix);
        byte[] name = walk.MoveNext() && walk.Element.StartsWith(prefix)
            ? walk.Element.ToArray()
            : [.. prefix, .. Encoding.ASCII.GetBytes($"{board.Dot.Stamp.Value:x16}{board.Dot.Origin.Value:x8}")];
        board.Put(ScoresModule.Score, name, ScoresModule.Encode(score), new PutOptions { IsUpdate = true });
    }

    public static long? Best(Key board, ReadOnlySpan<byte> player)
    {
        byte[] prefix = PrefixOf(player);
        long? best = null;
        ElementCursor walk = board.Scan(ScoresModule.Score, prefix);
        while (walk.MoveNext() && walk.Element.StartsWith(prefix))
        {
            best = Math.Max(best ?? long.MinValue, BinaryPrimitives.ReadInt64LittleEndian(walk.Value.Payload));
        }

        return best;
    }

    private static byte[] PrefixOf(ReadOnlySpan<byte> player) => [.. ScoresModule.Encode(player.Length), .. player];
}
