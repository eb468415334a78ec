using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Coordination;

/// <summary>Writes and reads what nodes ask each other about who runs commands; see <see cref="IPeerQuestions"/>.</summary>
internal static class PeerQuestion
{
    /// <param name="name">Who answers it.</param>
    /// <param name="words">What is asked.</param>
    public static RoutedCommand Of(string name, params byte[][] words) =>
        new(RoutedArguments.Write([Encoding.ASCII.GetBytes(name), .. words]));

    /// <summary>Finds the name and the words of what may be a question.</summary>
    /// <returns>Null when it is for an owner, is more than one command or does not decode.</returns>
    public static ArgumentRange[]? TryRead(RoutedCommand command)
    {
        try
        {
            return command is { Partition: null, IsTransaction: false } && RoutedArguments.Read(command.Arguments) is [var words]
                ? words
                : null;
        }
        catch (RecordFormatException)
        {
            return null;
        }
    }

    /// <summary>The number of a node or a partition as a word.</summary>
    public static byte[] ToBytes(ushort number)
    {
        byte[] bytes = new byte[sizeof(ushort)];
        BinaryPrimitives.WriteUInt16LittleEndian(bytes, number);
        return bytes;
    }

    /// <returns>Null when the word is no such number.</returns>
    public static ushort? ToNumber(ReadOnlySpan<byte> word) =>
        word.Length == sizeof(ushort) ? BinaryPrimitives.ReadUInt16LittleEndian(word) : null;
}
