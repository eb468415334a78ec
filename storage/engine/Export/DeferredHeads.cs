using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Export;

/// <summary>Sorts the head rows of large collections by object ID, the order in which a snapshot can read their elements.</summary>
/// <remarks>They wait in a file. Each pass over it selects the next batch, so memory does not grow with their number.</remarks>
/// <param name="openScratch">Creates the file.</param>
/// <param name="batchMax">Rows that a pass selects.</param>
internal sealed class DeferredHeads(Func<FileStream> openScratch, int batchMax = 256 * 1024) : IDisposable
{
    private BinaryWriter? _file;
    private long _count;

    public void Add(ReadOnlySpan<byte> name, ulong objectId, ReadOnlySpan<byte> head)
    {
        _file ??= new BinaryWriter(new BufferedStream(openScratch()));
        _file.Write(StoredName.SpaceOf(name));
        _file.Write(objectId);
        _file.Write(name.Length);
        _file.Write(head.Length);
        _file.Write(name);
        _file.Write(head);
        _count++;
    }

    /// <summary>The names and <see cref="HeadRow"/>s, by space and object ID.</summary>
    public IEnumerable<(byte[] Name, byte[] Head)> Sorted()
    {
        using var file = new BinaryReader(_file?.BaseStream ?? Stream.Null, System.Text.Encoding.UTF8, leaveOpen: true);
        (int Space, ulong Id) last = default;
        for (long left = _count; left > 0; left -= batchMax)
        {
            foreach ((long position, (int, ulong) order) in SelectAfter(file, last))
            {
                (file.BaseStream.Position, last) = (position, order);
                (int name, int head) = (file.ReadInt32(), file.ReadInt32());
                yield return (file.ReadBytes(name), file.ReadBytes(head));
            }
        }
    }

    public void Dispose() => _file?.Dispose();

    private IEnumerable<(long Position, (int, ulong) Order)> SelectAfter(BinaryReader file, (int, ulong) last)
    {
        var lowest = new PriorityQueue<long, (int, ulong)>(Comparer<(int, ulong)>.Create(static (left, right) => right.CompareTo(left)));
        file.BaseStream.Position = 0;
        for (long i = 0; i < _count; i++)
        {
            (int, ulong) order = (file.ReadInt32(), file.ReadUInt64());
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
