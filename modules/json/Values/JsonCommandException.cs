namespace Marekvs.Modules.Json.Values;

/// <summary>Ends a command with an error reply.</summary>
/// <param name="reply">The error code and the message.</param>
internal sealed class JsonCommandException(string reply) : Exception(reply);
