using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Export;

/// <summary>Sorts head rows into the order in which a snapshot can read their element or page rows.</summary>
/// <remarks>They wait in a file. Each pass over it selects the next batch, so memory does not grow with their number.</remarks>
/// <param name="openScratch">Creates the file.</param>
/// <param name="batchMax">Rows that a pass selects.</param>
internal sealed class DeferredHeads(Func<FileStream> openScratch, int batchMax = 256 * 1024) : IDisposable
{
    private BinaryWriter? _file;
    private long _count;

    public void Add(ReadOnlySpan<byte> name, UInt128 order, ReadOnlySpan<byte> head)
    {
        _file ??= new BinaryWriter(new BufferedStream(openScratch()));
        _file.Write(StoredName.SpaceOf(name));
        _file.Write((ulong)(order >> 64));
        _file.Write((ulong)order);
        _file.Write(name.Length);
        _file.Write(head.Length);
        _file.Write(name);
        _file.Write(head);
        _count++;
    }

    /// <summary>The names and <see cref="HeadRow"/>s, by space and order.</summary>
    public IEnumerable<(byte[] Name, byte[] Head)> Sorted()
    {
        using var file = new BinaryReader(_file?.BaseStream ?? Stream.Null, System.Text.Encoding.UTF8, leaveOpen: true);
        (int Space, UInt128 Order) last = default;
        for (long left = _count; left > 0; left -= batchMax)
        {
            foreach ((long position, (int, UInt128) order) in SelectAfter(file, last))
            {
                (file.BaseStream.Position, last) = (position, order);
                (int name, int head) = (file.ReadInt32(), file.ReadInt32());
                yield return (file.ReadBytes(name), file.ReadBytes(head));
            }
        }
    }

    public void Dispose() => _file?.Dispose();

    private IEnumerable<(long Position, (int, UInt128) Order)> SelectAfter(BinaryReader file, (int, UInt128) last)
    {
        var lowest = new PriorityQueue<long, (int, UInt128)>(Comparer<(int, UInt128)>.Create(static (left, right) => right.CompareTo(left)));
        file.BaseStream.Position = 0;
        for (long i = 0; i < _count; i++)
        {
            (int, UInt128) order = (file.ReadInt32(), new UInt128(file.ReadUInt64(), file.ReadUInt64()));
            if (order.CompareTo(last) > 0)
            {
                lowest.Enqueue(file.BaseStream.Position, order);
            }

            if (lowest.Count > batchMax)
            {
                lowest.Dequeue();
            }

            file.BaseStream.Seek((long)file.ReadInt32() + file.ReadInt32(), SeekOrigin.Current);
        }

        return lowest.UnorderedItems.OrderBy(static item => item.Priority);
    }
}
