namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>Ends a command with an error reply.</summary>
internal sealed class SketchException(string reply) : Exception(reply);
