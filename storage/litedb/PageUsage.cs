using LiteDB.Engine;

namespace Marekvs.Storage.LiteDb;

/// <summary>Estimates from a sample of pages how much smaller a copy of the database would be. It needs no bookkeeping, so it also finds
/// what was deleted before a restart.</summary>
internal static class PageUsage
{
    private const int Samples = 256;

    /// <summary>LiteDB may leave a page this empty even if nothing is deleted, so a copy is not expected to do better.</summary>
    private const double FilledBytesMin = 0.39 * LiteDbFile.PageBytes;

    /// <summary>Steps of the golden ratio cover the file evenly, and do not resonate with the size of its documents.</summary>
    private const double Step = 0.6180339887498949;

    /// <returns>From 0 to 1.</returns>
    public static double FreeShare(LiteEngine engine, long pages) => 1 - Enumerable.Range(1, Samples).Average(sample =>
        Math.Min(1, new Collection(engine, $"$dump({(long)(sample * Step % 1 * pages)})").First()["usedBytes"].AsInt32 / FilledBytesMin));
}
