using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>A command needs something that cannot be staged. Its transaction runs in memory instead.</summary>
internal sealed class NotStageableException : Exception
{
    /// <summary>Returns a type that <see cref="KeyType.CanBeStaged"/>, and throws for any other.</summary>
    public static KeyType? Check(KeyType? type) => type is { CanBeStaged: false } ? throw new NotStageableException() : type;
}
