using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>A key that a staged transaction has opened, with its stack of layers.</summary>
/// <param name="name">The stored name.</param>
/// <param name="live">The lowest layer.</param>
internal sealed class StagedSlot(byte[] name, LiveKey live) : KeyHandle
{
    public byte[] Name => name;

    public LiveKey Live => live;

    public KeyLayer Top { get; set; } = live;

    /// <summary>Whether it exists only in the transaction.</summary>
    public bool IsCreated => live.Type is null && Top.Type is not null;
}
