using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Budgets.Records;

/// <summary>The payload of a head record: the three numbers as varints.</summary>
/// <param name="TokenMilliseconds">The default lifetime of a token.</param>
/// <param name="AmountMax">The largest reservation; 0 for no limit.</param>
/// <param name="WindowMilliseconds">0 for a budget that never refills.</param>
internal readonly record struct BudgetSettings(long TokenMilliseconds, long AmountMax, long WindowMilliseconds)
{
    public static BudgetSettings Read(ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        var settings = new BudgetSettings(
            reader.ReadNumber(Limits.BudgetMillisecondsMax), reader.ReadNumber(Limits.BudgetCapacityMax), reader.ReadNumber(Limits.BudgetMillisecondsMax));
        return settings.TokenMilliseconds > 0 && reader.Remaining == 0 ? settings : throw RecordFields.Invalid();
    }

    public long WindowAt(long now) => WindowMilliseconds == 0 ? 0 : now / WindowMilliseconds;

    public byte[] ToBytes()
    {
        var writer = new RecordWriter(32);
        writer.WriteNumber(TokenMilliseconds);
        writer.WriteNumber(AmountMax);
        writer.WriteNumber(WindowMilliseconds);
        return writer.ToArray();
    }
}
