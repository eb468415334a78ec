using System.Text.Json.Serialization;

namespace Marekvs.Modules.RedisReplication.Import;

/// <summary>The progress of an import as JSON.</summary>
[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(Dictionary<string, ImportProgress.Mark>))]
internal sealed partial class ImportJson : JsonSerializerContext;
