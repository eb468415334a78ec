using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Backup.Format;

/// <summary>A journal entry; see <see cref="Abstractions.Services.IPartitionSnapshot.ReadEntries"/>.</summary>
internal readonly record struct Entry(ReadOnlyMemory<byte> Bytes)
{
    private const int HeaderBytes = 24;

    public Dot Dot => new(new Stamp(BinaryPrimitives.ReadUInt64LittleEndian(Bytes.Span[4..])), new Origin(BinaryPrimitives.ReadUInt32LittleEndian(Bytes.Span[20..])));

    /// <exception cref="InvalidDataException">The bytes are not whole entries.</exception>
    public static IEnumerable<Entry> Split(ReadOnlyMemory<byte> entries)
    {
        while (!entries.IsEmpty)
        {
            int length = entries.Length < HeaderBytes ? 0 : BinaryPrimitives.ReadInt32LittleEndian(entries.Span);
            yield return length >= HeaderBytes && length <= entries.Length ? new Entry(entries[..length]) : throw new InvalidDataException("a journal entry is cut short");
            entries = entries[length..];
        }
    }
}
