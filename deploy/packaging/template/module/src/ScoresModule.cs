using System.Buffers.Binary;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;

[assembly: MarekvsPlugin(typeof(Example.Module.ScoresModule))]

namespace Example.Module;

/// <summary>High scores. A player's best score survives, on whichever node it was set.</summary>
public sealed class ScoresModule : IModule
{
    public static readonly RecordKind Score = new(tag: 200, name: "high score", merge: KeepHigher)
    {
        MergeVersion = 1,
        Test = static (_, payload) => payload.Length == sizeof(long),
    };

    private static readonly KeyType Board = new("scores", order: 200, isSingle: false, _ => "scoretable", Score);

    public string Name => "scores";

    public static byte[] Encode(long score)
    {
        byte[] payload = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(payload, score);
        return payload;
    }

    public void Register(IModuleRegistry registry)
    {
        registry.AddKeyType(Board);
        registry.AddCommands(
            new("SCORE.SUBMIT", 4, CommandFlags.Write | CommandFlags.DenyOom | CommandFlags.Fast, KeySpec.One, Submit),
            new("SCORE.BEST", 3, CommandFlags.ReadOnly | CommandFlags.Fast, KeySpec.One, Best));
    }

    private static long Decode(ReadOnlySpan<byte> payload) => BinaryPrimitives.ReadInt64LittleEndian(payload);

    private static void KeepHigher(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, RecordWriter joined) =>
        joined.WriteBytes(Decode(left) >= Decode(right) ? left : right);

    // SCORE.SUBMIT board player score
    private static Reply Submit(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[3], out long score))
        {
            return Reply.Error("ERR the score is not an integer");
        }

        if (!call.TryOpen(call.Args[1], Board, out Key board))
        {
            return Reply.WrongType;
        }

        // A write is merged with what is there.
        board.Put(Score, call.Args[2], Encode(score));
        return Reply.Ok;
    }

    // SCORE.BEST board player
    private static Reply Best(in CommandCall call) =>
        !call.TryOpen(call.Args[1], Board, out Key board) ? Reply.WrongType
        : board.TryGet(Score, call.Args[2], out ElementValue best) ? Reply.Integer(Decode(best.Payload))
        : Reply.Nil;
}
