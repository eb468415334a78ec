using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>A command needs something that cannot be staged. Its transaction runs in memory instead.</summary>
internal sealed class NotStageableException : Exception
{
    /// <summary>Returns a type whose <see cref="KeyType.Staging"/> allows writing its records here, and throws for any other.</summary>
    public static KeyType Check(KeyType type, bool isAlone) =>
        type.Staging == Staging.Anywhere || (type.Staging == Staging.Standalone && isAlone) ? type : throw new NotStageableException();
}
