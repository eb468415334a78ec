using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Paths;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json;

/// <summary>Reads documents by path for other modules.</summary>
internal sealed class JsonDocuments : DocumentForm
{
    public override DocumentPath Compile(ReadOnlySpan<byte> path)
    {
        try
        {
            return new CompiledPath(JsonPath.Parse(path));
        }
        catch (JsonCommandException e)
        {
            throw WithoutCode(e);
        }
    }

    private static FormatException WithoutCode(JsonCommandException error) =>
        new(error.Message.StartsWith("ERR ", StringComparison.Ordinal) ? error.Message["ERR ".Length..] : error.Message, error);

    private sealed class CompiledPath(JsonPath path) : DocumentPath
    {
        public override bool IsSingle => path.IsStatic;

        public override List<byte[]> Select(Key key)
        {
            List<byte[]> texts = [];
            if (key.Type?.Kind != JsonRecords.Root || JsonNode.RootOf(key) is not { } root)
            {
                return texts;
            }

            try
            {
                // One buffer for all matches, so that its limit applies to their sum.
                var text = new JsonText();
                path.Select(key, root).ForEach(key, (key, node) =>
                {
                    int start = text.Written.Length;
                    texts.Add(text.Write(key, node).Written[start..].ToArray());
                });
                return texts;
            }
            catch (JsonCommandException e)
            {
                throw WithoutCode(e);
            }
        }
    }
}
