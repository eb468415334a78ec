using System.Buffers.Binary;
using System.Text;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The keys of one subscriber's rows in the store. Programs without subscribers never read these tables.
/// <code>
/// 0x20 name                                        version i64 | seal u64, see ChangeSubscriptions
/// 0x21 name | 0 | space u16 | partition u16        needs a scan u8 | { length, key name }: the changes that the rows lack
/// 0x22 name | 0 | space u16 | partition u16 | key  a derived row
/// 0x23 name | 0                                    the keys that it follows, see KeyFilter
/// 0x23 name | 0 | key                              a node-wide row
/// </code>
/// </summary>
internal sealed class DerivedKeys(string subscriber)
{
    public const byte Headers = 0x20;
    private const byte States = 0x21;
    private const byte Rows = 0x22;
    private const byte NodeRows = 0x23;

    private readonly byte[] _name = Encoding.ASCII.GetBytes(subscriber);

    public byte[] Header => [Headers, .. _name];

    public (byte[] From, byte[] To) AllStates => All(States);

    public (byte[] From, byte[] To) AllRows => All(Rows);

    public (byte[] From, byte[] To) AllNodeRows => All(NodeRows);

    public static string SubscriberIn(ReadOnlySpan<byte> header) => Encoding.ASCII.GetString(header[1..]);

    public static (int Space, ushort Partition) SliceIn(ReadOnlySpan<byte> state) =>
        (BinaryPrimitives.ReadUInt16BigEndian(state[^4..]), BinaryPrimitives.ReadUInt16BigEndian(state[^2..]));

    public byte[] State(int space, int partition) => Of(States, space, partition);

    /// <summary>The prefix of a slice's rows; that of the next partition is their upper bound.</summary>
    public byte[] RowPrefix(int space, int partition) => Of(Rows, space, partition);

    private byte[] Of(byte table, int space, int partition) =>
        [table, .. _name, 0, (byte)(space >> 8), (byte)space, (byte)(partition >> 8), (byte)partition];

    private (byte[] From, byte[] To) All(byte table) => ([table, .. _name, 0], [table, .. _name, 1]);
}
