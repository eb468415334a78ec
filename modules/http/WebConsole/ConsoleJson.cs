using System.Text.Json.Serialization;

namespace Marekvs.Modules.Http.WebConsole;

/// <summary>What page and node send each other.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(LoadSample[]))]
[JsonSerializable(typeof(string[]))]
internal sealed partial class ConsoleJson : JsonSerializerContext;
