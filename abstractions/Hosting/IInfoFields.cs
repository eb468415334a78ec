namespace Marekvs.Abstractions.Hosting;

/// <summary>Supplies the numbers that Redis's own sections of <c>INFO</c> show about a feature, such as <c>sync_full</c>.</summary>
public interface IInfoFields
{
    /// <summary>A field's value, or null if it is not this source's. Any thread may call it; it must not block.</summary>
    long? ReadField(string name);

    /// <summary>Called by <c>CONFIG RESETSTAT</c>.</summary>
    void ResetStatistics()
    {
    }
}
