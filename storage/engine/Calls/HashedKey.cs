namespace Marekvs.Storage.Engine;

/// <summary>An argument of a command that <see cref="KeysAhead"/> has hashed, so that the command need not do so again.</summary>
/// <param name="Offset">Where it begins in the command's <see cref="Abstractions.Commands.CommandArgs.Bytes"/>; 0 for none.</param>
/// <param name="Hash">Its <see cref="KeyHash"/>.</param>
public readonly record struct HashedKey(int Offset, ulong Hash);
