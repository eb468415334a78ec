using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>What calls have cost the node.</summary>
/// <param name="Nanoseconds">How long they ran.</param>
/// <param name="RequestBytes">What was received.</param>
/// <param name="ReplyBytes">What was answered.</param>
public readonly record struct CallCost(long Nanoseconds, long RequestBytes, long ReplyBytes)
{
    // A sign, ten digits and two line ends.
    private const int FrameBytesMax = 15;

    /// <summary>The duration.</summary>
    public long Microseconds => Nanoseconds / 1000;

    /// <summary>Requests and replies together.</summary>
    public long Bytes => RequestBytes + ReplyBytes;

    /// <summary>Adds two costs.</summary>
    public static CallCost operator +(CallCost left, CallCost right) => new(
        left.Nanoseconds + right.Nanoseconds, left.RequestBytes + right.RequestBytes, left.ReplyBytes + right.ReplyBytes);

    /// <summary>Divides a cost into equal shares.</summary>
    public static CallCost operator /(CallCost cost, int shares) =>
        new(cost.Nanoseconds / shares, cost.RequestBytes / shares, cost.ReplyBytes / shares);

    /// <summary>The bytes of a command in RESP.</summary>
    public static long SizeOf(CommandArgs args)
    {
        long bytes = HeadBytes(args.Count);
        foreach (ArgumentRange argument in args.Ranges)
        {
            bytes += HeadBytes(argument.Length) + argument.Length + "\r\n".Length;
        }

        return bytes;
    }

    /// <summary>No less than <see cref="SizeOf"/>, without a look at each argument.</summary>
    public static long SizeAtMost(CommandArgs args) => args.Bytes.Length + ((args.Count + 1L) * FrameBytesMax);

    private static long HeadBytes(int length)
    {
        long bytes = "$0\r\n".Length;
        for (; length >= 10; length /= 10)
        {
            bytes++;
        }

        return bytes;
    }
}
