using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json;

/// <summary>The key type, and its values in the RDB format: JSON text in versions 2 and 3, CBOR in version 4.</summary>
internal static class JsonKey
{
    private const string Name = "ReJSON-RL";
    private const int TextVersion = 3;
    private const int CborVersion = 4;

    public static readonly KeyType Type = new(Name, order: 8, isSingle: false, static _ => "raw", JsonRecords.Root, JsonRecords.Part, JsonRecords.Increment)
    {
        Rdb = RdbForm.OfModule(new RdbModuleType(Name, TextVersion, CborVersion), Save, Load),
        Propagate = JsonPropagation.Write,
        FindGarbage = JsonGarbage.Find,
        Documents = new JsonDocuments(),
    };

    /// <summary>Opens the key that an argument names.</summary>
    /// <returns>Its root value, or null if it does not exist.</returns>
    public static JsonNode? Open(scoped in CommandCall call, int argument, out Key key) => JsonNode.RootOf(key = Open(call, argument));

    /// <summary>The same without reading the root.</summary>
    public static Key Open(scoped in CommandCall call, int argument) =>
        call.TryOpen(call.Args[argument], Type, out Key key) ? key : throw new JsonCommandException("WRONGTYPE Existing key has wrong Redis type");

    /// <remarks>The root is missing only while it has to be loaded.</remarks>
    private static void Save(Key key, RdbModuleWriter writer) => writer.WriteString(key, static (key, sink) =>
        sink(JsonNode.RootOf(key) is { } root ? new JsonText { BytesMax = int.MaxValue, Sink = sink }.Write(key, root).Written : default));

    private static void Load(ref RdbModuleReader reader, Key key)
    {
        try
        {
            new JsonEditor().SetRoot(key, reader.Version switch
            {
                CborVersion => CborParser.Parse(reader.ReadString()),
                TextVersion or TextVersion - 1 => JsonParser.Parse(reader.ReadString()),
                _ => throw new RecordFormatException($"version {reader.Version} of {Name} is not supported"),
            });
        }
        catch (JsonCommandException e)
        {
            throw new RecordFormatException(e.Message);
        }

        // Version 2 may go on with the index that the document was in.
        if (reader.Version < TextVersion && reader.ReadUInt64() > 0)
        {
            reader.ReadString();
            reader.ReadString();
        }
    }
}
