using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Json.Documents;

/// <summary>A set of the values of one document, in bounded memory.</summary>
internal sealed class NodeSet(KeyspaceCall call) : IDisposable
{
    private readonly ScratchMap _nodes = new(call.WorkingBytes / 2, call.CreateScratchFile);

    /// <returns>Whether it is new.</returns>
    public bool Add(JsonNode node) => _nodes.Put(node.PrefixHash.ToByteArray(), []);

    public bool Contains(JsonNode node) => _nodes.Find(node.PrefixHash.ToByteArray()) is not null;

    public bool ContainsAncestorOf(JsonNode node) => node.Parent is { } parent && (Contains(parent) || ContainsAncestorOf(parent));

    public void Dispose() => _nodes.Dispose();
}
