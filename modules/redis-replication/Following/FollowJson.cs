using System.Text.Json.Serialization;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>Orders and states as JSON; one that lacks a part is damaged.</summary>
[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(FollowState))]
internal sealed partial class FollowJson : JsonSerializerContext;
