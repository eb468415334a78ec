using Marekvs.Abstractions;

namespace Marekvs.Modules.Search.Commands;

/// <summary>Deletes the documents of an index, in rounds whose key names take bounded memory.</summary>
internal static class DocumentPurge
{
    private const int KeysPerDelete = 64;
    private const int KeysPerRound = 2048;

    /// <param name="list">Lists at most so many documents.</param>
    /// <param name="delete">Deletes keys, and returns how many existed.</param>
    public static async Task RunAsync(Func<long, Task<List<string>>> list, Func<string[], Task<long>> delete)
    {
        // Others may delete all the keys of a round first. Only an index that lists those again is making no progress.
        List<string> absent = [];
        for (long limit = KeysPerDelete; await list(limit) is var keys && keys.Except(absent).Any();)
        {
            limit = Math.Clamp((long)Limits.ScanBatchBytes * keys.Count / (1 + keys.Sum(static key => (long)key.Length)), 1, KeysPerRound);
            long deleted = 0;
            foreach (string[] some in keys.Chunk(KeysPerDelete))
            {
                deleted += await delete(some);
            }

            absent = deleted == 0 ? keys : [];
        }
    }
}
