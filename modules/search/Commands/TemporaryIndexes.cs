using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Schema;

namespace Marekvs.Modules.Search.Commands;

/// <summary>Drops the TEMPORARY indexes that no node has queried or added to for their time, with their documents.</summary>
internal sealed class TemporaryIndexes(IndexCatalog catalog, IndexCommands commands, TimeProvider time)
{
    private Dictionary<long, ulong> _sequences = [];

    public async ValueTask DropIdleAsync(LocalIndex[] indexes, CancellationToken stopping)
    {
        LocalIndex[] temporary = Array.FindAll(indexes, static index => index.Definition.TemporarySeconds > 0);
        Dictionary<long, ulong> before = _sequences;
        _sequences = temporary.ToDictionary(static index => index.Definition.Id, static index => index.Sequence);
        foreach (IndexDefinition index in temporary.Select(static index => index.Definition))
        {
            // A node that has just started may not have heard of later uses yet, so it begins with one.
            if (!before.TryGetValue(index.Id, out ulong sequence) || sequence != _sequences[index.Id])
            {
                catalog.NoteUse(index);
            }
            else if (catalog.Current.DeadlineOf(index) <= time.GetUtcNow().ToUnixTimeMilliseconds())
            {
                await commands.DropWithDocumentsAsync(index, stopping);
            }
        }
    }
}
