using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Refuses what does not decode.</summary>
internal static class RecordFormat
{
    /// <exception cref="RecordFormatException">It does not hold.</exception>
    public static void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new RecordFormatException(otherwise);
        }
    }
}
