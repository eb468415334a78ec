using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>Shows a pending entry in the conflict log: the element is its group and ID, and the value its consumer.</summary>
internal sealed class DeliveryConflicts : ConflictForm
{
    public override bool IsDelivery => true;

    public override byte[]? ElementOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload) =>
        [.. StreamRecords.GroupIn(name), (byte)' ', .. StreamRecords.PendingId(name).Format(new byte[StreamId.TextBytesMax])];

    public override bool TryGetValue(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> value)
    {
        value = PendingEntry.ConsumerIn(payload);
        return !PendingEntry.Decode(payload).IsReleased;
    }
}
