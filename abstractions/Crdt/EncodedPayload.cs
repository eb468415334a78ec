namespace Marekvs.Abstractions.Crdt;

/// <summary>Where a value lies in the bytes of its record; see <see cref="CellCodec.ReadWithout"/>.</summary>
public sealed class EncodedPayload
{
    private readonly int _offset;

    // If so, the revisions of a PatchedValue follow it.
    private readonly bool _isPatched;

    internal EncodedPayload(int offset, int length, bool isPatched) => (_offset, Length, _isPatched) = (offset, length, isPatched);

    /// <summary>Its length in bytes.</summary>
    public int Length { get; }

    /// <summary>Encodes it as the pages of a <see cref="PagedValue"/>. Those after the first need no row if they are unpatched zeros.</summary>
    /// <param name="record">The bytes of its record.</param>
    /// <param name="row">Holds the row of each page in turn.</param>
    /// <param name="written">Is called with the index of each.</param>
    /// <returns>See <see cref="CellDot.PatchDigest"/>.</returns>
    public ulong? WritePages(ReadOnlySpan<byte> record, RecordWriter row, Action<int> written)
    {
        ArgumentNullException.ThrowIfNull(row);
        ArgumentNullException.ThrowIfNull(written);
        ReadOnlySpan<byte> payload = record.Slice(_offset, Length);
        var heads = new RecordReader(record[(_offset + Length)..]);
        Span<Dot> revisions = stackalloc Dot[ValuePage.Blocks];
        (int left, ulong digest) = (_isPatched ? heads.ReadLength() : 0, 0);
        ValueBlock next = left > 0 ? ValueBlock.ReadHead(ref heads, previous: -1, Length) : default;
        for (int index = 0; index < ValuePage.CountFor(Length); index++)
        {
            revisions.Clear();
            while (left > 0 && next.Index / ValuePage.Blocks == index)
            {
                revisions[next.Index % ValuePage.Blocks] = next.Revision;
                digest ^= ValueBlock.Of(payload, next.Index, next.Revision).Digest;
                next = --left > 0 ? ValueBlock.ReadHead(ref heads, next.Index, Length) : default;
            }

            ReadOnlySpan<byte> bytes = ValuePage.Slice(payload, index, ValuePage.Size);
            if (index == 0 || bytes.ContainsAnyExcept((byte)0) || revisions.ContainsAnyExcept(default(Dot)))
            {
                ValuePage.Write(row, bytes, revisions);
                written(index);
            }
        }

        return _isPatched ? digest : null;
    }

    /// <summary>Validates a value in the long form of a record, and moves the reader behind it.</summary>
    internal static EncodedPayload Skip(ref RecordReader reader, bool isPatched)
    {
        int length = reader.ReadBytes(reader.ReadLength()).Length;
        var payload = new EncodedPayload(reader.Position - length, length, isPatched);
        for (int left = isPatched ? reader.ReadLength() : 0, previous = -1; left > 0; left--)
        {
            previous = ValueBlock.ReadHead(ref reader, previous, length).Index;
        }

        return payload;
    }
}
