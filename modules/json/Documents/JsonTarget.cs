using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Where a value is written; see <see cref="JsonRecords"/>.</summary>
/// <param name="Name">The name of its record.</param>
/// <param name="Slot">Empty for the root.</param>
/// <param name="Place">The position of a member, and otherwise empty.</param>
/// <param name="Generation">The encoded <see cref="Dot"/> of the write.</param>
internal readonly record struct JsonTarget(byte[] Name, byte[] Slot, byte[] Place, byte[] Generation);
